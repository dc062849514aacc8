"""Works out what the pods of the ordinary profiles wait for, and keeps their conditions true between attempts."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.concurrency.suspension import with_checkpoints
from scheduler.cycle.group_scheduler import PermitGangs
from scheduler.framework.node_requests import ADMITTED, Admit, Applicant, QuotaPlugin, Turns, Verdict
from scheduler.framework.pod_reasons import Wait
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group_scheduler import GroupScheduler
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

_PERIOD: Final = 1.0
_REST: Final = 20.0
"""A look at all waiting pods is followed by a pause of this many times its CPU time."""
FEW: Final = 256
"""Up to this many pending pods, a rejection causes a survey. More would make the attempt slow."""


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
        self._late_gangs: dict[str, Verdict] = {}
        self._unreviewed: dict[str, None] = {}
        self._rests_until, self._review_seconds = -math.inf, 0.0
        self._failed_plugins: set[str] = set()

    async def run(self) -> None:
        """Review the waiting pods once a second, or less often if they are many, until cancelled."""
        while True:
            await asyncio.sleep(max(_PERIOD, _REST * self._review_seconds))
            if self._verdicts or len(self._scheduler.unscheduled):
                await self._scheduler.lock.run_exclusive(self.review)

    def wait_of(self, pod: PodInfo) -> Wait:
        """Return what a pod waits for whose attempt was just rejected, and which has no nomination."""
        profile = self._scheduler.profiles[pod.scheduler_name]
        groups = self._groups_of(pod, profile)
        if _is_candidate(pod) and (groups is not None or _quotas(profile)):
            if len(self._scheduler.unscheduled) <= FEW and self._clock() >= self._rests_until:
                self._survey()
            if pod.uid not in self._verdicts:
                self._verdicts[pod.uid] = self._estimate(pod, groups, self._admit(profile))
        return self._reported(pod)

    def review(self) -> None:
        """Correct outdated reasons, and clear nominations that cannot be used. Call it between attempts."""
        scheduler, state, start = self._scheduler, self._scheduler.state, time.thread_time()
        self._survey()
        gone = (node for node in state.nominations.nodes() if node not in state.nodes)
        stranded = [pod.uid for node in gone for pod in state.nominations.on_node(node)]
        due, self._unreviewed = dict.fromkeys((*self._unreviewed, *self._verdicts, *stranded)), {}
        for uid in with_checkpoints(due):
            pod = scheduler.unscheduled.get(uid)
            if pod is None or state.is_assumed(uid):
                continue
            if node := state.nominations.node_of(uid):
                if node in state.nodes and self._verdicts.get(uid, ADMITTED).whole is not Wait.GROUP:
                    continue
                state.nominations.remove(uid)
                scheduler.failures.clear_nomination(pod)
            scheduler.failures.restate(pod, self._reported(pod))
        self._review_seconds = time.thread_time() - start

    def _reported(self, pod: PodInfo) -> Wait:
        if self._upstream:
            return Wait.ROOM
        if pod.shape.body.unsupported:
            return Wait.UNSUPPORTED
        return self._verdicts.get(pod.uid, ADMITTED).of(pod.uid) or Wait.ROOM

    def _estimate(self, pod: PodInfo, groups: GroupScheduler | None, admit: Admit) -> Verdict:
        """Judge a pod that came after the last survey. It goes last, and its gang is taken to consist of replicas."""
        if groups is None:
            return Verdict(admit((pod,)))
        with suppress(PluginError):
            if groups.is_incomplete(pod):
                return Verdict(Wait.GROUP)
            if (missing := groups.missing_members(pod)) > 1:
                if (key := _gang_key(groups, pod)) not in self._late_gangs:
                    self._late_gangs[key] = Verdict(admit([pod] * missing))
                return self._late_gangs[key]
        return Verdict(admit((pod,)))

    def _survey(self) -> None:
        """Judge all waiting pods that have a quota or a gang."""
        start = time.thread_time()
        self._unreviewed |= dict.fromkeys(self._verdicts)  # They may have no quota any more.
        self._admissions, self._late_gangs = {}, {}
        applicants = list(self._applicants())
        verdicts = self._turns.judge(applicants, self._clock())
        self._verdicts = {pod.uid: verdicts[one.key] for one in applicants for pod in (*one.gang, *one.extras)}
        self._rests_until = self._clock() + _REST * (time.thread_time() - start)

    def _applicants(self) -> Iterator[Applicant]:
        scheduler = self._scheduler
        admits = {name: self._admit(profile) for name, profile in scheduler.profiles.items() if _quotas(profile)}
        gangs: dict[str, tuple[GroupScheduler, list[PodInfo]]] = {}
        has_gangs = any(groups.own_profile() is None for groups in scheduler.group_schedulers.values())
        for pod in with_checkpoints(list(scheduler.unscheduled) if admits or has_gangs else ()):
            if not _is_candidate(pod):
                continue
            if (groups := self._groups_of(pod, scheduler.profiles[pod.scheduler_name])) is not None:
                gangs.setdefault(_gang_key(groups, pod), (groups, []))[1].append(pod)
            elif pod.scheduler_name in admits and not scheduler.state.is_assumed(pod.uid):
                nominated = bool(scheduler.state.nominations.node_of(pod.uid))
                yield Applicant(pod.key, (pod,), (), pod.priority, admits[pod.scheduler_name], nominated)
        for key, (groups, members) in with_checkpoints(gangs.items()):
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
            try:
                if name not in self._admissions:
                    self._admissions[name] = plugin.new_admission()
                if (wait := self._admissions[name](pods)) is not None:
                    return Wait(wait)
            except PluginError:  # The quotas cannot be read, which the attempts report.
                continue
            except Exception:
                if name not in self._failed_plugins:
                    self._failed_plugins.add(name)
                    log.exception("Plugin %s failed to check its quota, so pods above it can ask for nodes", name)
        return None


def _gang_key(groups: GroupScheduler, pod: PodInfo) -> str:
    return f"{groups.api_group}/{pod.namespace}/{groups.group_name(pod)}"


def _is_candidate(pod: PodInfo) -> bool:
    return not (pod.terminating or pod.gates or pod.shape.body.unsupported)


def _quotas(profile: Profile) -> dict[str, QuotaPlugin]:
    return {plugin.name: plugin for plugin in profile.pre_filter if isinstance(plugin, QuotaPlugin)}
