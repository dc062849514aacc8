"""Places the other waiting pods that may take the room which a change makes for a gang."""

from __future__ import annotations

import abc
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.cache.shapes import PinnedShape
from scheduler.cycle.group.transaction import Workspace
from scheduler.explain.groups import GangExplainer, gang_explainers
from scheduler.framework.explain.removal import is_of_node
from scheduler.framework.pod_groups import PodGroups
from scheduler.gangs.agreement import never_preempts
from scheduler.gangs.explain.dry_run import DryProfiles, DryRun, Trial
from scheduler.gangs.explain.misfit import occupy
from scheduler.queue.plugin_errors import PluginErrors, guarded_sort_key

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group.transaction import Transaction
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.queue.entry import QueuedPod

_MAX_REJECTIONS: Final = 2000
"""A dry run stops placing competitors after this many decisions that found no node."""
CUT_SHORT: Final = "not all other waiting pods were tried: they may take the room that a change makes"


class CompetingGangs(GangExplainer):
    """The explainer of gangs that wait in the queue, and therefore compete with others as a whole."""

    @abc.abstractmethod
    def attempt(self, key: str, dry: DryRun) -> tuple[Sequence[PodInfo], Trial | None]:
        """Return a gang's pending members, and their placement if it would be bound now. The state is unchanged."""


class Competitors:
    """The pods that are scheduled before a gang, or may be.

    With `replay`, no pod has been tried yet, so they are the pods ahead of the gang in the queue. Otherwise the order
    after a change is unknown. They are then all waiting pods that the gang cannot preempt, of any scheduler.
    """

    def __init__(self, scheduler: Scheduler, *, replay: bool) -> None:
        self._scheduler = scheduler
        self._replay = replay
        self.profiles = DryProfiles(scheduler)
        self.cut_short = False

    @contextmanager
    def placed(self, seed: int, members: Sequence[PodInfo] = (), *, changed: bool) -> Iterator[int]:
        """Temporarily place the competitors of these pending members, or all waiting pods. Yield how many fit.

        Unless the cluster is `changed` or the queue replayed, their attempts have shown that they do not fit.
        """
        pods = self._ahead_of(members) if changed or self._replay else ()
        state, dry = self._scheduler.state, DryRun(self._scheduler, self.profiles, seed)
        explainers = [one for one in gang_explainers(self._scheduler) if isinstance(one, CompetingGangs)]
        tried: set[tuple[str, str]] = set()
        singles, in_gangs, profile = Trial(), 0, None
        with ExitStack() as stack:
            for pod in pods:
                if dry.rejections >= _MAX_REJECTIONS:
                    self.cut_short = True
                    break
                if self.profiles.of(pod) is not profile:
                    profile = self.profiles.of(pod)
                    transaction = stack.enter_context(Workspace(state, profile, hide_nominations=False)).begin()
                gangs = next((one for one in explainers if one.group_of(pod)), None)
                if gangs is None:
                    dry.place(pod, transaction, singles)
                elif (gang := (gangs.api_group, gangs.group_of(pod))) not in tried:
                    tried.add(gang)
                    in_gangs += self._bind(transaction, *gangs.attempt(gang[1], dry))
            yield len(singles.nodes) + in_gangs

    def daemons(self) -> list[PodInfo]:
        """Return the pending DaemonSet pods, each with the name of the node that it is for."""
        state, pods = self._scheduler.state, filter(is_of_node, self._scheduler.unscheduled)
        pinned = ((pod, pod.shape.shared) for pod in pods if state.pods.get(pod.uid) is None)
        return [pod.on(shape.node_name) for pod, shape in pinned if isinstance(shape, PinnedShape)]

    def _bind(self, transaction: Transaction, pods: Sequence[PodInfo], trial: Trial | None) -> int:
        state = self._scheduler.state
        if trial is None or any(state.is_assumed(victim.uid) for victim in trial.victims):
            return 0
        for victim in trial.victims:
            transaction.evict(victim, "preempted")
        placed = [pod for pod in pods if pod.uid in trial.nodes]
        return sum(occupy(transaction, state, self.profiles.of(pod), pod, trial.nodes[pod.uid]) for pod in placed)

    def _ahead_of(self, members: Sequence[PodInfo]) -> list[PodInfo]:
        """Return the competitors in the order of the queue. A nominated pod already has its room."""
        scheduler, own = self._scheduler, {pod.uid: pod for pod in members}
        sort_key = guarded_sort_key(next(iter(scheduler.profiles.values())).queue_sort[0], PluginErrors())
        entries: list[QueuedPod] = [entry for entries in scheduler.queue.pending().values() for entry in entries]
        ranks: list[Any] = [sort_key(replace(one, pod=own[one.pod.uid])) for one in entries if one.pod.uid in own]
        nominated = scheduler.state.nominations.node_of
        others = [one for one in entries if not (one.gated or one.pod.uid in own or nominated(one.pod.uid))]
        if self._replay and ranks:
            first = min(ranks)
            others = [one for one in others if sort_key(one) < first]
        pods = [*self._foreign(), *(entry.pod for entry in sorted(others, key=sort_key))]
        if self._replay or not members or not all(map(self._preempts, members)):
            return pods
        priority = min(pod.priority for pod in members)
        return [pod for pod in pods if pod.priority >= priority]

    def _preempts(self, pod: PodInfo) -> bool:
        group = PodGroups(self._scheduler.state).last_known(pod.group_key) if pod.group else None
        never = pod.preemption_policy == "Never" or (group is not None and never_preempts(group, ()))
        return not never and bool(self.profiles.of(pod).post_filter)

    def _foreign(self) -> Iterator[PodInfo]:
        """Yield stand-ins for the unschedulable pods of other schedulers, if this one follows them."""
        yielding = self._scheduler.binding_cycle.check.yielding
        for rivals in yielding.rivals.unschedulable() if yielding is not None else ():
            yield from (replace(rivals.pod, uid=f"{rivals.pod.uid}/{index}") for index in range(rivals.count))
