"""GPU packing on generated workloads whose mix changes halfway, with `berth simulate --replay`.

    python -m e2e.perf.changing_mix
    python -m e2e.perf.changing_mix --nodes 100 --seeds 7

Pods arrive one by one, so no profile knows the later ones.
"""

from __future__ import annotations

import argparse
import json
import random
import statistics
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e.perf.packing import GPU, berth, cluster, config, write

if TYPE_CHECKING:
    from collections.abc import Sequence

Mix = dict[tuple[int, int], int]
"""The frequency of each (cores, GPUs)."""

MACHINES = ((96, 8), (96, 8), (128, 8), (64, 2), (32, 4))
SERVING: Mix = {(2, 1): 8, (6, 1): 8, (12, 2): 2, (16, 0): 6}
TRAINING: Mix = {(12, 1): 8, (24, 1): 3, (40, 4): 2, (88, 8): 1}
CPU_HEAVY: Mix = {(20, 1): 8, (32, 2): 2, (24, 0): 6, (88, 8): 1}
PROFILES = ("most", "ratio", "stranded")
_HOUR = 3600


class Workload(NamedTuple):
    """Two mixes, and the share of all GPUs that is requested. With `hours`, pods run for an hour on average."""

    first: Mix
    second: Mix
    load: float
    hours: int = 0


WORKLOADS = {
    "serving, then training": Workload(SERVING, TRAINING, 1.0),
    "training, then serving": Workload(TRAINING, SERVING, 1.0),
    "serving, then CPU-heavy": Workload(SERVING, CPU_HEAVY, 1.0),
    "with departures": Workload(SERVING, TRAINING, 0.9, hours=6),
}


def machines(count: int) -> list[dict[str, Any]]:
    """Return nodes in the form of the trace's rows."""
    sizes = [MACHINES[index % len(MACHINES)] for index in range(count)]
    return [
        {"sn": f"n{index}", "cpu_milli": 1000 * cores, "memory_mib": 1 << 19, "gpu": gpus, "model": "a"}
        for index, (cores, gpus) in enumerate(sizes)
    ]


def rows(workload: Workload, gpus: int, seed: int) -> list[str]:
    """Return the lines of a CSV file. Each mix asks for half of the GPU time."""
    rng, lines, asked = random.Random(seed), ["arrival,duration,cpu,memory,gpu"], 0
    total = workload.load * gpus * (workload.hours or 1)
    while True:
        mix = workload.first if 2 * asked < total else workload.second
        ((cores, count),) = rng.choices(list(mix), list(mix.values()))
        if (asked := asked + count) > total:
            return lines
        arrival = round(asked / total * workload.hours * _HOUR) if workload.hours else len(lines)
        duration = 1 + round(rng.expovariate(1 / _HOUR)) if workload.hours else ""
        lines.append(f"{arrival}s,{duration},{cores},8Gi,{count}")


def replay(workload: Workload, nodes: int, seed: int, profiles: Sequence[str] = PROFILES) -> list[dict[str, float]]:
    """Return the figures of each profile."""
    found = machines(nodes)
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        lines = rows(workload, sum(node["gpu"] for node in found), seed)
        (folder / "pods.csv").write_text("\n".join(lines), encoding="utf-8")
        inputs = ["-f", write(folder / "nodes.json", list(cluster(found, (), shared=False)))]
        configs = [part for profile in profiles for part in ("--config", config(profile, folder))]
        text, _ = berth(
            folder, *inputs, *configs, "--replay", folder / "pods.csv", "--seed", seed, "-o", "compact-json"
        )
    return [_figures(each, departures=bool(workload.hours)) for each in json.loads(text)["replays"]]


def _figures(result: dict[str, Any], *, departures: bool) -> dict[str, float]:
    measures, eight = result["measures"], result["waitingBySize"][f"8 {GPU}"]
    if departures:
        return {
            "stranded GPUs %": 100 * measures["stranded"][GPU]["mean"],
            "nodes in use": measures["nodesInUse"]["mean"],
            "8-GPU p95 wait s": eight["p95"],
        }
    return {
        "GPUs %": 100 * measures["allocated"][GPU]["peak"],
        "8-GPU pods %": 100 - 100 * eight["neverStarted"] / eight["pods"],
        "pods %": 100 - 100 * result["waiting"]["neverStarted"] / result["waiting"]["pods"],
    }


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the means for each workload and profile."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.changing_mix", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--nodes", type=int, default=200, help="(default %(default)s)")
    parser.add_argument("--seeds", default="0,1,2,3,4", help="(default %(default)s)")
    options = parser.parse_args(arguments)
    for name, workload in WORKLOADS.items():
        runs = [replay(workload, options.nodes, int(seed)) for seed in options.seeds.split(",")]
        for profile, found in zip(PROFILES, zip(*runs, strict=True), strict=True):
            means = (f"{key} {statistics.mean(each[key] for each in found):.1f}" for key in found[0])
            print(f"{name:26}{profile:10}", *means, sep="  ", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
