"""Works out what the pods of the ordinary profiles wait for, and keeps their conditions true between attempts."""

from __future__ import annotations

import math
import time
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.cycle.group_scheduler import PermitGangs
from scheduler.framework.node_requests import ADMITTED, Admit, Applicant, QuotaPlugin, Turns, Verdict, verdict_of
from scheduler.framework.pod_reasons import Wait
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group_scheduler import GroupScheduler
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile

REVIEW_PERIOD: Final = 1.0
REST: Final = 50.0
"""A survey of all waiting pods is followed by a pause of this many times its CPU time."""


class PodReasons:
    """Applies `framework.pod_reasons` to the rejected pods of a scheduler.

    A pod's reason depends on the other waiting pods and on its quota's usage, and no queueing hint follows those. So
    `review` rewrites the reasons without new attempts, and no decision depends on them. With `upstream`, every
    rejected pod is Unschedulable.
    """

    def __init__(
        self, scheduler: Scheduler, clock: Callable[[], float] = time.monotonic, *, upstream: bool = False
    ) -> None:
        self._upstream = upstream
        self._scheduler = scheduler
        self._clock = clock
        self._turns = Turns()
        self._verdicts: dict[str, Verdict] = {}
        """By UID, from the last survey."""
        self._admissions: dict[str, Admit] = {}
        """By plugin name, because profiles share their quotas."""
        self._unreviewed: set[str] = set()
        self._rests_until = -math.inf

    def wait_of(self, pod: PodInfo) -> Wait:
        """Return what a pod waits for whose attempt was just rejected, and which has no nomination."""
        profile = self._scheduler.profiles[pod.scheduler_name]
        if _is_candidate(pod) and (_quotas(profile) or self._groups_of(pod, profile) is not None):
            self._survey()
            if pod.uid not in self._verdicts:  # It came after the last survey, and the next will look at its gang.
                self._verdicts[pod.uid] = verdict_of(Applicant(pod.key, (pod,), (), pod.priority, self._admit(profile)))
        return self._reported(pod)

    def _reported(self, pod: PodInfo) -> Wait:
        if self._upstream:
            return Wait.ROOM
        if pod.shape.body.unsupported:
            return Wait.UNSUPPORTED
        return self._verdicts.get(pod.uid, ADMITTED).of(pod.uid) or Wait.ROOM

    def review(self) -> None:
        """Correct outdated reasons, and clear nominations that cannot be used. Call it between attempts."""
        scheduler, state = self._scheduler, self._scheduler.state
        self._survey()
        gone = (node for node in state.nominations.nodes() if node not in state.nodes)
        stranded = [pod.uid for node in gone for pod in state.nominations.on_node(node)]
        due, self._unreviewed = self._unreviewed | set(stranded), set()
        for uid in sorted(due):
            pod = scheduler.unscheduled.get(uid)
            if pod is None or state.is_assumed(uid):
                continue
            wait, node = self._verdicts.get(uid, ADMITTED).of(uid), state.nominations.node_of(uid)
            if node and node in state.nodes and wait is not Wait.GROUP:
                continue
            if node:
                state.nominations.remove(uid)
                scheduler.failures.clear_nomination(pod)
            scheduler.failures.restate(pod, self._reported(pod))

    def _survey(self) -> None:
        """Judge all waiting pods that have a quota or a gang, unless the last survey is too recent."""
        if self._clock() < self._rests_until:
            return
        start = time.thread_time()
        self._unreviewed.update(self._verdicts)
        self._admissions, self._verdicts = {}, {}
        applicants = list(self._applicants())
        verdicts = self._turns.judge(applicants, self._clock())
        for one in applicants:
            self._verdicts |= {pod.uid: verdicts[one.key] for pod in (*one.gang, *one.extras)}
        self._unreviewed.update(self._verdicts)
        self._rests_until = self._clock() + REST * (time.thread_time() - start)

    def _applicants(self) -> Iterator[Applicant]:
        scheduler = self._scheduler
        admits = {name: self._admit(profile) for name, profile in scheduler.profiles.items() if _quotas(profile)}
        gangs: dict[str, tuple[GroupScheduler, list[PodInfo]]] = {}
        has_gangs = any(groups.own_profile() is None for groups in scheduler.group_schedulers.values())
        for pod in scheduler.unscheduled if admits or has_gangs else ():
            if not _is_candidate(pod):
                continue
            if (groups := self._groups_of(pod, scheduler.profiles[pod.scheduler_name])) is not None:
                key = f"{groups.api_group}/{pod.namespace}/{groups.group_name(pod)}"
                gangs.setdefault(key, (groups, []))[1].append(pod)
            elif pod.scheduler_name in admits and not scheduler.state.is_assumed(pod.uid):
                nominated = bool(scheduler.state.nominations.node_of(pod.uid))
                yield Applicant(pod.key, (pod,), (), pod.priority, admits[pod.scheduler_name], nominated)
        for key, (groups, members) in gangs.items():
            with suppress(PluginError):  # The group cannot be read, which its pods' attempts report.
                yield from filter(None, [self._gang(key, groups, members)])

    def _gang(self, key: str, groups: GroupScheduler, members: list[PodInfo]) -> Applicant | None:
        """Return the members without a node. Those that wait at Permit already count against their quota."""
        scheduler, state = self._scheduler, self._scheduler.state
        pods = sorted(
            (pod for pod in members if not state.is_assumed(pod.uid)), key=lambda pod: (pod.created, pod.name)
        )
        if not pods:
            return None
        first = pods[0]
        missing = groups.missing_members(first)
        if groups.is_incomplete(first) or missing > len(members):
            return Applicant(key, pods, (), first.priority, lambda _pods: Wait.GROUP)
        missing -= sum(scheduler.waiting.get(pod.uid) is not None for pod in members)
        needed = missing if missing > 1 else 0
        nominated = any(state.nominations.node_of(pod.uid) for pod in pods)
        admit = self._admit(scheduler.profiles[first.scheduler_name])
        return Applicant(key, pods[:needed], pods[needed:], first.priority, admit, nominated)

    def _groups_of(self, pod: PodInfo, profile: Profile) -> GroupScheduler | None:
        for groups in self._scheduler.group_schedulers.values():
            if isinstance(groups, PermitGangs):
                applies = groups.name in profile.plugins
            else:
                applies = groups.queues(pod) and bool(profile.placement_feasible)
            if applies and groups.group_name(pod):
                return groups
        return None

    def _admit(self, profile: Profile) -> Admit:
        return partial(self._first_refusal, _quotas(profile))

    def _first_refusal(self, plugins: dict[str, QuotaPlugin], pods: Sequence[PodInfo]) -> Wait | None:
        for name, plugin in plugins.items():
            with suppress(PluginError):  # The quotas cannot be read, which the attempts report.
                if name not in self._admissions:
                    self._admissions[name] = plugin.new_admission()
                if wait := self._admissions[name](pods):
                    return wait
        return None


def _is_candidate(pod: PodInfo) -> bool:
    return not (pod.terminating or pod.gates or pod.shape.body.unsupported)


def _quotas(profile: Profile) -> dict[str, QuotaPlugin]:
    return {plugin.name: plugin for plugin in profile.pre_filter if isinstance(plugin, QuotaPlugin)}
