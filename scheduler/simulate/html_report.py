"""Builds a self-contained HTML report: the web UI with a simulation's data embedded."""

from __future__ import annotations

import time
from collections import Counter
from typing import TYPE_CHECKING, Any, Final, cast

import msgspec
from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.explain.cluster_view import node_pods, nodes_view, overview
from scheduler.explain.decision_view import of_decision
from scheduler.explain.pending import pending_view
from scheduler.explain.places import place_of
from scheduler.explain.pod_view import PENDING, UNKNOWN
from scheduler.explain.pod_view import SCHEDULED as PLACED
from scheduler.explain.views import Decision, Evaluation, PodView, QueueList, Summary, SummaryPage
from scheduler.server.page.document import Document, packed, report, unpacked
from scheduler.simulate.decisions import ERROR, GATED, SCHEDULED, UNSCHEDULABLE, AllocatedDevice
from scheduler.simulate.findings import counted
from scheduler.simulate.report_summary import ReportSummary, summarize

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.assembly.skew import ClusterVersion
    from scheduler.cycle import algorithm
    from scheduler.cycle.outcome import Failure
    from scheduler.explain.views import GroupExplanation, Pending
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.simulation import Simulation
    from scheduler.volcano.runner import VolcanoRunner

_MAX_BYTES: Final = 24 * 1024 * 1024
_TOP_NODES: Final = 20
_REJECTED_AFTER_SELECTION: Final = "rejected after a node was selected"

_encode = msgspec.json.Encoder().encode


class _FinalPod(PodView, frozen=True, kw_only=True):
    """A pod in the end state. `state` can be any final status, such as Lost, which `message` then explains."""

    message: str = ""
    devices: tuple[AllocatedDevice, ...] = ()


class Report:
    """Collects a simulation's decisions; pass `add` as its observer.

    Decisions are stored in full up to `size` compressed bytes. Later ones have only their best nodes and the
    rejections.
    """

    def __init__(self, *, size: int = _MAX_BYTES) -> None:
        self._bytes_left = size
        self._answers: dict[str, str] = {}
        self._summaries: list[Summary] = []

    def __len__(self) -> int:
        """Return the number of attempts."""
        return len(self._summaries)

    def add(self, entry: QueuedPod, decision: algorithm.Decision | None, failure: Failure | None, node: str) -> None:
        """Record a finished attempt. Timestamps are omitted, because simulated time is artificial."""
        summary = Summary(
            id=len(self._summaries) + 1,
            time="",
            pod=entry.pod.key,
            uid=entry.pod.uid,
            profile=entry.pod.scheduler_name,
            attempt=entry.attempts,
            result="",
            node=node if failure is None else "",
        )
        view = replace(of_decision(decision, failure, summary), steps=())
        self._summaries.append(view.summary)
        self._store(view)

    def document(
        self,
        simulation: Simulation,
        decisions: Iterable[PodDecision],
        notes: Sequence[str] = (),
        *,
        version: ClusterVersion | None = None,
        summary: ReportSummary | None = None,
        pod_groups: Sequence[GroupExplanation] = (),
    ) -> Document:
        """Build the report from the pods' final `decisions`.

        It opens with `summary`, by default that of the simulation's own findings, and `notes`. `version` is the version
        of the live cluster that was simulated, if any. `pod_groups` are the explanations of the gangs that still wait.
        """
        decisions = list(decisions)
        self._apply_final_results(decisions)
        scheduler, now = simulation.scheduler, time.time()
        cluster_overview = overview(scheduler, None, leader=True, started=now, now=now)
        if version is not None:
            cluster_overview = version.added_to(cluster_overview)
        counts = Counter(attempt.result for attempt in self._summaries)
        pending, pods = pending_view(scheduler, now), list(self._pods(simulation, decisions))
        answers: dict[str, Any] = {}
        if simulation.volcano is not None:
            from scheduler.volcano.explain.pods import GroupPods
            from scheduler.volcano.runner import runner_of

            volcano = GroupPods(scheduler.state, cast("VolcanoRunner", runner_of(scheduler)))
            cluster_overview, pending = volcano.overview(cluster_overview), volcano.pending(pending)
            answers["queues"] = QueueList(time="", queues=simulation.volcano.queues)
        groups = {decision.pod: _group_of(decision, pod_groups) for decision in decisions}
        answers |= {
            "summary": summary or summarize(decisions, simulation.findings, simulation.workloads()),
            "overview": replace(cluster_overview, counts=counts, records=len(self)),
            "pending": _without_times(pending),
            "nodes": nodes_view(scheduler.state, now),
            "decisions": SummaryPage(items=tuple(reversed(self._summaries))),
            **{f"nodes/{name}": node_pods(scheduler.state, name) for name in scheduler.state.nodes.rows},
            **{f"pods/{pod.pod}": _with_group(pod, groups.get(pod.pod)) for pod in pods},
            **{f"podgroups/{one.group}/{one.api_group}": one for one in pod_groups},
        }
        for decision in decisions:
            if decision.why_not is not None:
                answers[f"pods/{decision.pod}/evaluation"] = _evaluation(decision, groups[decision.pod], now)
        self._answers |= {path: packed(_encode(answer)) for path, answer in answers.items()}
        title = f"simulation of {counted(len(decisions), 'pod')}"
        return report(title, self._answers, notes=notes)

    def _store(self, view: Decision) -> None:
        path = f"decisions/{view.summary.id}"
        text = packed(_encode(view))
        if len(text) > self._bytes_left:
            text = packed(_encode(_shortened(view)))
        self._bytes_left -= len(text)
        self._answers[path] = text

    def _apply_final_results(self, decisions: Iterable[PodDecision]) -> None:
        """Update the result of a pod that was rejected at Permit, after its node was selected."""
        final_decisions = {decision.pod: decision for decision in decisions}
        later_uids: dict[str, str] = {}
        for index in reversed(range(len(self._summaries))):
            summary = self._summaries[index]
            later, final = later_uids.get(summary.pod), final_decisions.get(summary.pod)
            later_uids[summary.pod] = summary.uid
            if summary.result != SCHEDULED:
                continue
            if later == summary.uid:
                result, message = UNSCHEDULABLE, _REJECTED_AFTER_SELECTION
            elif later is None and final is not None and final.status in (UNSCHEDULABLE, ERROR):
                result, message = final.status, final.message
            else:
                continue  # It was bound, even if it was evicted or deleted afterwards.
            self._summaries[index] = replace(summary, result=result, node="", message=message)
            path = f"decisions/{summary.id}"
            view = msgspec.json.decode(unpacked(self._answers[path]), type=Decision)
            self._answers[path] = packed(_encode(replace(view, summary=self._summaries[index])))

    def _pods(self, simulation: Simulation, decisions: Iterable[PodDecision]) -> Iterable[PodView]:
        """Build the views of all pods with an attempt or a decision. The web UI looks up their decisions separately."""
        tried: dict[str, list[Summary]] = {}
        for summary in reversed(self._summaries):
            tried.setdefault(summary.pod, []).append(summary)
        queue = simulation.scheduler.queue
        waiting = {entry.pod.key: entry for entries in queue.pending().values() for entry in entries}
        final = {decision.pod: decision for decision in decisions}
        for key in {**tried, **waiting, **final}:
            attempts = tuple(tried.get(key, ()))
            entry, decision = waiting.get(key), final.get(key)
            state = PENDING if entry is not None else _state(decision)
            has_own_text = state in (PLACED, PENDING) and (attempts or entry)  # Volcano's pods have neither.
            yield _FinalPod(
                pod=key,
                uid=attempts[0].uid if attempts else "",
                state=state,
                message=decision.message if decision is not None and not has_own_text else "",
                devices=decision.devices if decision is not None else (),
                profile=attempts[0].profile if attempts else "",
                node=(decision.node or "") if decision is not None else "",
                priority=entry.pod.priority if entry is not None else 0,
                queue=place_of(simulation.scheduler, entry) if entry is not None else "",
                attempts=len(attempts),
                waits_for=_waits_for(entry),
                decisions=attempts,
            )


def _state(decision: PodDecision | None) -> str:
    """Return the state of a pod's page. A pod that a rollout deleted has no final decision."""
    if decision is None:
        return UNKNOWN
    return PENDING if decision.status in (UNSCHEDULABLE, ERROR, GATED) else decision.status


def _waits_for(entry: QueuedPod | None) -> tuple[str, ...]:
    if entry is None:
        return ()
    return (entry.gating_plugin,) if entry.gated else tuple(sorted(entry.rejectors))


def _shortened(view: Decision) -> Decision:
    """Trim the feasible nodes to the best ones, leaving rejected nodes unchanged."""
    feasible = view.feasible
    if len(feasible.names) <= _TOP_NODES:
        return view
    columns = tuple(
        replace(
            column,
            raw=column.raw[:_TOP_NODES],
            normalized=column.normalized[:_TOP_NODES],
            weighted=column.weighted[:_TOP_NODES],
        )
        for column in feasible.columns
    )
    best = replace(feasible, names=feasible.names[:_TOP_NODES], totals=feasible.totals[:_TOP_NODES], columns=columns)
    notice = (
        f"the report reached its size limit, so only the best {_TOP_NODES} of {len(feasible.names)} nodes are in it"
    )
    return replace(view, feasible=best).noting(notice)


def _without_times(pending: Pending) -> Pending:
    """Return the pending view without its timestamps, which are artificial in a simulation."""
    return replace(pending, groups=tuple(replace(group, oldest="", next_try="") for group in pending.groups))


def _group_of(decision: PodDecision, views: Sequence[GroupExplanation]) -> GroupExplanation | None:
    """Return the explanation of a pending member's group. Groups of different kinds may have the same name."""
    named = [view for view in views if view.group == decision.pod_group]
    return max(named, key=lambda view: any(decision.pod in some.pods for some in view.members), default=None)


def _with_group(pod: PodView, group: GroupExplanation | None) -> PodView:
    return pod if group is None else replace(pod, pod_group=group.group, pod_group_api=group.api_group)


def _evaluation(decision: PodDecision, group: GroupExplanation | None, now: float) -> Evaluation:
    """Build the explanation and suggestions for a pod that is unschedulable in the final state."""
    time_ = format_time(now)
    summary = Summary(id=0, time=time_, pod=decision.pod, result=decision.status, message=decision.message)
    return Evaluation(time=time_, decision=Decision(summary=summary), why_not=decision.why_not, group=group)
