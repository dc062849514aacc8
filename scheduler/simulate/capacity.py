"""Estimates capacity: how many more copies of a pod fit, where, and what limits them."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from itertools import chain, islice
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np
from msgspec.structs import replace

from scheduler.api.admission import ResourceQuota
from scheduler.client.kinds import DEVICE_CLASSES, PODS
from scheduler.cycle.algorithm import Algorithm, FitError, NoNodesError
from scheduler.framework import names
from scheduler.framework.status import PluginError
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.cluster_world import ClusterWorld
from scheduler.simulate.copies import create_copies
from scheduler.simulate.devices.problems import backed_resources, missing_claim
from scheduler.simulate.devices.stock import DeviceStock, held_devices, own_claims
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    import numpy.typing as npt

    from scheduler.api.devices import ResourceClaim
    from scheduler.api.objects import Pod
    from scheduler.cycle.algorithm import Decision
    from scheduler.framework.diagnosis import Rejections
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.workloads import Workload

    Int64s = npt.NDArray[np.int64]

_BY_NODE: Final = frozenset(
    {
        names.NODE_NAME,
        names.NODE_UNSCHEDULABLE,
        names.TAINT_TOLERATION,
        names.NODE_AFFINITY,
        names.NODE_RESOURCES_FIT,
        names.NODE_DECLARED_FEATURES,
    }
)
"""Filters that look at nothing but the node, and of what changes with a copy at nothing but what it requests."""
_PODS: Final = "pods"
DEVICES: Final = "devices"
"""The resource that stands for the devices of a copy's own claims."""
_EVERY: Final = 50
_WHICH: Final = 5


class Reason(msgspec.Struct, frozen=True):
    """The number of nodes that rejected the next copy for one plugin and reason; `which` names some of them."""

    nodes: int
    plugin: str
    reasons: tuple[str, ...]
    which: tuple[str, ...]


class Room(msgspec.Struct, frozen=True, rename="camel"):
    """One resource on the nodes that a copy fitted on at first (milli-CPU, bytes, counts).

    `enough_for` is how many copies would fit if it were the only one, `short_on` how many of these nodes have too
    little of it left for one more.
    """

    resource: str
    a_copy: int
    free_before: int
    free_after: int
    enough_for: int
    short_on: int


class Filling(msgspec.Struct, frozen=True, omit_defaults=True, rename="camel"):
    """How many copies fit. `ended` is False if there may be more, as a limit was reached.

    `binds` is the resource that most of the nodes have too little of in the end, "" if it is none; `message` is what
    the next copy's event would say. `rejected` means that admission, such as a quota, did not allow that copy.
    """

    pod: str
    copies: int
    ended: bool
    binds: str
    nodes: int
    fitted_at_first: int
    where: dict[str, int]
    room: tuple[Room, ...]
    reasons: tuple[Reason, ...]
    message: str
    rejected: bool = False


class _Columns:
    """What one copy takes, and what the nodes have left of it."""

    def __init__(self, simulation: Simulation, requests: Mapping[str, int], rows: npt.NDArray[np.intp]) -> None:
        self._table = simulation.scheduler.state.nodes
        self.rows = rows
        backed = backed_resources(simulation.cluster.list(DEVICE_CLASSES)) & requests.keys()
        self.listed = {name: self._table.allocatable[self._table.resource(name), rows] > 0 for name in backed}
        """For each resource that a DeviceClass backs, the rows that list it. The others allocate devices instead."""
        unlisted = {name for name, mask in self.listed.items() if not mask.any()}
        self.amounts = {name: amount for name, amount in requests.items() if amount and name not in unlisted}
        self.amounts[_PODS] = 1

    def free(self) -> dict[str, Int64s]:
        """By resource, what each of the rows has left."""
        table, rows = self._table, self.rows
        found = {_PODS: table.allowed_pods[rows] - table.pod_count[rows]}
        for name in self.amounts:
            if name != _PODS:
                index = table.resource(name)
                found[name] = table.allocatable[index, rows] - table.requested[index, rows]
        return found

    def copies(self) -> Int64s:
        """How many copies each of the rows has room for."""
        free = self.free()
        counts = [np.maximum(free[name], 0) // amount for name, amount in self.amounts.items()]
        fewest: Int64s = np.minimum.reduce(counts)
        return fewest


async def fill(
    simulation: Simulation,
    pod: Pod,
    progress: Progress,
    *,
    limit: int | None = None,
    workload: Workload | None = None,
    findings: list[Finding] | None = None,
) -> Filling:
    """Add copies of a pod, or replicas of its `workload`, until one fails or `limit` is reached. Call `run` first.

    Copies do not preempt. If only per-node resources matter, they are counted instead of scheduled, with the same
    result. Assumptions are appended to `findings`. Raises AdmissionError, and ValueError for unattempted pods.
    """
    world = ClusterWorld(simulation.cluster, f"fill-{len(simulation.cluster.list(PODS))}")
    if findings is not None:
        world.findings = findings
    created = create_copies(world, pod, workload)
    first = next(created)
    if not isinstance(first, Rejection) and (problem := missing_claim(simulation.cluster, first)):
        raise ValueError(": ".join(problem))
    like, probe = (pod, None) if isinstance(first, Rejection) else (first, _probe(simulation, first))
    columns = _columns(simulation, like, probe)
    before, stock = columns.free(), DeviceStock(simulation.cluster)
    where: Counter[str] = Counter()
    has_quota = any(namespace == like.metadata.namespace for namespace, _ in world.of(ResourceQuota))
    decided_by_room = probe is not None and not has_quota and _decided_by_room(simulation, like, probe)
    if decided_by_room and (limit is None or columns.copies().sum() <= limit):
        _place_all(simulation, like, columns, where, progress)
    copies = where.total()
    last: Decision | None = None
    ended, rejection = False, ""
    for copy in islice(chain([first], created), None if limit is None else max(limit - copies, 0)):
        if isinstance(copy, Rejection):
            ended, rejection = True, copy.message
            break
        attempt = await simulation.attempt(copy)
        if not attempt.node:
            ended, last = True, attempt.decision
            break
        where[attempt.node] += 1
        copies += 1
        if copies % _EVERY == 0:
            progress("filling", copies, limit)
    world.findings += [each for each in simulation.devices.findings() if each not in simulation.findings]
    room = _room(columns, before)
    placed = simulation.cluster.get(PODS, *key_of(like)) if copies else None
    if placed is not None and (claims := own_claims(simulation.cluster, placed)):
        room.append(_device_room(simulation, columns, stock, claims, where, last))
    shortest = max(room, key=lambda each: each.short_on)
    return Filling(
        pod="/".join(key_of(pod)),
        copies=copies,
        ended=ended,
        binds=shortest.resource if shortest.short_on and not rejection else "",
        nodes=len(simulation.scheduler.state.nodes),
        fitted_at_first=len(columns.rows),
        where=dict(sorted(where.items(), key=lambda item: (-item[1], item[0]))),
        room=tuple(room),
        reasons=tuple(_reasons(last.rejections)) if last is not None else (),
        message=last.rejections.message() if last is not None else rejection,
        rejected=bool(rejection),
    )


def _probe(simulation: Simulation, like: Pod) -> Decision | None:
    """What would be decided on a copy, all nodes looked at; None if that fails for another reason than room."""
    scheduler = simulation.scheduler
    info = scheduler.state.info(simulation.adopted(like))
    profile = scheduler.profiles.get(info.scheduler_name)
    seen: list[Decision] = []
    if profile is None:
        return None
    with suppress(FitError, NoNodesError, PluginError):
        Algorithm(scheduler.state, all_nodes=True).decide(profile, info, observe=seen.append)
    return seen[0] if seen else None


def _columns(simulation: Simulation, like: Pod, probe: Decision | None) -> _Columns:
    info = simulation.scheduler.state.info(like)
    rows = np.sort(probe.feasible) if probe is not None else np.empty(0, np.intp)
    return _Columns(simulation, info.usage.requests, rows)


def _decided_by_room(simulation: Simulation, like: Pod, probe: Decision) -> bool:
    """Whether the copies that a node takes depend on its room alone: no copy changes what is said of another node."""
    scheduler = simulation.scheduler
    profile = scheduler.profiles[probe.cycle.pod.scheduler_name]
    spec = like.spec
    if not probe.filtered or scheduler.state.nominations or profile.permit or profile.extenders:
        return False
    if spec.scheduling_gates or spec.volumes or spec.resource_claims or spec.scheduling_group:
        return False
    return {plugin.name for plugin in probe.cycle.filters} <= _BY_NODE


def _place_all(simulation: Simulation, like: Pod, columns: _Columns, where: Counter[str], progress: Progress) -> None:
    """As many copies on each node as it has room for."""
    state = simulation.scheduler.state
    info = state.info(simulation.adopted(like))
    counts = columns.copies()
    total, done = int(counts.sum()), 0
    for row, count in zip(columns.rows.tolist(), counts.tolist(), strict=True):
        node = state.nodes.name(row)
        for number in range(done + 1, done + count + 1):
            name = f"{info.name}-copy-{number}"
            uid = f"copy/{info.namespace}/{name}"
            state.set_pod(replace(info, uid=uid, name=name, node_name=node))
        if count:
            where[node] += count
            done += count
            progress("filling", done, total)


def _room(columns: _Columns, before: Mapping[str, Int64s]) -> list[Room]:
    after = columns.free()
    return [
        Room(
            resource=name,
            a_copy=amount,
            free_before=int(np.maximum(before[name], 0).sum()),
            free_after=int(np.maximum(after[name], 0).sum()),
            enough_for=int((np.maximum(before[name], 0) // amount).sum()),
            short_on=int(np.count_nonzero((after[name] < amount) & columns.listed.get(name, True))),
        )
        for name, amount in columns.amounts.items()
    ]


def _device_room(
    simulation: Simulation,
    columns: _Columns,
    stock: DeviceStock,
    claims: Sequence[ResourceClaim],
    where: Counter[str],
    last: Decision | None,
) -> Room:
    """Return the room in devices that the first copy's `claims` select. `stock` is from before the copies."""
    devices = [device for claim in claims for device in held_devices(claim)]
    name, each = simulation.scheduler.state.nodes.name, len(devices)
    nodes = set(map(name, columns.rows.tolist()))
    before, after = stock.by_node(claims, nodes), DeviceStock(simulation.cluster).by_node(claims, nodes)
    short = {node for node in nodes if before[node] + before[""] >= each > after[node] + after[""]}
    for status, rows in last.rejections.groups() if last is not None else ():
        if status.plugin == names.DYNAMIC_RESOURCES:
            short |= nodes.intersection(map(name, rows.tolist()))
    enough_for = before.total() // each if before[""] else sum(count // each for count in before.values())
    if any(device.share_id is not None for device in devices):  # a shared device serves an unknown number of copies
        enough_for = max(enough_for, where.total())
    return Room(DEVICES, each, before.total(), after.total(), enough_for, len(short))


def _reasons(rejections: Rejections) -> list[Reason]:
    groups = list(rejections.groups())
    if rejections.absent is not None:
        groups.append((rejections.absent, np.flatnonzero(rejections.live & ~rejections.evaluated)))
    node = rejections.cycle.state.nodes.name
    found = [
        Reason(len(rows), status.plugin, tuple(status.reasons), tuple(node(row) for row in rows[:_WHICH].tolist()))
        for status, rows in groups
        if len(rows)
    ]
    return sorted(found, key=lambda reason: (-reason.nodes, reason.plugin, reason.reasons))
