"""Explains Kubernetes' gangs with dry runs of their own search."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.meta import ObjectMeta
from scheduler.api.pod_groups import POD_GROUPS, GangPolicy, PodGroup, PodGroupSpec, SchedulingPolicy
from scheduler.explain.views import Blocker
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import Code, PluginError, unschedulable
from scheduler.gangs.agreement import disagreement
from scheduler.gangs.explain.changes import Candidate, Change, patch_group, with_spec
from scheduler.gangs.explain.dry_run import Trial
from scheduler.gangs.explain.outcome import QueuedGang
from scheduler.gangs.explain.queued import QueuedExplainer, too_few_members
from scheduler.gangs.preemption import GroupPreemption
from scheduler.gangs.search import UNSCHEDULABLE, GroupSearch, Result
from scheduler.queue.entry import QueuedPod
from scheduler.queue.groups import attempt_order

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.group_points import Assignment, Placement
    from scheduler.framework.status import Status
    from scheduler.gangs.explain.dry_run import DryRun


class _DrySearch(GroupSearch):
    """The search of an attempt, without records or metrics. It tries all members, to count those that fit."""

    def __init__(self, scheduler: Scheduler, gang: QueuedGang, dry: DryRun, near: Collection[str]) -> None:
        assert gang.group is not None
        entries = [QueuedPod(pod=pod, timestamp=0.0) for pod in gang.pending]
        super().__init__(scheduler, dry.profiles.of(gang.pending[0]), gang.group, entries, placements=True)
        self._dry, self._random, self._algorithm = dry, dry.random, dry.algorithm
        self._near = [scheduler.state.nodes.rows[name] for name in near if name in scheduler.state.nodes]

    def results(self) -> list[tuple[Placement, Result]]:
        """Return each placement's result: the chosen one first, then by the members that fit. Raises PluginError."""
        placements = [
            one for one in self._generate() if not self._near or one.nodes is None or one.nodes[self._near].any()
        ]
        results = [self._judged(self._in(one, record=False)) for one in placements]
        chosen = self._choose(placements, results)

        def rank(index: int) -> tuple[bool, int]:
            return index != chosen or results[index].status is not None, -len(results[index].assignments)

        return [(placements[index], results[index]) for index in sorted(range(len(results)), key=rank)]

    def search_again(self) -> tuple[Status | None, Sequence[Assignment]]:
        """Search in the state without the possible victims."""
        result = next((result for _, result in self.results()), Result(unschedulable(UNSCHEDULABLE)))
        return result.status, result.assignments

    def _judged(self, result: Result) -> Result:
        if result.status is not None and result.status.code is Code.ERROR:
            raise PluginError(result.status.message)
        fit = len(result.assignments)
        return Result(super()._infeasible(self._scheduled + fit, 0) if fit else unschedulable(), result.tried)

    def _infeasible(self, scheduled: int, remaining: int) -> None:
        del scheduled, remaining

    def _decide(self, pod: PodInfo, placement: Placement) -> tuple[Cycle, Decision | None, Failure | None]:
        return self._dry.decide(pod, placement.nodes)


class KubernetesExplainer(QueuedExplainer):
    """Explains the PodGroups of scheduling.k8s.io."""

    def group_of(self, pod: PodInfo) -> str:
        """Return the group of `spec.schedulingGroup`."""
        return f"{pod.namespace}/{pod.group}" if pod.group else ""

    def _pod_group(self, key: str) -> PodGroup | None:
        namespace, _, name = key.partition("/")
        return PodGroups(self._state).get((namespace, name))

    def _gang(self, key: str, group: PodGroup | None) -> QueuedGang:
        scheduler, groups = self._scheduler, PodGroups(self._state)
        namespace, _, name = key.partition("/")
        unplaced = (uid for uid in self._state.members.of((namespace, name)).live if self._state.pods.get(uid) is None)
        pods = filter(None, map(scheduler.unscheduled.get, unplaced))
        entries = [scheduler.queue.get(namespace, pod.name) or QueuedPod(pod=pod, timestamp=0.0) for pod in pods]
        pending = [entry.pod for entry in sorted(entries, key=attempt_order)]
        placed = groups.scheduled((namespace, name))
        if group is None:
            return QueuedGang(key=key, group=None, minimum=0, needed=0, placed=placed, pending=pending)
        is_confined = not pending or bool(scheduler.profiles[pending[0].scheduler_name].placement_generate)
        return QueuedGang(
            key=key,
            group=group,
            minimum=group.min_count,
            needed=groups.minimum(group),
            placed=placed,
            pending=pending,
            topology_key=group.topology_key if is_confined else "",
        )

    def _blockers(self, gang: QueuedGang) -> Iterator[Blocker]:
        assert gang.group is not None
        yield from too_few_members(gang, len(gang.placed) + len(gang.pending))
        if gated := sum(bool(pod.gates) for pod in gang.pending):
            yield Blocker(sentence=f"scheduling gates on {count(gated, 'member')} hold the whole group", limit="gates")
        members = [*gang.pending, *gang.placed]
        if gang.pending and (problem := disagreement(gang.group, members, self._state.release)):
            yield Blocker(sentence=problem, limit="mismatch")

    def _place(self, gang: QueuedGang, dry: DryRun, near: Collection[str]) -> tuple[list[Trial], Sequence[Blocker]]:
        search = _DrySearch(self._scheduler, gang, dry, near)
        results = search.results()
        trials = [self._trial(gang, placement, result) for placement, result in results]
        if trials and not trials[0].complete:
            search.cycles = [each.cycle for each in results[0][1].tried]
            trials = self._with_preemption(gang, search, dry) or trials
        if not trials and not near:
            return [], [Blocker(sentence=f"no node has the label {gang.topology_key}", limit="topology")]
        return trials, ()

    def _trial(self, gang: QueuedGang, placement: Placement, result: Result) -> Trial:
        trial = Trial(complete=result.status is None)
        if placement.nodes is not None:
            trial.domain, trial.size = placement.name, int(placement.nodes.sum())
            trial.example = self._state.nodes.name(int(placement.nodes.argmax()))
        for pod, tried in zip(gang.pending, result.tried, strict=True):
            if tried.failure is None:
                trial.nodes[pod.uid] = tried.node
            else:
                trial.failures[pod.uid] = tried.failure.message
        return trial

    def _with_preemption(self, gang: QueuedGang, search: _DrySearch, dry: DryRun) -> list[Trial]:
        for plugin in dry.profiles.of(gang.pending[0]).pod_group_post_filter:
            if isinstance(plugin, GroupPreemption) and (found := plugin.preview_group(search)) is not None:
                nodes, table = {cycle.pod.uid: node for cycle, node in found[0]}, self._state.nodes
                domain = table.node(table.rows[found[0][0].node]).metadata.labels.get(gang.topology_key)
                return [Trial(domain, nodes=nodes, victims=list(found[1]), complete=True)]
        return []

    def group_candidates(self, gang: QueuedGang) -> Iterator[Candidate]:
        """Propose creating the PodGroup, lowering its minCount, dropping its topology constraint, and preempting."""
        if (group := gang.group) is None:
            size, (namespace, _, name) = len(gang.pending) + len(gang.placed), gang.key.partition("/")
            spec = PodGroupSpec(scheduling_policy=_policy(size))
            if gang.pending:
                spec = replace(
                    spec, priority=gang.pending[0].priority, priority_class_name=gang.pending[0].priority_class_name
                )
            new = PodGroup(metadata=ObjectMeta(name=name, namespace=namespace), spec=spec)
            details = {"minCount": str(size)}
            text = f"creating PodGroup {name} with minCount {size}"
            if gang.pending and (class_name := gang.pending[0].priority_class_name):
                details["priorityClassName"] = class_name
                text += f" and priorityClassName {class_name}"
            yield Candidate.fixed("createPodGroup", Change(text, details, lambda _: new, creates=True))
            return

        def smaller(step: int) -> Change:
            size = group.min_count - step
            return Change(
                f"lowering minCount from {group.min_count} to {size}",
                {"minCount": str(size)},
                with_spec(scheduling_policy=_policy(size)),
                kubectl=patch_group(POD_GROUPS, group.metadata, schedulingPolicy={"gang": {"minCount": size}}),
            )

        yield Candidate("lowerMinCount", "", smaller, group.min_count - 1 if gang.pending else 0)
        if gang.topology_key:  # The field is immutable.
            text = f"recreating the PodGroup without its topology constraint on {gang.topology_key}"
            change = Change(text, {"topologyKey": gang.topology_key}, with_spec(scheduling_constraints=None))
            yield Candidate.fixed("dropTopology", change)
        if group.spec.preemption_policy == "Never" and gang.pending:
            yield Candidate.fixed("allowPreemption", _allow_preemption(gang.pending))


def _allow_preemption(pending: Sequence[PodInfo]) -> Change:
    """Return the change of the group's policy and its members'. Both are immutable, and come from a PriorityClass."""
    policy = "PreemptLowerPriority"
    text = f"recreating the PodGroup and its members with a PriorityClass that has preemptionPolicy: {policy}"
    details, edit = {"preemptionPolicy": policy}, with_spec(preemption_policy=policy)
    of_members = Suggestion(kind="preemptionPolicy", details=details, what=lambda _: text, pod=edit)
    return Change(text, details, edit, cluster=[of_members], members=frozenset(pod.uid for pod in pending))


def _policy(min_count: int) -> SchedulingPolicy:
    return SchedulingPolicy(gang=GangPolicy(min_count=min_count))
