"""Compares two simulations of the same pods: under two configurations, or before and after a change."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING

import msgspec
import numpy as np

from scheduler.client.kinds import PODS
from scheduler.explain.record import NodeRejection, NodeScore
from scheduler.simulate.balance import Balance, balance
from scheduler.simulate.decisions import DELETED, EVICTED, GATED, LOST, SCHEDULED
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.group_report import GroupReport  # noqa: TC001 - msgspec resolves annotations at run time

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import DecisionHook
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.simulation import Simulation

Make = Callable[["DecisionHook | None"], "Simulation"]
"""Builds the simulation of one side. The hook, if given, receives each attempt with every plugin's scores."""
Told = Callable[[str, int, int], None]
"""A progress callback, called with the side's name, the number of decided pods and the total."""

NOT_LOOKED_AT = "not evaluated, because enough feasible nodes were already found (percentageOfNodesToScore)"
NOT_THERE = "there is no such node"
RUNNING = "Running"


class Side(msgspec.Struct, frozen=True, omit_defaults=True):
    """One side of a comparison: its name, the number of pods with each outcome, and the resulting balance."""

    name: str
    scheduled: int
    pending: int
    gated: int
    evicted: int
    balance: Balance
    volcano: GroupReport | None = None
    lost: int = 0


class Place(msgspec.Struct, frozen=True):
    """A pod's outcome on one side."""

    node: str | None
    status: str
    message: str


class Verdicts(msgspec.Struct, frozen=True, omit_defaults=True):
    """One side's scores or rejections for the nodes that either side chose for a pod."""

    points: dict[str, NodeScore] = {}
    rejected: dict[str, NodeRejection] = {}


class Moved(msgspec.Struct, frozen=True):
    """A pod whose outcome differs between the sides. `a` or `b` is None if that side does not have the pod."""

    pod: str
    a: Place | None
    b: Place | None
    under_a: Verdicts
    under_b: Verdicts


class Comparison(msgspec.Struct, frozen=True):
    """Both sides, the pods whose outcomes differ, and the number of pods with the same outcome."""

    a: Side
    b: Side
    moved: tuple[Moved, ...]
    alike: int


class _VerdictRecorder:
    """A decision hook that records, for each pod whose node differs from the other side's, the verdicts on both."""

    def __init__(self, other_side: Mapping[str, str | None]) -> None:
        self.verdicts: dict[str, Verdicts] = {}
        self._other_side = other_side

    def __call__(self, entry: QueuedPod, decision: Decision | None, _failure: Failure | None, node: str) -> None:
        """Record a finished attempt, or drop the pod's verdicts if both sides now agree."""
        other = self._other_side.get(entry.pod.key)
        names = [name for name in dict.fromkeys((node, other)) if name]
        if decision is not None and other != (node or None):
            self.verdicts[entry.pod.key] = _verdicts(decision, names)
        else:
            self.verdicts.pop(entry.pod.key, None)


async def compare(
    names: tuple[str, str],
    make: tuple[Make, Make],
    told: Told,
    finished: Callable[[int, Simulation, Sequence[PodDecision]], None] = lambda *_: None,
    *,
    reasons: bool = True,
) -> Comparison:
    """Place the pods on both sides. If results differ, A is run again to record its reasons.

    `finished` receives each side's index, simulation and decisions. Without `reasons`, no scores are recorded.
    """
    first = make[0](None)
    before = await first.run(lambda done, total: told(names[0], done, total))
    a = _side(names[0], before, first)
    places = [_places(before, first)]
    finished(0, first, before)
    del first
    verdicts_b = _VerdictRecorder({decision.pod: decision.node for decision in before})
    second = make[1](verdicts_b if reasons else None)
    after = await second.run(lambda done, total: told(names[1], done, total))
    b = _side(names[1], after, second)
    places.append(_places(after, second))
    finished(1, second, after)
    del second
    decided = [decision.pod for decision in (*before, *after)]
    pods = list(dict.fromkeys([*decided, *_evictions(a.volcano), *_evictions(b.volcano)]))
    moved = [pod for pod in pods if _differ(places[0].get(pod), places[1].get(pod))]
    verdicts_a = _VerdictRecorder(
        {pod: place.node if (place := places[1].get(pod)) is not None else None for pod in moved}
    )
    if moved and reasons:
        await make[0](verdicts_a).run(lambda done, total: told(f"{names[0]}, again to record reasons", done, total))
    empty = Verdicts()
    return Comparison(
        a,
        b,
        tuple(
            Moved(
                pod,
                places[0].get(pod),
                places[1].get(pod),
                verdicts_a.verdicts.get(pod, empty),
                verdicts_b.verdicts.get(pod, empty),
            )
            for pod in moved
        ),
        len(pods) - len(moved),
    )


def _differ(a: Place | None, b: Place | None) -> bool:
    if a is None or b is None:
        return True
    return a.node != b.node or (a.status != b.status and not {a.status, b.status} <= {SCHEDULED, RUNNING})


def _places(decisions: Sequence[PodDecision], simulation: Simulation) -> dict[str, Place]:
    """Return each pod's outcome. A bound pod without a decision is reported as running on its node."""
    places = {
        f"{pod.metadata.namespace}/{pod.metadata.name}": Place(pod.spec.node_name, RUNNING, "")
        for pod in simulation.cluster.list(PODS)
        if pod.spec.node_name
    }
    decided = {each.pod: Place(each.node, each.status, each.message) for each in decisions}
    return _evictions(simulation.volcano) | places | decided


def _evictions(report: GroupReport | None) -> dict[str, Place]:
    evictions = report.evictions if report is not None else ()
    return {each.pod: Place(None, EVICTED, f"evicted by {each.action}") for each in evictions}


def _side(name: str, decisions: Sequence[PodDecision], simulation: Simulation) -> Side:
    counts = Counter(decision.status for decision in decisions)
    return Side(
        name=name,
        scheduled=counts[SCHEDULED],
        pending=len(decisions) - sum(counts[status] for status in (SCHEDULED, GATED, LOST, DELETED)),
        gated=counts[GATED],
        lost=sum(finding.pods for finding in simulation.findings if finding.kind is FindingKind.LOST_POD),
        evicted=sum(len(decision.victims) for decision in decisions) + len(_evictions(simulation.volcano)),
        balance=balance(simulation),
        volcano=simulation.volcano,
    )


def _verdicts(decision: Decision, names: Sequence[str]) -> Verdicts:
    known = decision.cycle.state.nodes.rows
    points: dict[str, NodeScore] = {}
    rejected: dict[str, NodeRejection] = {}
    for name in names:
        row = known.get(name)
        if row is None:
            rejected[name] = NodeRejection("", "", (NOT_THERE,))
        elif len(position := np.flatnonzero(decision.feasible == row)):
            points[name] = _points(decision, int(position[0]))
        else:
            rejected[name] = _rejection(decision, row)
    return Verdicts(points, rejected)


def _points(decision: Decision, position: int) -> NodeScore:
    plugins = {scores.name: int(scores.weighted[position]) for scores in decision.scores}
    raw = {scores.name: int(scores.raw[position]) for scores in decision.scores}
    total = int(decision.totals[position]) if decision.totals is not None else sum(plugins.values())
    return NodeScore(total, plugins, raw)


def _rejection(decision: Decision, row: int) -> NodeRejection:
    rejections = decision.rejections
    if not rejections.evaluated[row]:
        status = rejections.absent
    else:
        status = rejections.status_of(row)
    if status is None:
        return NodeRejection("", "", (NOT_LOOKED_AT,))
    return NodeRejection(status.plugin, str(status.code), tuple(sorted(status.reasons)))
