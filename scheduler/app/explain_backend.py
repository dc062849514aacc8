"""Provides a running scheduler's data to the decisions API."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.selectors import EVERYTHING, Selector
from scheduler.api.type_names import VOLCANO_GANGS
from scheduler.assembly.skew import ClusterVersion
from scheduler.explain import groups
from scheduler.explain.cluster_view import node_pods, nodes_view, overview
from scheduler.explain.comparison import contrast
from scheduler.explain.differences import Differences
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.finding import find
from scheduler.explain.pending import pending_view
from scheduler.explain.pod_view import UNKNOWN, find_pod, pod_view
from scheduler.explain.reservations import node_reservations, pod_reservations
from scheduler.explain.steps import with_lock
from scheduler.explain.views import SummaryPage
from scheduler.server.explain import ExplainError

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.recording.interface import Records
    from scheduler.explain.views import (
        Decision,
        Evaluation,
        Found,
        GroupExplanation,
        NodeComparison,
        NodePods,
        NodesView,
        Overview,
        Pending,
        PodView,
        QueueList,
        Summary,
    )
    from scheduler.server.explain import Choice
    from scheduler.volcano.explain.service import GroupService


_KEPT: Final = 1.0
"""Seconds for which the view of all nodes is cached."""


class LiveDecisions:
    """The provider of the decisions API (`server.explain.Provider`). `records` is None if recording is off."""

    def __init__(
        self,
        scheduler: Scheduler,
        records: Records | None,
        *,
        leads: Callable[[], bool],
        synced: Callable[[], bool],
        clock: Callable[[], float] = time.time,
        version: Callable[[], ClusterVersion] = ClusterVersion,
    ) -> None:
        self._version = version
        self._scheduler = scheduler
        self._records = records
        self._leads = leads
        self._synced = synced
        self._clock = clock
        self._started = clock()
        self._nodes: tuple[float, NodesView] | None = None
        self._group_options = groups.GroupOptions(clock, groups.LIVE_SECONDS)
        self._groups: GroupService | None = None
        if VOLCANO_GANGS in scheduler.group_schedulers:
            from scheduler.volcano.explain import service

            self._groups = service.GroupService(scheduler, clock)

    @property
    def has_groups(self) -> bool:
        """Whether a Volcano profile is configured."""
        return self._groups is not None

    @property
    def leads(self) -> bool:
        """Whether this process is the leader."""
        return self._leads()

    @property
    def synced(self) -> bool:
        """Whether the informers have synced."""
        return self._synced()

    def overview(self) -> Overview:
        """Return an overview of the scheduler."""
        view = overview(self._scheduler, self._records, leader=self._leads(), started=self._started, now=self._clock())
        return self._version().added_to(self._groups.pods.overview(view) if self._groups else view)

    def decisions(self, choice: Choice) -> SummaryPage:
        """List attempts, newest first."""
        if self._records is None:
            return SummaryPage(items=())
        part = choice.pod or (f"{choice.namespace}/" if choice.namespace else "")
        found: list[Summary] = []
        before = choice.before
        while True:
            page = self._records.recent(
                choice.limit - len(found), before=before, pod=part, node=choice.node, result=choice.result
            )
            found += [summary for summary in page.items if _is_of(summary, choice)]
            before = page.before
            if before is None or len(found) >= choice.limit:
                return SummaryPage(items=tuple(found), before=before)

    def decision(self, number: int) -> Decision | None:
        """Return the full record of one attempt."""
        return None if self._records is None else self._records.get(number)

    def pod(self, namespace: str, name: str) -> PodView | None:
        """Return a pod's state and history, or None if the pod is unknown."""
        view = pod_view(self._scheduler, self._records, namespace, name)
        if self._groups:
            view = self._groups.pods.pod(view)
        has_gangs = self._scheduler.group_schedulers.keys() - {VOLCANO_GANGS}
        if has_gangs and not view.pod_group and (pod := find_pod(self._scheduler, namespace, name)) is not None:
            key, api_group = groups.group_of(groups.gang_explainers(self._scheduler), pod)
            view = replace(view, pod_group=key, pod_group_api=api_group)
        view = replace(view, reservations=pod_reservations(self._scheduler, view.uid))
        return None if view.state == UNKNOWN and not view.decisions and view.latest is None else view

    def comparison(self, number: int, other: str) -> NodeComparison | None:
        """Compare an attempt's chosen node with another, explaining the scores from the current cluster state."""
        decision = self.decision(number)
        if decision is None:
            return None
        namespace, _, name = decision.summary.pod.partition("/")
        pod = find_pod(self._scheduler, namespace, name)
        if pod is None or pod.uid != decision.summary.uid:
            return contrast(decision, other)
        profile = Evaluator(self._scheduler, self._clock).profile_for(pod)
        return Differences(self._scheduler.state, profile, pod).compare(decision, other)

    async def evaluate(self, namespace: str, name: str) -> Evaluation | None:
        """Evaluate a pod against the current cluster state."""
        pod = find_pod(self._scheduler, namespace, name)
        if pod is None and self._groups:
            pod = self._groups.pods.find(namespace, name)
        evaluator = Evaluator(self._scheduler, self._clock, groups=self._group_options)
        return None if pod is None else await evaluator.explain_async(pod)

    def pending(self, selector: Selector = EVERYTHING) -> Pending:
        """Return the waiting pods that match `selector`, by cause."""
        view = pending_view(self._scheduler, self._clock(), selector=selector)
        return self._groups.pods.pending(view, selector) if self._groups else view

    async def queues(self) -> QueueList:
        """Return Volcano's queues."""
        return await self._ready_groups().queues()

    async def pod_group(self, namespace: str, name: str, api_group: str = "") -> GroupExplanation | None:
        """Evaluate a PodGroup of any kind, or of `api_group`, against the current cluster state."""
        key = f"{namespace}/{name}"
        try:
            owner = groups.owner_of(groups.gang_explainers(self._scheduler, self._group_options), key, api_group)
        except groups.AmbiguousGroupError as exc:
            raise ExplainError(409, "ambiguousPodGroup", f"{exc}: select one with apiGroup") from exc
        if self._groups and (api_group if owner is None else owner.api_group) in ("", VOLCANO_GANGS):
            self._ready_groups()
        return None if owner is None else await with_lock(self._scheduler, owner.group(key))

    def _ready_groups(self) -> GroupService:
        assert self._groups is not None
        if reason := self._groups.runner.blocked:
            raise ExplainError(503, "notReady", f"the Volcano profile cannot run: {reason}")
        return self._groups

    def nodes(self) -> NodesView:
        """Return all nodes. The view is cached for a second, because it takes 20 ms for 5,000 nodes."""
        now = self._clock()
        if self._nodes is None or not 0 <= now - self._nodes[0] < _KEPT:
            self._nodes = now, nodes_view(self._scheduler.state, now)
        return self._nodes[1]

    def node(self, name: str) -> NodePods | None:
        """Return a node, its pods and its reservations."""
        view = node_pods(self._scheduler.state, name)
        return None if view is None else replace(view, reservations=node_reservations(self._scheduler, name))

    def find(self, text: str, limit: int) -> Found:
        """Search pods and nodes by a substring of their names."""
        return find(self._scheduler, text, limit, self._groups.pods.waiting() if self._groups else ())


def _is_of(summary: Summary, choice: Choice) -> bool:
    """Return whether the attempt matches the pod and namespace exactly; the record store matches substrings."""
    if choice.pod and summary.pod != choice.pod:
        return False
    return not choice.namespace or summary.pod.startswith(f"{choice.namespace}/")
