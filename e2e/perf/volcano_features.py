"""Compares the CPU per pod and the peak memory of hard topology and of vGPU pods with those of plain gangs.

    python -m e2e.perf.volcano_features
    python -m e2e.perf.volcano_features --feature topology --nodes 500 --gangs 8 --rounds 1
    python -m e2e.perf.volcano_features --feature vgpu --side feature --profile

Both sides have the same nodes and gangs of 64. The plain side has the chart's default conf, and neither HyperNodes nor
vGPU requests. Each run is a process with an in-memory cluster, and the sides alternate. The CPU time runs from the
arrival of the first measured gang to the last bind, and includes sessions, status reports and metrics. A run fails
unless every pod is bound, and every node, card and tier limit is respected.
"""

from __future__ import annotations

import argparse
import asyncio
import cProfile
import gc
import json
import pstats
import random
import resource
import statistics
import subprocess
import sys
import time
from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e.perf.sessions import CONF, Bench, queue
from scheduler.api.kinds import manifest_of
from scheduler.api.volcano import API_VERSION, GROUP_NAME
from scheduler.client.kinds import PODS

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

Object = dict[str, Any]
NODES = {"topology": 5000, "vgpu": 1000}
PLUGINS = {
    "topology": "      - name: network-topology-aware\n",
    "vgpu": "      - name: deviceshare\n        arguments: {deviceshare.VGPUEnable: true,"
    " deviceshare.SchedulePolicy: binpack, deviceshare.ScheduleWeight: 10}\n",
}
GANG = 64
TIER_NODES = {1: 20, 2: 200, 3: 1000}
"""The number of nodes below a HyperNode of each tier."""
CPUS, CARDS, CARD_SHARES, CARD_MEMORY = 96, 8, 10, 40960
GPU, ASSIGNED = "nvidia.com/gpu", "volcano.sh/vgpu-ids-new"
NUMBER, MEMORY, CORES = (f"volcano.sh/vgpu-{name}" for name in ("number", "memory", "cores"))
_GPU_GANGS = ((1, 1), (1, 1), (2, 4), (3, 8))
"""The highest allowed tier and the GPUs per pod, which gangs take in turn."""
_SHARES = ((4096, 10), (10240, 25), (20480, 50), (8192, 0))
"""The memory and cores of a vGPU, which gangs take in turn."""


class Figures(NamedTuple):
    """CPU milliseconds per pod, and peak RSS in MiB."""

    cpu: float
    memory: float


def _object(api_version: str, kind: str, name: str, **fields: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, **fields, "metadata": {"name": name, **fields.get("metadata", {})}}


def _pod(name: str, requests: dict[str, int], annotations: dict[str, str], **spec: Any) -> Object:
    amounts = {key: str(value) for key, value in requests.items() if value} | {"memory": f"{4 * requests['cpu']}Gi"}
    container = {"name": "app", "image": "registry.example/app", "resources": {"requests": amounts, "limits": amounts}}
    meta = {"namespace": "bench", "annotations": annotations}
    return _object("v1", "Pod", name, metadata=meta, spec={"containers": [container], **spec})


def cluster(feature: str, nodes: int, *, enabled: bool) -> Iterator[Object]:
    """Yield the queues, the nodes and their HyperNodes, and a running pod of another scheduler on half of the nodes."""
    yield from (queue("root"), queue("default"))
    chance = random.Random(0)
    devices = {NUMBER: CARDS * CARD_SHARES, MEMORY: CARDS * CARD_MEMORY, CORES: CARDS * 100}
    room = {"cpu": CPUS, "memory": f"{8 * CPUS}Gi", "pods": 110, **(devices if feature == "vgpu" else {GPU: CARDS})}
    for number in range(nodes):
        name = f"node-{number}"
        meta = {"labels": {"kubernetes.io/hostname": name, "rack": str(number // TIER_NODES[1])}}
        if feature == "vgpu":
            cards = (
                f"GPU-{number}-{card},{CARD_SHARES},{CARD_MEMORY},NVIDIA-A100,true,hami-core:" for card in range(CARDS)
            )
            meta["annotations"] = {"volcano.sh/node-vgpu-register": "".join(cards)}
        yield _object("v1", "Node", name, metadata=meta, status={"allocatable": {k: str(v) for k, v in room.items()}})
        if size := chance.choice((0, 0, 0, 1, 2, 4)):
            requests, notes = {"cpu": 4 * size, GPU: size * (feature == "topology")}, {}
            if feature == "vgpu" and enabled:
                requests |= {NUMBER: 1, MEMORY: 4096 * size, CORES: 10 * size}
                notes = {ASSIGNED: f"GPU-{number}-0,NVIDIA,{4096 * size},{10 * size}:", "volcano.sh/vgpu-node": name}
            yield _pod(f"other-{number}", requests, notes, nodeName=name) | {"status": {"phase": "Running"}}
    if feature == "topology" and enabled:
        yield from _hyper_nodes(nodes)


def _hyper_nodes(nodes: int) -> Iterator[Object]:
    for tier, size in TIER_NODES.items():
        for first in range(0, nodes, size):
            members: list[Object] = [
                {"type": "Node", "selector": {"labelMatch": {"matchLabels": {"rack": str(first // size)}}}}
            ]
            if below := TIER_NODES.get(tier - 1):
                names = (f"tier{tier - 1}-{node // below}" for node in range(first, min(first + size, nodes), below))
                members = [{"type": "HyperNode", "selector": {"exactMatch": {"name": name}}} for name in names]
            spec = {"tier": tier, "members": members}
            yield _object("topology.volcano.sh/v1alpha1", "HyperNode", f"tier{tier}-{first // size}", spec=spec)


def gang(feature: str, number: int, *, enabled: bool) -> Iterator[Object]:
    """Yield a PodGroup and its pods."""
    name, spec, requests = f"gang-{number}", Object(minMember=GANG), {"cpu": 2 + number % len(_SHARES)}
    if feature == "topology":
        tier, gpus = _GPU_GANGS[number % len(_GPU_GANGS)]
        requests = {"cpu": 8 * gpus, GPU: gpus}
        if enabled:
            spec["networkTopology"] = {"mode": "hard", "highestTierAllowed": tier}
    elif enabled:
        memory, cores = _SHARES[number % len(_SHARES)]
        requests |= {NUMBER: 1, MEMORY: memory, CORES: cores}
    yield _object(API_VERSION, "PodGroup", name, metadata={"namespace": "bench"}, spec=spec)
    for index in range(GANG):
        yield _pod(f"{name}-{index}", requests, {GROUP_NAME: name}, schedulerName="volcano")


def violations(pods: Iterable[Object], *, topology: bool) -> Iterator[str]:
    """Yield what is wrong with the placements. With `topology`, the gangs' tier limits apply."""
    used: Counter[tuple[str, str]] = Counter()
    domains: dict[str, set[int]] = defaultdict(set)
    for pod in pods:
        name, notes = pod["metadata"]["name"], pod["metadata"].get("annotations") or {}
        requests = pod["spec"]["containers"][0]["resources"]["requests"]
        if not (node := pod["spec"].get("nodeName")):
            yield f"{name} is not bound"
            continue
        number = int(node.removeprefix("node-"))
        used.update({(node, key): int(requests.get(key, 0)) for key in ("cpu", GPU)})
        if topology and (group := notes.get(GROUP_NAME)):
            tier, _ = _GPU_GANGS[int(group.removeprefix("gang-")) % len(_GPU_GANGS)]
            domains[group].add(number // TIER_NODES[tier])
        if NUMBER in requests:
            card, _, share = notes.get(ASSIGNED, "").partition(",NVIDIA,")
            memory, cores = int(requests[MEMORY]), int(requests.get(CORES, 0))
            if card not in {f"GPU-{number}-{one}" for one in range(CARDS)} or share.rstrip(";") != f"{memory},{cores}:":
                yield f"{name} on {node} is assigned {notes.get(ASSIGNED)!r}"
            used.update({(card, NUMBER): 1, (card, MEMORY): memory, (card, CORES): cores})
    limits = {"cpu": CPUS, GPU: CARDS, NUMBER: CARD_SHARES, MEMORY: CARD_MEMORY, CORES: 100}
    yield from (f"{where} has {amount} {key} in use" for (where, key), amount in used.items() if amount > limits[key])
    yield from (f"{group} spans {len(found)} HyperNodes" for group, found in domains.items() if len(found) > 1)


async def measure(options: argparse.Namespace, feature: str, *, enabled: bool) -> Figures:
    """Run one side in this process. Raises RuntimeError for wrong placements."""
    bench = Bench(CONF + PLUGINS[feature] if enabled else CONF)
    bench.put(cluster(feature, options.nodes or NODES[feature], enabled=enabled))

    async def schedule(numbers: range) -> float:
        items = [bench.decode(item) for number in numbers for item in gang(feature, number, enabled=enabled)]
        started, bound = time.process_time(), 0
        for item in items:
            bench.cluster.put(item)
        while bound < GANG * len(numbers) and (binds := len((await bench.runner.step()).binds)):
            bound += binds
            await bench.scheduler.settle()
        return time.process_time() - started

    await schedule(range(1))  # The first session builds what later ones reuse.
    gc.collect()
    gc.freeze()  # as `berth run` does after its first sync
    profiler, seconds, end = cProfile.Profile(), 0.0, options.gangs + 1
    if options.profile:
        profiler.enable()
    for first in range(1, end, options.batch):
        seconds += await schedule(range(first, min(first + options.batch, end)))
    profiler.disable()
    if options.profile:
        pstats.Stats(profiler, stream=sys.stderr).sort_stats("cumulative").print_stats(60)
    figures = Figures(
        1000 * seconds / (GANG * options.gangs), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    )
    pods = map(manifest_of, bench.cluster.list(PODS))
    if wrong := list(violations(pods, topology=enabled and feature == "topology")):
        raise RuntimeError(f"{feature}: {len(wrong)} violations, such as: {'; '.join(wrong[:3])}")
    return figures


def _run_apart(options: argparse.Namespace, feature: str, side: str) -> Figures:
    sizes = (f"--{name}={getattr(options, name)}" for name in ("nodes", "gangs", "batch"))
    command = [sys.executable, "-m", "e2e.perf.volcano_features", f"--feature={feature}", f"--side={side}", *sizes]
    return Figures(**json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout))


def _cells(plain: Sequence[float], feature: Sequence[float], digits: int) -> str:
    ratios = [after / before for before, after in zip(plain, feature, strict=True)]
    medians = " | ".join(f"{statistics.median(side):.{digits}f}" for side in (plain, feature))
    return f"{medians} | {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and return the exit code."""
    parser = argparse.ArgumentParser(
        prog="python -m e2e.perf.volcano_features", description=__doc__, allow_abbrev=False
    )
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--feature", choices=NODES, action="append", help="default: both")
    parser.add_argument("--nodes", type=int, default=0, help="default: 5,000 for topology, 1,000 for vgpu")
    parser.add_argument("--gangs", type=int, default=40, help="gangs measured (default %(default)s)")
    parser.add_argument("--batch", type=int, default=4, help="gangs that arrive together (default %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="pairs of runs (default %(default)s)")
    parser.add_argument("--side", choices=("plain", "feature"), help="run only this side, in this process; prints JSON")
    parser.add_argument("--profile", action="store_true", help="with --side, print the costliest functions")
    options = parser.parse_args(arguments)
    if min(options.gangs, options.batch, options.rounds) < 1 or options.nodes < 0:
        parser.error("the sizes must be positive")
    if options.side:
        for feature in options.feature or NODES:
            print(json.dumps(asyncio.run(measure(options, feature, enabled=options.side == "feature"))._asdict()))
        return 0
    print(
        "| Feature | CPU ms per pod: plain | feature | ratio | Peak MiB: plain | feature | ratio |",
        "|---" * 7 + "|",
        sep="\n",
    )
    for feature in options.feature or NODES:
        try:
            runs = [_run_apart(options, feature, side) for _ in range(options.rounds) for side in ("plain", "feature")]
        except subprocess.CalledProcessError:  # The run has printed its error.
            return 1
        cpu, memory = zip(*runs, strict=True)
        print(f"| {feature} | {_cells(cpu[::2], cpu[1::2], 2)} | {_cells(memory[::2], memory[1::2], 0)} |", flush=True)
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
