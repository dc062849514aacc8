"""Estimates capacity: how many more copies of a pod fit, where, and what limits them."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from itertools import chain
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.client.kinds import DEVICE_CLASSES, PODS
from scheduler.cycle.algorithm import Algorithm, FitError, NoNodesError
from scheduler.explain.views import GroupExplanation  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.framework import names
from scheduler.framework.status import PluginError
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.admission.quota import QuotaLedger
from scheduler.simulate.cluster_world import ClusterWorld
from scheduler.simulate.copies import create_copies, has_same_labels
from scheduler.simulate.counting import copies_by_row, is_countable, occupy, proportional_share
from scheduler.simulate.devices.problems import backed_resources, missing_claim
from scheduler.simulate.devices.stock import DeviceStock, held_devices, own_claims
from scheduler.simulate.limits import DEFAULT_FILL_PODS, MAX_CREATED_PODS
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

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

POD_SLOTS: Final = "pods"
DEVICES: Final = "devices"
"""The resource that stands for the devices of a copy's own claims."""
_PROGRESS_INTERVAL: Final = 50
_MAX_NAMED_NODES: Final = 5


class Reason(msgspec.Struct, frozen=True):
    """The number of nodes that rejected the next copy for one plugin and reason; `which` names some of them."""

    nodes: int
    plugin: str
    reasons: tuple[str, ...]
    which: tuple[str, ...]


class Room(msgspec.Struct, frozen=True, rename="camel"):
    """One resource on the nodes that were feasible for the first copy, in milli-CPU, bytes or counts.

    `enough_for` is the number of copies that would fit if no other resource limited them. `short_on` is the number of
    these nodes with too little left for another copy.
    """

    resource: str
    a_copy: int
    free_before: int
    free_after: int
    enough_for: int
    short_on: int


class Filling(msgspec.Struct, frozen=True, omit_defaults=True, rename="camel"):
    """The number of copies that fit. `ended` is False if a limit stopped the run, so more may fit.

    `binds` is the resource that runs short on the most nodes, or "" if there is none. `message` is the event message of
    the next copy. `rejected` means that admission, such as a quota, rejected that copy. `where_estimated` means that a
    quota or limit ended a count of many copies: `where` is then one placement that fits, not the scheduler's.

    If a copy is a gang or an object of a described kind, `pods_per_copy` is set, and `where` counts pods. `group` says
    why the next gang does not fit.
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
    where_estimated: bool = False
    pods_per_copy: int = 0
    group: GroupExplanation | None = None


class _Tally(msgspec.Struct):
    """The copies placed so far by node, and what stopped the next: a failed attempt or admission's message."""

    where: Counter[str] = msgspec.field(default_factory=Counter)
    estimated: bool = False
    ended: bool = False
    last: Decision | None = None
    rejection: str = ""


class FreeResources:
    """The requests of one copy, and the free resources of the given node rows."""

    def __init__(self, simulation: Simulation, requests: Mapping[str, int], rows: npt.NDArray[np.intp]) -> None:
        self._table = simulation.scheduler.state.nodes
        self.rows = rows
        backed = backed_resources(simulation.cluster.list(DEVICE_CLASSES)) & requests.keys()
        self.listed = {name: self._table.allocatable[self._table.resource(name), rows] > 0 for name in backed}
        """For each resource that a DeviceClass backs, the rows that list it. The others allocate devices instead."""
        unlisted = {name for name, mask in self.listed.items() if not mask.any()}
        self.amounts = {name: amount for name, amount in requests.items() if amount and name not in unlisted}
        self.amounts[POD_SLOTS] = 1

    def free(self) -> dict[str, Int64s]:
        """Return the free amount on each row, by resource."""
        table, rows = self._table, self.rows
        found = {POD_SLOTS: table.allowed_pods[rows] - table.pod_count[rows]}
        for name in self.amounts:
            if name != POD_SLOTS:
                index = table.resource(name)
                found[name] = table.allocatable[index, rows] - table.requested[index, rows]
        return found


async def fill(
    simulation: Simulation,
    pod: Pod,
    progress: Progress,
    *,
    limit: int | None = None,
    workload: Workload | None = None,
    findings: list[Finding] | None = None,
    at_least: int | None = None,
) -> Filling:
    """Add copies of a pod, or replicas of its `workload`, until one fails or `limit` is reached. Call `run` first.

    Copies do not preempt. If only per-node limits and quotas apply, they are counted instead of scheduled, with the
    same result; otherwise see `most_scheduled`. Assumptions are appended to `findings`. The simulation cannot be used
    afterwards. Raises AdmissionError, and ValueError for unattempted pods.
    """
    world = ClusterWorld(simulation.cluster, f"fill-{len(simulation.cluster.list(PODS))}")
    if findings is not None:
        world.findings = findings
    created = create_copies(world, pod, workload)
    first = next(created)
    if not isinstance(first, Rejection) and (problem := missing_claim(simulation.cluster, first)):
        raise ValueError(": ".join(problem))
    sample, probe = (pod, None) if isinstance(first, Rejection) else (first, probe_nodes(simulation, first))
    columns = _columns(simulation, sample, probe)
    before, stock = columns.free(), DeviceStock(simulation.cluster)
    tally = None
    if probe is not None and is_countable(simulation.scheduler, probe, same_labels=has_same_labels(workload)):
        tally = _count(simulation, world, sample, probe, created, limit, progress)
    if tally is None:
        tally = await _schedule(simulation, chain([first], created), most_scheduled(limit, at_least), progress)
    where, last, rejection = tally.where, tally.last, tally.rejection
    copies = where.total()
    world.findings += [each for each in simulation.devices.findings() if each not in simulation.findings]
    room = _room(columns, before)
    placed = simulation.cluster.get(PODS, *key_of(sample)) if copies else None
    if placed is not None and (claims := own_claims(simulation.cluster, placed)):
        room.append(_device_room(simulation, columns, stock, claims, where, last))
    shortest = max(room, key=lambda each: each.short_on)
    return Filling(
        pod="/".join(key_of(pod)),
        copies=copies,
        ended=tally.ended,
        binds=shortest.resource if shortest.short_on and not rejection else "",
        nodes=len(simulation.scheduler.state.nodes),
        fitted_at_first=len(columns.rows),
        where=dict(sorted(where.items(), key=lambda item: (-item[1], item[0]))),
        room=tuple(room),
        reasons=tuple(reasons_of(last.rejections)) if last is not None else (),
        message=last.rejections.message() if last is not None else rejection,
        rejected=bool(rejection),
        where_estimated=tally.estimated,
    )


def most_scheduled(limit: int | None, at_least: int | None, pods_per_copy: int = 1) -> int:
    """Return the most copies to schedule one at a time: `limit`, or else a default that `at_least` can raise."""
    wanted = max(DEFAULT_FILL_PODS // pods_per_copy, at_least or 1) if limit is None else limit
    return min(wanted, MAX_CREATED_PODS // pods_per_copy)


async def _schedule(
    simulation: Simulation, created: Iterator[Pod | Rejection], limit: int, progress: Progress
) -> _Tally:
    """Schedule copies one at a time, until one fails or `limit` are placed."""
    where: Counter[str] = Counter()
    for number, copy in zip(range(1, limit + 1), created, strict=False):
        if isinstance(copy, Rejection):
            return _Tally(where, ended=True, rejection=copy.message)
        attempt = await simulation.attempt(copy)
        if not attempt.node:
            return _Tally(where, ended=True, last=attempt.decision)
        where[attempt.node] += 1
        if number % _PROGRESS_INTERVAL == 0:
            progress("filling", number, limit)
    return _Tally(where)


def _count(
    simulation: Simulation,
    world: World,
    first: Pod,
    probe: Decision,
    created: Iterator[Pod | Rejection],
    limit: int | None,
    progress: Progress,
) -> _Tally | None:
    """Count the copies of `first`, which is in `world` and countable. Return None if they should be scheduled instead.

    If a quota or `limit` ends the count before the nodes are full, only scheduling shows which nodes get the copies.
    """
    counts, quotas = copies_by_row(probe), world.index(QuotaLedger)
    capacity = sum(counts.values())
    most = capacity if limit is None else min(capacity, limit)
    total = 1 + quotas.room_for(first, most - 1)
    if not most or total < min(capacity, DEFAULT_FILL_PODS):
        return None
    tally, done = _Tally(estimated=total < capacity, ended=total != limit), 0
    for row, count in proportional_share(counts, total).items():
        if count:
            occupy(probe, row, count)
            tally.where[simulation.scheduler.state.nodes.name(row)] = count
            done += count
            progress("filling", done, total)
    quotas.charge(first, total - 1)
    if tally.ended and isinstance(following := next(created), Rejection):
        tally.rejection = following.message
    elif tally.ended:
        tally.last = probe_nodes(simulation, first)
    return tally


def probe_nodes(simulation: Simulation, pod: Pod) -> Decision | None:
    """Evaluate a copy on all nodes. Return None if it has no profile or the attempt ends without a decision."""
    scheduler = simulation.scheduler
    info = scheduler.state.info(simulation.adopted(pod))
    profile = scheduler.profiles.get(info.scheduler_name)
    seen: list[Decision] = []
    if profile is None:
        return None
    with suppress(FitError, NoNodesError, PluginError):
        Algorithm(scheduler.state, all_nodes=True).decide(profile, info, observe=seen.append)
    return seen[0] if seen else None


def _columns(simulation: Simulation, pod: Pod, probe: Decision | None) -> FreeResources:
    info = simulation.scheduler.state.info(pod)
    rows = np.sort(probe.feasible) if probe is not None else np.empty(0, np.intp)
    return FreeResources(simulation, info.usage.requests, rows)


def _room(columns: FreeResources, before: Mapping[str, Int64s]) -> list[Room]:
    after = columns.free()
    return [
        Room(
            resource=name,
            a_copy=amount,
            free_before=total_free(before[name]),
            free_after=total_free(after[name]),
            enough_for=total_free(before[name] // amount),
            short_on=int(np.count_nonzero((after[name] < amount) & columns.listed.get(name, True))),
        )
        for name, amount in columns.amounts.items()
    ]


def total_free(amounts: Int64s) -> int:
    """Return the sum of the positive amounts, which can exceed 64 bits."""
    return sum(np.maximum(amounts, 0).tolist())


def _device_room(
    simulation: Simulation,
    columns: FreeResources,
    stock: DeviceStock,
    claims: Sequence[ResourceClaim],
    where: Counter[str],
    last: Decision | None,
) -> Room:
    """Count the devices that the first copy's `claims` select. `stock` is from before the copies were placed."""
    devices = [device for claim in claims for device in held_devices(claim)]
    name, per_copy = simulation.scheduler.state.nodes.name, len(devices)
    nodes = set(map(name, columns.rows.tolist()))
    before, after = stock.by_node(claims, nodes), DeviceStock(simulation.cluster).by_node(claims, nodes)
    short = {node for node in nodes if before[node] + before[""] >= per_copy > after[node] + after[""]}
    for status, rows in last.rejections.groups() if last is not None else ():
        if status.plugin == names.DYNAMIC_RESOURCES:
            short |= nodes.intersection(map(name, rows.tolist()))
    enough_for = before.total() // per_copy if before[""] else sum(count // per_copy for count in before.values())
    if any(device.share_id is not None for device in devices):  # a shared device serves an unknown number of copies
        enough_for = max(enough_for, where.total())
    return Room(DEVICES, per_copy, before.total(), after.total(), enough_for, len(short))


def reasons_of(rejections: Rejections) -> list[Reason]:
    """Return the reasons why nodes rejected a pod, the most frequent first."""
    groups = list(rejections.groups())
    if rejections.absent is not None:
        groups.append((rejections.absent, np.flatnonzero(rejections.live & ~rejections.evaluated)))
    node = rejections.cycle.state.nodes.name
    found = [
        Reason(
            len(rows),
            status.plugin,
            tuple(status.reasons),
            tuple(node(row) for row in rows[:_MAX_NAMED_NODES].tolist()),
        )
        for status, rows in groups
        if len(rows)
    ]
    return sorted(found, key=lambda reason: (-reason.nodes, reason.plugin, reason.reasons))
