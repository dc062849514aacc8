"""Combines the answers of a conf's plugins. Source: volcano pkg/scheduler/framework/session_plugins.go."""

from __future__ import annotations

from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Generic, TypeVar

from msgspec.structs import replace

from scheduler.config.volcano.types import Switch
from scheduler.volcano.model.result import Hold
from scheduler.volcano.session import plugin as hooks
from scheduler.volcano.session.plugin import Plugin, Vote

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Rejection
    from scheduler.volcano.nodes.ranking import Scores

P = TypeVar("P", bound=Plugin)
T = TypeVar("T")


class PluginCallError(Exception):
    """A plugin raised an exception."""

    def __init__(self, plugin: str, cause: Exception) -> None:
        super().__init__(f'plugin "{plugin}" failed: {type(cause).__name__}: {cause}')
        self.plugin = plugin


def call(plugin: P, question: Callable[[P], T]) -> T:
    """Ask one plugin. Raises PluginCallError."""
    try:
        return question(plugin)
    except Exception as exc:
        raise PluginCallError(plugin.option.name, exc) from exc


class Hook(Generic[P]):
    """The plugins that answer one question and have its switch on, by tier. Empty tiers are left out."""

    def __init__(
        self, conf: VolcanoConf, plugins: Mapping[str, Plugin], base: type[P], switch: Switch | None = None
    ) -> None:
        enabled = ([plugins.get(o.name) for o in tier if switch is None or o.enabled(switch)] for tier in conf.tiers)
        tiers = ([plugin for plugin in tier if isinstance(plugin, base)] for tier in enabled)
        self.tiers = [tier for tier in tiers if tier]
        self.plugins = list(chain.from_iterable(self.tiers))

    def first_hold(self, stage: str, question: Callable[[P], Hold | None]) -> Hold | None:
        """Return the first objection in any tier."""
        for plugin in self.plugins:
            if (hold := call(plugin, question)) is not None:
                return replace(hold, plugin=plugin.option.name, stage=stage)
        return None

    def vote(self, stage: str, question: Callable[[P], Vote | Hold]) -> Hold | None:
        """Return the first rejection, asking no further than the first tier with a permit."""
        for tier in self.tiers:
            permitted = False
            for plugin in tier:
                vote = call(plugin, question)
                if vote is Vote.REJECT:
                    vote = Hold(f"rejected by {plugin.option.name}")
                if isinstance(vote, Hold):
                    return replace(vote, plugin=plugin.option.name, stage=stage)
                permitted |= vote is Vote.PERMIT
            if permitted:
                break
        return None

    def victims(self, question: Callable[[P], Sequence[Task] | None]) -> Sequence[Task]:
        """Return the intersection of the first tier that names victims.

        As in Volcano, the plugin after an empty intersection starts a new one.
        """
        for tier in self.tiers:
            victims: Sequence[Task] = ()
            for plugin in tier:
                named = call(plugin, question)
                if named is None:
                    continue
                kept = set(named) if victims else ()
                victims = [task for task in victims if task in kept] if victims else named
                if not named:
                    break
            if victims:
                return victims
        return ()


class Tiers:
    """The combined decisions. Every method may raise PluginCallError."""

    def __init__(self, conf: VolcanoConf, plugins: Mapping[str, Plugin]) -> None:
        self._valid = Hook(conf, plugins, hooks.JobValid)
        # A fault of the queue is named before a lack of pods, which may be its consequence.
        self._valid.plugins.sort(key=lambda plugin: not isinstance(plugin, hooks.QueueOrder))
        self._ready = Hook(conf, plugins, hooks.JobReady, Switch.JOB_READY)
        self._pipelined = Hook(conf, plugins, hooks.JobPipelined, Switch.JOB_PIPELINED)
        self._starving = Hook(conf, plugins, hooks.JobStarving, Switch.JOB_STARVING)
        self._enqueueable = Hook(conf, plugins, hooks.JobEnqueueable, Switch.JOB_ENQUEUED)
        self._overused = Hook(conf, plugins, hooks.Overused, Switch.OVERUSED)
        self._allocatable = Hook(conf, plugins, hooks.Allocatable, Switch.ALLOCATABLE)
        self._preemptive = Hook(conf, plugins, hooks.Preemptive, Switch.PREEMPTIVE)
        self._preemptable = Hook(conf, plugins, hooks.Preemptable, Switch.PREEMPTABLE)
        self._reclaimable = Hook(conf, plugins, hooks.Reclaimable, Switch.RECLAIMABLE)
        self._predicates = Hook(conf, plugins, hooks.Predicate, Switch.PREDICATE)
        self._node_order = Hook(conf, plugins, hooks.NodeOrder, Switch.NODE_ORDER)
        self._local = Hook(conf, plugins, hooks.NodeLocal)
        self._local_scores = Hook(conf, plugins, hooks.NodeLocal, Switch.NODE_ORDER)
        self._all_local = all(isinstance(plugin, hooks.NodeLocal) for plugin in self._predicates.plugins)
        self._global_scores = [each for each in self._node_order.plugins if not isinstance(each, hooks.NodeLocal)]
        self._sub_group_order = Hook(conf, plugins, hooks.SubGroupOrder, Switch.SUB_JOB_ORDER)
        self._sub_group_ready = Hook(conf, plugins, hooks.SubGroupReady, Switch.SUB_JOB_READY)
        self._sub_group_pipelined = Hook(conf, plugins, hooks.SubGroupReady, Switch.SUB_JOB_PIPELINED)
        self._gang_evictable = Hook(conf, plugins, hooks.GangEvictable)
        self.lenders = Hook(conf, plugins, hooks.Lender).plugins
        self.network = next((each.network for each in plugins.values() if isinstance(each, hooks.Topology)), None)
        self.accounting = [plugin for plugin in plugins.values() if isinstance(plugin, hooks.Accounting)]

    def check_valid(self, job: Job) -> Hold | None:
        """Return why a job is invalid, or None."""
        return self._valid.first_hold("valid", lambda plugin: plugin.check_valid(job))

    def job_ready(self, job: Job) -> bool:
        """Return whether all plugins let the job's allocated tasks be bound."""
        return all(call(each, lambda plugin: plugin.job_ready(job)) for each in self._ready.plugins)

    def job_pipelined(self, job: Job) -> bool:
        """Return whether the job keeps its placements and evictions."""
        return self._pipelined.vote("", lambda plugin: plugin.job_pipelined(job)) is None

    def sub_group_ready(self, job: Job, sub_group: SubGroup | None) -> bool:
        """Return whether a sub-group has enough allocated tasks. For None, or without policies, ask about the job."""
        if sub_group is None or job.sub_groups is None or not job.sub_groups.policies:
            return self.job_ready(job)
        return all(call(each, lambda p: p.sub_group_ready(sub_group)) for each in self._sub_group_ready.plugins)

    def sub_group_pipelined(self, job: Job, sub_group: SubGroup | None) -> bool:
        """Like `sub_group_ready`, for whether the placements are kept."""
        if sub_group is None or job.sub_groups is None or not job.sub_groups.policies:
            return self.job_pipelined(job)
        return all(call(each, lambda p: p.sub_group_pipelined(sub_group)) for each in self._sub_group_pipelined.plugins)

    def sub_group_key(self, sub_group: SubGroup) -> list[float]:
        """Return the plugins' sort keys for a sub-group."""
        return [call(each, lambda plugin: plugin.sub_group_key(sub_group)) for each in self._sub_group_order.plugins]

    def job_starving(self, job: Job) -> bool:
        """Return whether all plugins of the first tier that answers find the job starving."""
        tiers = self._starving.tiers
        return bool(tiers) and all(call(each, lambda plugin: plugin.job_starving(job)) for each in tiers[0])

    def check_enqueueable(self, job: Job) -> Hold | None:
        """Return why a job is not admitted, or None."""
        return self._enqueueable.vote("enqueue", lambda plugin: plugin.job_enqueueable(job))

    def job_enqueued(self, job: Job) -> None:
        """Notify the plugins of an admission."""
        for each in self._enqueueable.plugins:
            call(each, lambda plugin: plugin.job_enqueued(job))

    def check_overused(self, queue: QueueInfo) -> Hold | None:
        """Return why a queue is overused, or None."""
        return self._overused.first_hold("overused", lambda plugin: plugin.check_overused(queue))

    def check_allocatable(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Return why a queue cannot take a task, or None."""
        return self._allocatable.first_hold("allocate", lambda plugin: plugin.check_allocatable(queue, task))

    def check_preemptive(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Return why a queue may not reclaim for a task, or None."""
        return self._preemptive.first_hold("reclaim", lambda plugin: plugin.check_preemptive(queue, task))

    def preemptable(self, task: Task, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the candidates that a task may preempt."""
        return self._preemptable.victims(lambda plugin: plugin.preemptable(task, candidates))

    def reclaimable(self, task: Task, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the candidates that a task may reclaim from."""
        return self._reclaimable.victims(lambda plugin: plugin.reclaimable(task, candidates))

    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> Sequence[Task]:
        """Return the candidates that gangpreempt or gangreclaim may evict for a job."""
        return self._gang_evictable.victims(lambda plugin: plugin.gang_evictable(job, candidates, reclaim=reclaim))

    def borrowed(self, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the candidates that every queue policy finds to be above their queue's deserved share."""
        for lender in self.lenders:
            candidates = call(lender, partial(type(lender).borrowed, candidates=candidates))
        return candidates

    def predicates(self, task: Task, cycle: Cycle) -> list[list[Rejection]]:
        """Return each plugin's rejections."""
        return [call(each, lambda plugin: plugin.predicate(task, cycle)) for each in self._predicates.plugins]

    def node_scores(self, task: Task, cycle: Cycle, *, detailed: bool = False) -> dict[str, Scores]:
        """Return each plugin's scores for `cycle.feasible`. A plugin that is listed twice counts twice.

        If `detailed`, a score that has parts is listed as "plugin/part".
        """
        return _node_scores(self._node_order.plugins, task, cycle, detailed=detailed)

    def global_scores(self, task: Task, cycle: Cycle) -> dict[str, Scores | None]:
        """Like `node_scores`, for the plugins that are not node-local. One that abstains has None."""
        if not self._global_scores:
            return {}
        scores = _node_scores(self._global_scores, task, cycle, detailed=False)
        return {each.option.name: scores.get(each.option.name) for each in self._global_scores}

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return whether the predicates, and all scores but `global_scores`, are node-local for the pod."""
        return self._all_local and all(call(each, lambda p: p.is_node_local(cycle)) for each in self._local.plugins)

    def usage_scores(self, cycle: Cycle, row: int) -> dict[str, float]:
        """Return the part of each plugin's score for one node that depends on its usage."""
        scores: dict[str, float] = {}
        for each in self._local_scores.plugins:
            scores[each.option.name] = scores.get(each.option.name, 0) + call(each, lambda p: p.usage_score(cycle, row))
        return scores


def _node_scores(plugins: Sequence[hooks.NodeOrder], task: Task, cycle: Cycle, *, detailed: bool) -> dict[str, Scores]:
    scores: dict[str, Scores] = {}
    for each in plugins:
        details = call(each, lambda plugin: plugin.score_details(task, cycle)) if detailed else {}
        parts = {f"{each.option.name}/{key}": part for key, part in details.items()}
        if not parts and (whole := call(each, lambda plugin: plugin.node_order(task, cycle))) is not None:
            parts[each.option.name] = whole
        for name, part in parts.items():
            scores[name] = scores[name] + part if name in scores else part
    return scores
