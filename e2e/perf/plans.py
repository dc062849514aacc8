"""`berth simulate --consolidate` against a model of Karpenter's method, on clusters that a wave has fragmented.

    python -m e2e.perf.plans TRACE_FOLDER
    python -m e2e.perf.plans TRACE_FOLDER --nodes 1000 --workloads default --seeds 7

The folder is `data/csv` of hkust-adsl/kubernetes-scheduler-simulator. The trace is from Qizhen Weng, Lingyun Yang,
Yinghao Yu, Wei Wang, Xiaochuan Tang, Guodong Yang and Liping Zhang, "Beware of Fragmentation", USENIX ATC 2023.
"""

from __future__ import annotations

import argparse
import copy
import json
import random
import statistics
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from e2e.perf import packing

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

NODE = (96_000, 393_216, 8)
"""The trace's most common node: milli-CPU, MiB and GPUs."""
LOADS = (0.5, *2 * (0.575, 0.65, 0.725, 0.8, 0.725, 0.65, 0.575, 0.5))
"""The share of the scarcest resource that is requested after each round of the wave."""
LEAVING = 0.2
"""The share of the pods that leave in each round."""
TRIALS = 20
"""How often each of Berth's plans is carried out in the model."""

Requests = tuple[int, int, int]


class Figures(NamedTuple):
    """The nodes in use before; the nodes freed and the pods moved by each method; Berth's trials and CPU."""

    used: float
    rival_freed: float
    rival_moves: float
    freed: float
    moves: float
    held: float
    """Percent of the trials in which every replacement was placed."""
    cpu: float


class Pool:
    """Equal nodes under the `most` profile. As with an autoscaler, a pod gets an empty node only if no other fits."""

    def __init__(self, size: int, seed: int) -> None:
        self.chance = random.Random(seed)
        self.pods: list[list[Requests]] = [[] for _ in range(size)]
        self.requested = np.zeros((size, len(NODE)), np.int64)
        self.schedulable = np.ones(size, bool)

    def in_use(self) -> list[int]:
        """Return the nodes that have pods."""
        return [node for node, pods in enumerate(self.pods) if pods]

    def schedule(self, pod: Requests) -> bool:
        """Place a pod by MostAllocated and BalancedAllocation, with random ties. Return whether it fits."""
        before, after = self.requested, self.requested + pod
        scored = len(NODE) if pod[2] else 2
        scores = (100 * after // NODE)[:, :scored].sum(1) // scored + (50 + _balance(after) - _balance(before)) // 2
        scores = np.where((after <= NODE).all(1) & self.schedulable, scores + 1000 * before.any(1), -1)
        if scores.max() < 0:
            return False
        node = self.chance.choice(np.flatnonzero(scores == scores.max()).tolist())
        self.pods[node].append(pod)
        self.requested[node] += pod
        return True

    def remove(self, node: int, pod: Requests) -> None:
        """Remove a pod from its node."""
        self.pods[node].remove(pod)
        self.requested[node] -= pod


def fragmented(trace: Sequence[Requests], size: int, seed: int) -> Pool:
    """Return a pool after the wave. In each round, random pods leave, and random ones of the trace arrive."""
    pool = Pool(size, seed)
    for load in LOADS:
        for node, pod in [(node, pod) for node, pods in enumerate(pool.pods) for pod in pods]:
            if pool.chance.random() < LEAVING:
                pool.remove(node, pod)
        room = load * size * np.array(NODE) - pool.requested.sum(0)
        while (room := room - (pod := pool.chance.choice(trace))).min() >= 0:
            pool.schedule(pod)
    return pool


def karpenter(pool: Pool) -> tuple[int, int]:
    """Consolidate the pool by deleting nodes, as Karpenter does. Return the nodes freed and the pods moved.

    Each step deletes the longest run of the nodes with the fewest pods that a first-fit trial allows, up to a tenth of
    the nodes, or else the first single node that it allows. The scheduler then places the pods, maybe on a new node.
    """
    before, moves = len(pool.in_use()), 0
    for _ in range(before):  # The steps can repeat forever if the scheduler does not follow the trial.
        order = sorted(pool.in_use(), key=lambda node: len(pool.pods[node]))
        runs = [order[:length] for length in range(len(order) // 10, 1, -1)]
        if not (nodes := next((each for each in [*runs, *([node] for node in order)] if _fits(pool, each)), None)):
            break
        evicted = [(node, pod) for node in nodes for pod in pool.pods[node]]
        pool.chance.shuffle(evicted)
        for node, pod in evicted:
            pool.remove(node, pod)
        for _, pod in evicted:
            if not pool.schedule(pod):
                raise RuntimeError("an evicted pod fits on no node")
        moves += len(evicted)
    return before - len(pool.in_use()), moves


def holds(original: Pool, order: Sequence[int], seed: int) -> bool:
    """Cordon these nodes and the empty ones in a copy of the pool, and drain them. Return whether every pod fits."""
    pool = copy.deepcopy(original)
    pool.chance.seed(seed)
    pool.schedulable = pool.requested.any(1)
    pool.schedulable[list(order)] = False
    drains = (pool.chance.sample(pool.pods[node], len(pool.pods[node])) for node in order)
    return all(pool.schedule(pod) for pods in drains for pod in pods)


def manifests(pool: Pool) -> Iterator[dict[str, Any]]:
    """Yield the nodes and their running pods. Pods with equal requests share a ReplicaSet."""
    cpu, memory, gpus = map(str, NODE)
    rows = [{"sn": f"n{n}", "cpu_milli": cpu, "memory_mib": memory, "gpu": gpus} for n in range(len(pool.pods))]
    yield from packing.cluster([row | {"model": "G2"} for row in rows], [], shared=False)
    placed = ((node, pod) for node, pods in enumerate(pool.pods) for pod in pods)
    for index, (node, pod) in enumerate(placed):
        item, name = packing.manifest(index, packing.Pod(*pod, 1000, ""), shared=False), "-".join(map(str, pod))
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": name, "controller": True}
        item["metadata"]["ownerReferences"] = [owner]
        item["spec"]["nodeName"] = f"n{node}"
        yield item | {"status": {"phase": "Running"}}


def measure(pool: Pool) -> Figures:
    """Consolidate the same pool with both methods."""
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        path, config = packing.write(folder / "input.json", list(manifests(pool))), packing.config("most", folder)
        text, seconds = packing.berth(folder, "-f", path, "--config", config, "--consolidate", "-o", "json")
    plan = json.loads(text)
    order = [int(step["node"].removeprefix("n")) for step in plan["steps"]]
    held = 100 * sum(holds(pool, order, seed) for seed in range(TRIALS)) / TRIALS
    return Figures(len(pool.in_use()), *karpenter(copy.deepcopy(pool)), len(order), plan["moves"], held, seconds)


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the means for each size and workload."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.plans", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("trace", type=Path, help="the folder with the openb_*.csv files")
    parser.add_argument("--nodes", default="200,1000", help="(default %(default)s)")
    parser.add_argument("--workloads", default="default,multigpu50", help="(default %(default)s)")
    parser.add_argument("--seeds", default="0,1,2,3,4", help="(default %(default)s)")
    options = parser.parse_args(arguments)
    print("workload     nodes  in use   Karpenter freed/moved   Berth freed/moved  held %   CPU s")
    for size in map(int, options.nodes.split(",")):
        for workload in options.workloads.split(","):
            rows = packing.read(options.trace, f"pod_list_{workload}")
            pods = [(int(row["cpu_milli"]), int(row["memory_mib"]), int(row["num_gpu"])) for row in rows]
            trace = [pod for pod in pods if np.less_equal(pod, NODE).all()]
            found = [measure(fragmented(trace, size, seed)) for seed in map(int, options.seeds.split(","))]
            mean = Figures(*map(statistics.mean, zip(*found, strict=True)))
            rival, own = f"{mean.rival_freed:.1f} / {mean.rival_moves:.1f}", f"{mean.freed:.1f} / {mean.moves:.1f}"
            figures = f"{mean.used:8.1f}{rival:>24}{own:>20}{mean.held:8.0f}{mean.cpu:8.1f}"
            print(f"{workload:12}{size:6}{figures}", flush=True)
    return 0


def _balance(requested: Any) -> Any:
    """Return how evenly each node's CPU and memory are used, from 50 to 100."""
    return (100 - 50 * np.abs(requested[:, 0] / NODE[0] - requested[:, 1] / NODE[1])).astype(np.int64)


def _fits(pool: Pool, nodes: Sequence[int]) -> bool:
    """Return whether first fit, by falling CPU, places the pods of these nodes on the others in use."""
    free = (NODE - pool.requested)[sorted({*pool.in_use()} - {*nodes})]
    for pod in sorted((pod for node in nodes for pod in pool.pods[node]), reverse=True):
        if not len(rows := np.flatnonzero((free >= pod).all(1))):
            return False
        free[rows[0]] -= pod
    return True


if __name__ == "__main__":
    sys.exit(main())
