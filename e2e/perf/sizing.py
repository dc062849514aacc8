"""Memory and CPU by cluster size, in process, on the production workload.

    python -m e2e.perf.sizing                              the sizes of the sizing table
    python -m e2e.perf.sizing --size 5000:150000:15000     NODES:PODS:APPLICATIONS

Each size runs in a new process with the imports of a Berth that the chart installed. It reads the nodes and the running
pods, then schedules two pods of every application, and at least enough to fill the caches and the decision records.
Each bound pod replaces a running one, so the cluster keeps its size.
"""

from __future__ import annotations

import argparse
import gc
import multiprocessing
import resource
import statistics
import time
from concurrent.futures import ProcessPoolExecutor
from importlib import import_module
from typing import TYPE_CHECKING, Final, NamedTuple

from e2e.perf import applications
from e2e.perf.cycles import Bench, MisfitError, cpu_microseconds
from scheduler.api.decode import decode_as
from scheduler.api.objects import Node, Pod
from scheduler.app.periodic import freeze_heap, relax_collection
from scheduler.client import kinds
from scheduler.client.informer import Informer, KeepPolicy
from scheduler.config.recording import RECORDS

if TYPE_CHECKING:
    from collections.abc import Sequence

SIZES: Final = (
    *("100:3000:300", "500:15000:1500", "1000:30000:3000"),
    *("5000:30000:1500", "5000:30000:15000", "5000:150000:1500", "5000:150000:15000"),
)
_CHART_IMPORTS: Final = ("scheduler.app.process", "scheduler.operator.controller")


class Size(NamedTuple):
    """The numbers of nodes, running pods and applications."""

    nodes: int
    pods: int
    applications: int


class Result(NamedTuple):
    """Peak RSS in MiB at three moments, CPU seconds to read the cluster, and median CPU microseconds per decision."""

    imported: float
    synced: float
    peak: float
    sync_seconds: float
    first_pod: float
    second_pod: float


class Cluster:
    """A `Bench` with decision records, fed by informers."""

    def __init__(self, size: Size) -> None:
        self.size = size
        self.bench = Bench(0, records=True)
        self._nodes = Informer(kinds.NODES, KeepPolicy.INDEX)
        self._pods = Informer(kinds.PODS, KeepPolicy.INDEX)
        self._nodes.add_handler(self._on_node)
        self._pods.add_handler(self._on_pod)

    def sync(self) -> float:
        """Read the nodes and running pods. Return the CPU seconds, excluding those to generate them."""
        size, spent = self.size, 0.0
        for index in range(size.nodes):
            spent += _apply(self._nodes, Node, applications.node(index, size.applications))
        for index in range(size.pods):
            spent += _apply(self._pods, Pod, applications.pod(index, self._running_app(index), index % size.nodes))
        return spent

    def replace(self, number: int) -> float:
        """Schedule and bind a new pod, and delete the oldest initial one. Return the decision's CPU microseconds."""
        size, state = self.size, self.bench.state
        index, app = size.pods + number, self._running_app(number // 2)
        pending = decode_as(Pod, applications.pod(index, app))
        start = cpu_microseconds()
        node_name = self.bench.attempt(state.info(pending), sampled=number % 10 == 0)
        spent = cpu_microseconds() - start
        if not node_name:
            raise MisfitError(f"pod {pending.metadata.name} fits nowhere")
        _apply(self._pods, Pod, applications.pod(index, app, state.nodes.rows[node_name]))
        self._pods.remove(next(self._pods.keys()))
        return spent

    def _running_app(self, index: int) -> int:
        return index * 7 % self.size.applications

    def _on_node(self, _old: Node | None, new: Node | None) -> None:
        assert new is not None
        self.bench.state.set_node(new)

    def _on_pod(self, old: Pod | None, new: Pod | None) -> None:
        state = self.bench.state
        if new is not None:
            state.set_pod(state.info(new))
        elif old is not None:
            state.remove_pod(old.metadata.uid)


def _apply(informer: Informer[Node] | Informer[Pod], kind: type, line: bytes) -> float:
    start = time.process_time()
    informer.upsert(decode_as(kind, line))
    return time.process_time() - start


def measure(size: Size, decisions: int | None = None) -> Result:
    """Measure one size in this process, which should be new."""
    for module in _CHART_IMPORTS:
        import_module(module)
    relax_collection()
    gc.collect()
    cluster, imported = Cluster(size), _peak_mib()
    sync_seconds, synced = cluster.sync(), _peak_mib()
    freeze_heap()
    times = [cluster.replace(number) for number in range(decisions or max(RECORDS, 2 * size.applications))]
    first, second = statistics.median(times[::2]), statistics.median(times[1::2])
    return Result(imported, synced, _peak_mib(), sync_seconds, first, second)


def _peak_mib() -> float:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024


def _size(text: str) -> Size:
    numbers = text.split(":")
    if len(numbers) != len(Size._fields) or not all(number.isdecimal() and int(number) for number in numbers):
        raise argparse.ArgumentTypeError(f"{text!r} is not NODES:PODS:APPLICATIONS with positive numbers")
    return Size(*map(int, numbers))


def main(arguments: Sequence[str] | None = None) -> int:
    """The command line; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.sizing", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--size", type=_size, action="append", metavar="NODES:PODS:APPLICATIONS", help="repeatable")
    parser.add_argument("--pairs", type=int, default=0, help="pairs of pods to schedule (default: see above)")
    options = parser.parse_args(arguments)
    print(" nodes     pods    apps  MiB: imported  synced    peak  sync s  us: first pod  second")
    for size in options.size or map(_size, SIZES):
        with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
            result = pool.submit(measure, size, 2 * max(options.pairs, 0)).result()
        print("{:6,} {:8,} {:7,} {:14.0f} {:7.0f} {:7.0f} {:7.1f} {:14.0f} {:7.0f}".format(*size, *result), flush=True)
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
