"""Explains the gangs that wait at Permit, such as Coscheduling's, by trying their members one after another."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any, cast

from scheduler.api.decode import DecodeError
from scheduler.cycle.group.transaction import Workspace
from scheduler.cycle.group_scheduler import PermitGangs
from scheduler.explain.views import Blocker
from scheduler.framework.explain.wording import count, listed, resource_word
from scheduler.framework.status import PluginError
from scheduler.gangs.explain.changes import Candidate, Change, drop_min_resources, lower_min_member
from scheduler.gangs.explain.dry_run import Trial
from scheduler.gangs.explain.outcome import QueuedGang, in_order
from scheduler.gangs.explain.queued import QueuedExplainer, too_few_members

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group_scheduler import Quorum
    from scheduler.gangs.explain.dry_run import DryRun


class PermitExplainer(QueuedExplainer):
    """Explains the PodGroups of a `PermitGangs` plugin. A backoff after a failure is ignored, since it passes."""

    @cached_property
    def _plugin(self) -> PermitGangs:
        return cast("PermitGangs", self._scheduler.group_schedulers[self.api_group])

    def group_of(self, pod: PodInfo) -> str:
        """Return the group that a pod names, if its profile has the plugin."""
        name = self._plugin.group_name(pod)
        return f"{pod.namespace}/{name}" if name and self._plugin_of(pod) is not None else ""

    def _plugin_of(self, pod: PodInfo) -> PermitGangs | None:
        """Return the instance in the pod's profile, whose arguments may differ from those of other profiles."""
        profile = self._scheduler.profiles.get(pod.scheduler_name)
        plugins = (one for one in profile.permit if isinstance(one, PermitGangs)) if profile is not None else ()
        return next((one for one in plugins if one.api_group == self.api_group), None)

    def owns(self, key: str) -> bool:
        """Return whether the group has a member in a profile with the plugin."""
        gang = self._gang(key, None)
        return any(map(self.group_of, (*gang.placed, *gang.holding, *gang.pending)))

    def _pod_group(self, key: str) -> Any | None:
        kind = self._plugin.group_kind
        stored = self._state.objects.get(kind.key, *key.split("/", 1))
        try:
            return None if stored is None else kind.read(stored)
        except DecodeError as exc:
            raise PluginError(str(exc)) from exc

    def _quorum(self, key: str, group: Any | None) -> Quorum:
        namespace, _, name = key.partition("/")
        return self._plugin.quorum((namespace, name), group)

    def _gang(self, key: str, group: Any | None) -> QueuedGang:
        quorum, on_node = self._quorum(key, group), self._state.pods.get
        with_node = list(filter(None, map(on_node, quorum.members)))
        pending = filter(None, (self._scheduler.unscheduled.get(uid) for uid in quorum.members if on_node(uid) is None))
        return QueuedGang(
            key=key,
            group=group,
            minimum=0 if group is None else group.spec.min_member,
            needed=quorum.needed,
            placed=[pod for pod in with_node if pod.uid in quorum.placed],
            holding=[pod for pod in with_node if pod.uid not in quorum.placed],
            pending=in_order(pending),
        )

    def _blockers(self, gang: QueuedGang) -> Iterator[Blocker]:
        quorum = self._quorum(gang.key, gang.group)
        yield from too_few_members(gang, len(quorum.members))
        known = len(gang.placed) + len(gang.holding) + len(gang.pending)
        if known < gang.needed <= len(quorum.members):
            others = count(len(quorum.members) - known, "member")
            yield Blocker(sentence=f"it needs {others} that another scheduler has not placed yet", limit="scheduler")
        gated = sum(bool(pod.gates) for pod in gang.pending)
        if len(quorum.members) - gated < gang.needed <= len(quorum.members):
            yield Blocker(sentence=f"it needs members that have scheduling gates ({gated} do)", limit="gates")
        if quorum.lacks and gang.pending:
            lacks = listed([f"{amount} {resource_word(name)}" for name, amount in quorum.lacks.items()])
            yield Blocker(sentence=f"the cluster is {lacks} short of the group's minResources", limit="minResources")

    def _place(self, gang: QueuedGang, dry: DryRun, near: Collection[str]) -> tuple[list[Trial], Sequence[Blocker]]:
        del near
        trial, fatal = Trial(), ""
        missing = gang.needed - len(gang.placed) - len(gang.holding)
        profile = dry.profiles.of((gang.pending or gang.holding)[0])
        with Workspace(self._state, profile, hide_nominations=False) as workspace:
            transaction = workspace.begin()
            for pod in (pod for pod in gang.pending if not pod.gates):
                if dry.place(pod, transaction, trial):
                    missing -= 1
                elif not fatal and (self._plugin_of(pod) or self._plugin).gives_up(gang.group, missing):
                    fatal = pod.name
        trial.complete = missing <= 0 and bool(trial.nodes or gang.holding) and not fatal
        if missing <= 0 and fatal:
            sentence = f"enough members fit, but {fatal} is tried before them and finds no node, which releases theirs"
            return [trial], [Blocker(sentence=sentence, limit="order")]
        return [trial], ()

    def group_candidates(self, gang: QueuedGang) -> Iterator[Candidate]:
        """Propose creating the PodGroup, lowering its minMember, and removing its minResources."""
        kind = self._plugin.group_kind
        if gang.group is None:
            size, (namespace, _, name) = len(self._quorum(gang.key, None).members), gang.key.partition("/")
            new = kind.read(
                kind.stored({"metadata": {"name": name, "namespace": namespace}, "spec": {"minMember": size}})
            )
            text = f"creating PodGroup {name} with minMember {size}"
            yield Candidate.fixed("createPodGroup", Change(text, {"minMember": str(size)}, lambda _: new, creates=True))
        elif gang.pending or gang.holding:
            yield lower_min_member(kind, gang.group)
            if gang.group.spec.min_resources is not None:
                yield drop_min_resources(kind, gang.group)
