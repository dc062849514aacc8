"""Calls the extenders for one pod and combines their responses.

Source: findNodesThatPassExtenders, prioritizeNodes and extendersBinding in pkg/scheduler/schedule_one.go, callExtenders
in pkg/scheduler/framework/preemption/preemption.go.
"""

from __future__ import annotations

import logging
from collections import deque
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.client.extender.interface import CandidateVictims, ExtenderError
from scheduler.concurrency.suspension import wait_for
from scheduler.framework.results import Eviction
from scheduler.framework.status import unresolvable, unschedulable

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.client.extender.interface import Extender, HostScore, VictimUIDs
    from scheduler.framework.status import Status

log = logging.getLogger(__name__)

EXTENDER: Final = "Extender"
"""The plugin name under which extenders reject pods (ExtenderName in framework/types.go)."""

SCALE: Final = 10
"""Converts extender scores (0 to 10) to plugin scores (0 to 100)."""


class ExtendersFiltered(msgspec.Struct, frozen=True):
    """The nodes that passed all extenders, and the reported rejections by node name.

    `whole` is true if an extender returned node objects instead of names.
    """

    kept: Sequence[str]
    statuses: Mapping[str, Status]
    whole: bool


class Refused(msgspec.Struct, frozen=True):
    """One extender's rejection reasons by node. Preemption cannot help on `unresolvable` nodes."""

    failed: Mapping[str, str]
    unresolvable: Mapping[str, str]


class ExtenderCalls:
    """The extender calls for one pod in one attempt.

    Extenders that are not interested in the pod are skipped. Filter and Prioritize responses are stored for `replay`.
    By extender name, `refused` holds the rejections of its last Filter call and `preempted` the victims that it
    accepted.
    """

    __slots__ = ("_extenders", "_interested", "_pod", "_replayed", "_results", "preempted", "refused")

    def __init__(self, extenders: Sequence[Extender], pod: PodInfo) -> None:
        self._extenders = extenders
        self._pod = pod
        self._interested: list[Extender] | None = None
        self._results: list[tuple[Extender, frozenset[str], Any]] = []
        self._replayed: deque[tuple[Extender, frozenset[str], Any]] | None = None
        self.refused: dict[str, Refused] = {}
        self.preempted: dict[str, Mapping[str, VictimUIDs]] = {}

    def __bool__(self) -> bool:
        """Return whether any extender is configured."""
        return bool(self._extenders)

    @property
    def filters(self) -> bool:
        """Whether any configured extender filters."""
        return any(extender.filters for extender in self._extenders)

    @property
    def prioritizes(self) -> bool:
        """Whether any configured extender scores."""
        return any(extender.prioritizes for extender in self._extenders)

    @property
    def interested(self) -> list[Extender]:
        """The extenders to call for this pod, in order. Raises ExtenderError if that cannot be determined."""
        if self._interested is None:
            self._interested = [extender for extender in self._extenders if extender.interested(self._pod)]
        return self._interested

    def replay(self) -> ExtenderCalls:
        """Return a copy that serves the stored responses in their original order."""
        clone = ExtenderCalls(self._extenders, self._pod)
        clone._interested = self._interested
        clone._replayed = deque(self._results)
        return clone

    def filter(self, nodes: Sequence[str]) -> ExtendersFiltered:
        """Run each extender's Filter while nodes remain. Raises ExtenderError if a non-ignorable one fails."""
        statuses: dict[str, Status] = {}
        whole = False
        for extender in self.interested:
            if not nodes:
                break
            if not extender.filters:
                continue
            try:
                result = self._result(extender, nodes, lambda asked, of: asked.filter(self._pod, of))
            except ExtenderError as exc:
                if not extender.ignorable:
                    raise
                log.info("Skipping extender %s, which failed and is ignorable: %s", extender.name, exc)
                continue
            self.refused[extender.name] = Refused(result.failed, result.unresolvable)
            for name, reason in result.failed.items():
                statuses[name] = unschedulable(reason)
            for name, reason in result.unresolvable.items():
                statuses[name] = unresolvable(reason)
            nodes = result.kept
            whole = whole or result.whole
        return ExtendersFiltered(nodes, statuses, whole)

    def scores(self, nodes: Sequence[str]) -> list[tuple[str, int, Sequence[HostScore]]]:
        """Call Prioritize concurrently and return (extender, weight, scores 0 to 10). Failed calls are omitted."""
        asked = [extender for extender in self.interested if extender.prioritizes]
        futures = {}
        if self._replayed is None:
            futures = {id(extender): extender.prioritize(self._pod, nodes) for extender in asked}
        given = []
        for extender in asked:
            try:
                scores = self._result(extender, nodes, lambda asked, _: wait_for(futures[id(asked)]))
            except ExtenderError as exc:
                log.debug("No scores from extender %s for pod %s: %s", extender.name, self._pod.key, exc)
                continue
            given.append((extender.name, extender.weight, scores))
        return given

    async def bind(self, node: str) -> str:
        """Bind through the first binding extender and return its name, or "" if none. Raises ExtenderError."""
        for extender in self.interested if any(extender.binds for extender in self._extenders) else ():
            if not extender.binds:
                continue
            try:
                await extender.bind(self._pod, node)
            except ExtenderError as exc:
                if not extender.ignorable:
                    raise
                log.info("Skipping extender %s in bind, which failed and is ignorable: %s", extender.name, exc)
                continue
            return extender.name
        return ""

    def preempt(
        self, candidates: Sequence[Eviction], pods_on: Callable[[str], Sequence[PodInfo] | None]
    ) -> Sequence[Eviction]:
        """Return the preemption candidates that all preempting extenders accept.

        `pods_on` returns a node's pods, or None for an unknown node. Raises ExtenderError if a non-ignorable extender
        fails.
        """
        for extender in self.interested if candidates else ():
            if not extender.preempts:
                continue
            try:
                chosen = self._chosen(extender, candidates, pods_on)
            except ExtenderError as exc:
                if not extender.ignorable:
                    raise
                log.info("Skipping extender %s in preemption, which failed and is ignorable: %s", extender.name, exc)
                continue
            for eviction in chosen:
                if not eviction.victims and not extender.ignorable:
                    raise ExtenderError(f'expected at least one victim pod on node "{eviction.node}"')
            candidates = [eviction for eviction in chosen if eviction.victims]
            if not candidates:
                break
        return candidates

    def _chosen(
        self,
        extender: Extender,
        candidates: Sequence[Eviction],
        pods_on: Callable[[str], Sequence[PodInfo] | None],
    ) -> list[Eviction]:
        """Return the candidates and victims that one extender selects."""
        sent = {one.node: CandidateVictims(one.victims, one.violations) for one in candidates}
        chosen = []
        agreed = self.preempted[extender.name] = extender.preempt(self._pod, sent)
        for node, result in agreed.items():
            existing = pods_on(node)
            if existing is None:
                raise ExtenderError(f'nodeinfo not found for node name "{node}"')
            by_uid = {pod.uid: pod for pod in existing}
            for uid in result.uids:
                if uid not in by_uid:
                    raise ExtenderError(
                        f"extender: {extender.name} claims to preempt pod (UID: &{{{uid}}}) on node: {node}, "
                        "but the pod is not found on that node"
                    )
            chosen.append(Eviction(node, tuple(by_uid[uid] for uid in result.uids), result.pdb_violations))
        return chosen

    def _result(self, extender: Extender, nodes: Sequence[str], ask: Callable[[Extender, Sequence[str]], Any]) -> Any:
        """Return an extender's live or replayed response for these nodes. Raises ExtenderError."""
        about = frozenset(nodes)
        if self._replayed is not None:
            asked, of, result = self._replayed.popleft() if self._replayed else (None, about, None)
            if asked is not extender or of != about:
                raise ExtenderError(f"extender {extender.name} was not asked about these nodes: {sorted(about)}")
        else:
            try:
                result = ask(extender, nodes)
            except ExtenderError as exc:
                result = exc
        self._results.append((extender, about, result))
        if isinstance(result, ExtenderError):
            raise result
        return result
