"""The CPU time of device searches on slices like the real drivers', as a ratio to kube-scheduler's own code.

    python -m e2e.perf.devices --json build/devices.json

Each round measures one `SchedulePod` in the oracle, and then Berth's decision in a new process. Neither includes
reading the objects. Berth decides on all nodes, and kube-scheduler on its default sample.
"""

from __future__ import annotations

import argparse
import copy
import gc
import json
import random
import statistics
import subprocess
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e import tools
from e2e.oracle.cases.dra import hardware
from scheduler.api.decode import decode_object
from scheduler.api.defaults import apply_defaults
from scheduler.assembly.profiles import build_profiles
from scheduler.cache.state import ClusterState
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.cycle.algorithm import Algorithm, FitError
from scheduler.devices.cel import compile_selector
from scheduler.devices.state import devices_of
from scheduler.framework.handle import Handle
from scheduler.plugins.registry import IN_TREE
from scheduler.testing.warmup import fill

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

Object = dict[str, Any]
_SLOW_SECONDS = 10
"""A workload on which kube-scheduler takes longer gets only one round."""
_STAGES = ("first", "new claim", "equal claim")


def _mig_node(r: random.Random, name: str) -> list[Object]:
    slices = hardware.gpus(r, name, range(4), partitioned=True)
    return slices + hardware.occupy(r, slices, r.randint(3, 9))


def _training_node(r: random.Random, name: str) -> list[Object]:
    """Return a node with 8 GPUs and 8 interfaces. On one in five, some of each are in use."""
    pools = hardware.gpus(r, name, range(8)), hardware.nics(r, name, range(8))
    used = r.randint(1, 4) if r.random() < 0.2 else 0
    return [each for slices in pools for each in (*slices, *hardware.occupy(r, slices, used))]


def _busy_node(r: random.Random, name: str) -> list[Object]:
    pools = hardware.gpus(r, name, range(8)), hardware.nics(r, name, range(8))
    return [each for slices in pools for each in (*slices, *hardware.occupy(r, slices, r.randint(3, 6)))]


_MISSPELLED = f'device.attributes["{hardware.NVIDIA}"].productName == "NVIDIA H100"'
WORKLOADS: dict[str, tuple[Callable[[random.Random, str], list[Object]], Object]] = {
    "mig": (_mig_node, hardware.partitions("1g.10gb", "1g.10gb", "2g.20gb", "3g.40gb")),
    "aligned": (_training_node, hardware.aligned_pairs(8)),
    "aligned-busy": (_busy_node, hardware.aligned_pairs(2)),
    "no-mig": (_mig_node, hardware.partitions("1g.10gb", "3g.40gb", "4g.40gb")),
    "no-pairs": (_busy_node, hardware.aligned_pairs(6)),
    "no-match": (_busy_node, {"requests": [hardware.request("gpu", hardware.NVIDIA, _MISSPELLED)]}),
}
"""The objects of a node, and the claim's devices. No node can serve the claims of those that start with "no"."""


class Run(NamedTuple):
    """Berth's CPU seconds for each of `_STAGES`, its feasible nodes, and the searches of its first decision."""

    seconds: list[float]
    feasible: int
    searches: int


def case_of(workload: str, nodes: int) -> Object:
    """Return a case in the oracle's format. Its last object is the pod's claim."""
    r, (devices_of_node, wanted) = random.Random(workload), WORKLOADS[workload]
    objects = hardware.classes()
    for name in (f"node-{index:04}" for index in range(nodes)):
        status = {"allocatable": {"cpu": "96", "memory": "1Ti", "pods": "110"}}
        objects += [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status}]
        objects += devices_of_node(r, name)
    spec = {"containers": [{"name": "c", "image": "c"}], "resourceClaims": [{"name": "c", "resourceClaimName": "c"}]}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p", "namespace": "default", "uid": "p"},
        "spec": spec,
    }
    return {"id": workload, "objects": [*objects, hardware.claim("c", wanted)], "pod": pod, "sampling": True}


def run_oracle(line: bytes) -> Object:
    """Return kube-scheduler's CPU seconds, and its feasible and evaluated nodes."""
    answer = json.loads(
        subprocess.run([tools.binary("oracle"), "-cost"], input=line, capture_output=True, check=True).stdout
    )
    if "cost" not in answer or "timed out" in answer["cost"].get("message", ""):
        raise RuntimeError(f"kube-scheduler has no answer: {answer}")
    cost: Object = answer["cost"]
    return cost


def run_berth(line: bytes) -> Run:
    """Decide for the case's claim, then for one that shares no cached result with it, and then for that one again."""
    case, state, gates = json.loads(line), ClusterState(), FeatureGates()
    handle = Handle(state, MemoryWriter(MemoryCluster()), gates.enabled)
    profiles = build_profiles(default_config(feature_gates=gates), IN_TREE, handle, source="config")
    fill(state, [decode_object(apply_defaults(each)) for each in case["objects"]], profiles, None)
    pod = state.info(decode_object(apply_defaults(case["pod"])))
    other = copy.deepcopy(case["objects"][-1])
    for request in other["spec"]["devices"]["requests"]:
        request["exactly"]["tolerations"] = [{"key": "other", "operator": "Exists"}]
    devices, algorithm = devices_of(state), Algorithm(state, all_nodes=True)
    compile_selector("true")  # Starts the CEL library, as the oracle does before it measures.
    del case
    gc.collect()
    gc.freeze()
    seconds, found = [], []
    for _ in _STAGES:
        start = time.process_time()
        try:
            feasible = len(algorithm.decide(profiles[pod.scheduler_name], pod).feasible)
        except FitError:
            feasible = 0
        seconds.append(time.process_time() - start)
        found.append((feasible, devices.allocator.searches))
        state.set_object("ResourceClaim", decode_object(other))
    return Run(seconds, *found[0])


def measure(workload: str, nodes: int, rounds: int) -> Object:
    """Alternate the two schedulers, and return their times. Raises RuntimeError if they disagree."""
    line = json.dumps(case_of(workload, nodes)).encode()
    kube, berth = [], []
    for _ in range(rounds):
        cost = run_oracle(line)
        with ProcessPoolExecutor(1, get_context("spawn")) as pool:
            run = pool.submit(run_berth, line).result()
        sampled = 0 < cost["evaluated"] < nodes
        if run.feasible < cost["feasible"] or (run.feasible > cost["feasible"] and not sampled):
            raise RuntimeError(f"{workload}: Berth finds {run.feasible} feasible nodes, and kube-scheduler {cost}")
        kube.append(cost["seconds"])
        berth.append(run.seconds)
        if cost["seconds"] > _SLOW_SECONDS:
            break
    return {
        "workload": workload,
        "nodes": nodes,
        "feasible": run.feasible,
        "searches": run.searches,
        "kube": kube,
        "berth": berth,
    }


def row(result: Object) -> str:
    """Return a table row with the median times and ratios."""
    cells = [result["workload"], *(f"{result[key]:,}" for key in ("nodes", "feasible", "searches"))]
    cells.append(f"{1000 * statistics.median(result['kube']):,.0f}")
    for own in zip(*result["berth"], strict=True):
        ratio = statistics.median(mine / theirs for mine, theirs in zip(own, result["kube"], strict=True))
        cells.append(f"{1000 * statistics.median(own):,.1f} (**{ratio:.3f}**)")
    return f"| {' | '.join(cells)} |"


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the table of docs/performance.md."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.devices", description=__doc__.splitlines()[0])
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    parser.add_argument("--nodes", nargs="+", type=int, default=[100, 1000])
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--json", type=Path, help="also write every measurement to this file")
    options = parser.parse_args(arguments)
    columns = ["workload", "nodes", "feasible", "searches", "kube-scheduler", *_STAGES]
    print(f"| {' | '.join(columns)} |\n|{'---|' * len(columns)}")
    results = []
    for workload in options.workloads:
        for nodes in options.nodes:
            results.append(measure(workload, nodes, options.rounds))
            print(row(results[-1]), flush=True)
    if options.json is not None:
        options.json.parent.mkdir(parents=True, exist_ok=True)
        options.json.write_text(json.dumps(results))
    return 0


if __name__ == "__main__":
    sys.exit(main())
