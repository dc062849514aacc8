"""`berth simulate --replay` against scheduling as many pods without departures, and under overload.

    python -m e2e.perf.replay                    100,000 pods on 1,000 nodes
    python -m e2e.perf.replay --pods 20000 --rounds 3

Each case is a process of its own. The cases alternate, and the least CPU time of each is shown.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

_SHAPES = [(cpu, memory) for cpu in (100, 250, 500, 1000) for memory in (256, 512, 1024, 2048, 4096)]
_CORES = 64


def measure(*arguments: str | Path) -> tuple[float, float]:
    """Return the CPU seconds and the most MiB of one simulation. Raises CalledProcessError."""
    command = [sys.executable, "-m", "scheduler", "simulate", *map(str, arguments)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        _, status, used = os.wait4(process.pid, 0)
    if status:
        raise subprocess.CalledProcessError(status, command)
    return used.ru_utime + used.ru_stime, used.ru_maxrss / 1024


def write_nodes(path: Path, count: int) -> Path:
    """Write equal nodes."""
    status = {"allocatable": {"cpu": str(_CORES), "memory": "256Gi", "pods": "250"}}
    items = [{"metadata": {"name": f"n{number}"}, "status": status} for number in range(count)]
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "NodeList", "items": items}))
    return path


def write_pods(path: Path, count: int) -> Path:
    """Write pending pods without times, one at a time: a child's peak memory starts at that of this process."""
    chance = random.Random(0)
    with path.open("w") as file:
        file.write('{"apiVersion": "v1", "kind": "List", "items": [')
        for number in range(count):
            cpu, memory = chance.choice(_SHAPES)
            containers = [{"name": "main", "resources": {"requests": {"cpu": f"{cpu}m", "memory": f"{memory}Mi"}}}]
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"p{number}"}}
            file.write(("," if number else "") + json.dumps(pod | {"spec": {"containers": containers}}))
        file.write("]}")
    return path


def write_trace(path: Path, count: int, duration: float) -> Path:
    """Write pods that arrive one a second on average, each at an instant of its own, with this mean duration."""
    chance, now = random.Random(0), 0.0
    with path.open("w") as file:
        file.write("name,arrival,duration,cpu,memory\n")
        for number in range(count):
            cpu, memory = chance.choice(_SHAPES)
            now += chance.expovariate(1)
            file.write(f"p{number},{now:.4f},{chance.expovariate(1 / duration):.4f},{cpu}m,{memory}Mi\n")
    return path


def main() -> None:
    """Run the cases and print their figures."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pods", type=int, default=100_000)
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--overload", type=int, default=8000, help="pods that arrive at three times the capacity")
    parser.add_argument("--rounds", type=int, default=1)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder, pods = Path(name), options.pods
        nodes, few = write_nodes(folder / "nodes.json", options.nodes), write_nodes(folder / "few.json", 2)
        cases = {
            f"{pods:,} pods, no departures": (nodes, "-f", write_pods(folder / "pods.json", pods)),
            f"replay of {pods:,}": (nodes, "--replay", write_trace(folder / "all.csv", pods, pods / 20)),
            f"replay of {pods // 4:,}": (nodes, "--replay", write_trace(folder / "part.csv", pods // 4, pods / 20)),
        }
        for count in (options.overload // 4, options.overload):
            cases[f"overload of {count:,}"] = few, "--replay", write_trace(folder / f"over{count}.csv", count, 830)
        rounds = [{title: measure("-f", *each) for title, each in cases.items()} for _ in range(options.rounds)]
    best = {title: min(each[title] for each in rounds) for title in cases}
    for title, (seconds, memory) in best.items():
        print(f"{title:32}{seconds:8.1f} s{memory:8.0f} MiB")
    plain, replay, _, small, large = (seconds for seconds, _ in best.values())
    print(f"replay / no departures: {replay / plain:.2f}; four times the overload: {large / small:.1f} times the CPU")


if __name__ == "__main__":
    main()
