"""Measures Volcano gangs against plain pods, the CPU use while groups wait, and a gang's wait beside many groups.

    python -m e2e.perf.gangs
    python -m e2e.perf.gangs --size 50:100:10 --rounds 1 --waiting 20 --seconds 2
    python -m e2e.perf.gangs --rounds 0 --waiting 0 --beside running --beside oversized

Runs alternate between plain pods, with Volcano disabled, and gangs under the chart's default conf. Each has a fresh
API server, and `bench run` checks its placements. The exit code is 1 if a run is incomplete or a placement is wrong.
"""

from __future__ import annotations

import argparse
import json
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from prometheus_client import ProcessCollector

from e2e import berth, tools, volcano
from e2e.chart import CHART, ROOT
from e2e.controlplane import ControlPlane, wait_until
from e2e.controlplane.process import ProcessError
from e2e.perf import sessions
from e2e.perf.bench import BERTH, CONFIGURATIONS, table

if TYPE_CHECKING:
    from collections.abc import Sequence

CRDS = CHART / "volcano" / "crds.yaml"
CONF = CHART / "volcano" / "scheduler.conf"
GROUPS = "/apis/scheduling.volcano.sh/v1beta1/podgroups"


class Size(NamedTuple):
    """The number of nodes, of pods, and of pods in a gang."""

    nodes: int
    pods: int
    gang: int


SIZES = (Size(1000, 1000, 10), Size(5000, 5000, 100))


def parse_size(text: str) -> Size:
    """Parse NODES:PODS:GANG."""
    numbers = [int(part) if part.isdecimal() else 0 for part in text.split(":")]
    if len(numbers) != len(Size._fields) or 0 in numbers or numbers[1] % numbers[2]:
        raise argparse.ArgumentTypeError(f"expected NODES:PODS:GANG, with PODS a multiple of GANG, got {text!r}")
    return Size(*numbers)


def measure_burst(size: Size, rounds: int, flags: Sequence[str], bench_flags: Sequence[str]) -> dict[str, Any]:
    """Alternate plain pods ("A") and gangs ("B"); return the results in the format of `bench pair`."""
    plain = ["--label=plain", "--workload=basic", f"--scheduler={BERTH}"]
    gangs = ["--label=gangs", "--workload=gang", f"--scheduler={BERTH} {shlex.join(flags)}", f"--objects={CRDS}"]
    gangs += ["--gang-flavor=template", f"--group-size={size.gang}"]
    gangs += [f"--gang-object={CONFIGURATIONS}/volcano-group.tmpl", f"--gang-pod={CONFIGURATIONS}/volcano-pod.tmpl"]
    pair: dict[str, Any] = {"Workload": ":".join(map(str, size)), "A": [], "B": []}
    with tempfile.TemporaryDirectory(prefix="berth-gangs-") as folder:
        for name, path in tools.ensure(["bench", "etcd", "kube-apiserver"]).items():
            Path(folder, name).symlink_to(path)
        result = Path(folder, "result.json")
        command = [f"{folder}/bench", "run", f"--bin-dir={folder}", f"--json={result}", "--scheduler-name=berth"]
        command += [f"--nodes={size.nodes}", f"--pods={size.pods}", "--init-pods=0", *bench_flags]
        for side, arguments in (("A", plain), ("B", gangs)) * rounds:
            subprocess.run([*command, *arguments], cwd=ROOT, stdout=subprocess.PIPE, check=True, text=True)
            pair[side].append(json.loads(result.read_text()))
    return pair


def measure_idle(nodes: int, groups: int, seconds: float, flags: Sequence[str]) -> dict[str, float]:
    """Return the cores that Berth uses without pods, and then while `groups` gangs of two fit on no node."""
    with ControlPlane() as cluster:
        cluster.kubectl("create", "-f", str(CRDS))
        cluster.kubectl("wait", "--for=condition=Established", "-f", str(CRDS))
        cluster.add_nodes(nodes, cpu="4")
        namespace = cluster.create_namespace("waiting")
        with berth.Berth(cluster, *flags, "-v=0", "--self-check=false", kubeconfig=cluster.kubeconfig()) as scheduler:
            empty = _resting_cores(scheduler.pid, seconds)
            cluster.api.create_all(item for i in range(groups) for item in _oversized_gang(f"gang-{i}", namespace))
            deadline = time.monotonic() + 300
            while not _all_reported(cluster):
                if time.monotonic() > deadline or not scheduler.running:
                    raise ProcessError("the waiting groups were not all reported as unschedulable")
                time.sleep(0.5)
            return {"empty": empty, "waiting": _resting_cores(scheduler.pid, seconds)}


def measure_waits(scenario: str, nodes: int, groups: int, gangs: int) -> list[float]:
    """Return the seconds from creation to the last bind for gangs that arrive one by one beside a scenario's groups."""
    with ControlPlane() as cluster:
        volcano.install_crds(cluster, CRDS)
        cluster.add_nodes(nodes, cpu=str(sessions.NODE_CPUS))
        other, _ = map(cluster.create_namespace, ("other", "crowd"))
        cluster.api.create(sessions.queue("small", capability={"cpu": "1"}))
        cluster.api.create_all(item for i in range(groups) for item in sessions.crowd_gang(scenario, i, nodes))
        conf = volcano.write_conf(cluster, sessions.conf_for(scenario))
        flags = [f"--volcano-conf={conf}", "-v=0", "--self-check=false"]

        def wait_of(name: str) -> float:
            cluster.api.create_all(sessions.gang(name, other, "1"))
            start = time.monotonic()
            wait_until(
                f"{name} is bound", lambda: all(berth.placements(cluster, other).values()), timeout=600, interval=0.05
            )
            seconds = time.monotonic() - start
            time.sleep(0.7)
            return seconds

        with berth.Berth(cluster, *flags, kubeconfig=cluster.kubeconfig()):
            for name in ("first", "second"):  # They wait for the first search of every group, and the rest after it.
                wait_of(name)
            return [wait_of(f"gang-{number}") for number in range(gangs)]


def _oversized_gang(name: str, namespace: str) -> list[dict[str, Any]]:
    pods = [berth.pod(f"{name}-{i}", namespace, scheduler="volcano", cpu="5") for i in range(2)]
    for pod in pods:
        pod["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": name}
    group = {
        "apiVersion": "scheduling.volcano.sh/v1beta1",
        "kind": "PodGroup",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"minMember": len(pods)},
    }
    return [group, *pods]


def _all_reported(cluster: ControlPlane) -> bool:
    items = (item for path in (GROUPS, "/api/v1/pods") for item in cluster.api.list(path))
    return all(item.get("status", {}).get("conditions") for item in items)


def _resting_cores(pid: int, seconds: float) -> float:
    """Return a process's mean CPU use over `seconds`, after a third of that time for pending writes."""
    collector = ProcessCollector(pid=lambda: pid, registry=None)

    def cpu_seconds() -> float:
        return next(family.samples[0].value for family in collector.collect() if family.name == "process_cpu_seconds")

    time.sleep(seconds / 3)
    before, start = cpu_seconds(), time.monotonic()
    time.sleep(seconds)
    return (cpu_seconds() - before) / (time.monotonic() - start)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.gangs", description=__doc__, allow_abbrev=False)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.epilog = "Other flags go to `bench run`, such as --quiet-wait=60s."
    parser.add_argument(
        "--size", type=parse_size, action="append", help="NODES:PODS:GANG (default 1000:1000:10 and 5000:5000:100)"
    )
    parser.add_argument("--rounds", type=int, default=3, help="runs of each side; 0 for none (default %(default)s)")
    parser.add_argument("--waiting", type=int, default=1000, help="idle groups; 0 for none (default %(default)s)")
    parser.add_argument("--seconds", type=float, default=30, help="length of an idle sample (default %(default)s)")
    parser.add_argument("--beside", choices=sessions.SCENARIOS, action="append", help="time gangs beside such groups")
    parser.add_argument("--crowd", type=int, default=5000, help="groups for --beside (default %(default)s)")
    parser.add_argument("--operator", choices=("true", "false"), default="true", help="Berth's --volcano-operator")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the results here")
    options, bench_flags = parser.parse_known_args(arguments)
    sizes = options.size or SIZES
    flags = [f"--volcano-conf={CONF}", f"--volcano-operator={options.operator}"]
    results: dict[str, Any] = {"bursts": []}
    try:
        for size in sizes if options.rounds > 0 else ():
            results["bursts"].append(measure_burst(size, options.rounds, flags, bench_flags))
            print(table(results["bursts"][-1:], labels=("plain", "gangs")), flush=True)
        if options.waiting > 0:
            idle = results["idle"] = measure_idle(sizes[0].nodes, options.waiting, options.seconds, flags)
            print(f"idle, of one core: {idle['empty']:.1%} without pods, ", end="")
            print(f"{idle['waiting']:.1%} with {options.waiting} waiting groups")
        for scenario in options.beside or ():
            waits = results[f"beside {scenario}"] = measure_waits(scenario, sizes[0].nodes, options.crowd, 10)
            print(f"beside {options.crowd} {scenario} groups, a gang waits ", end="")
            print(f"{statistics.median(waits):.2f} s (median), at most {max(waits):.2f} s", flush=True)
    except (tools.ToolError, ProcessError, subprocess.CalledProcessError) as exc:
        print(f"{getattr(exc, 'stdout', '')}error: {exc}", file=sys.stderr)
        return 1
    if options.json:
        options.json.write_text(json.dumps(results, indent=2) + "\n")
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
