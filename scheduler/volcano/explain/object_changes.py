"""Proposes changes to a group's PodGroup, queues and quotas."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.meta import ObjectMeta
from scheduler.api.quantity import milli_value, value
from scheduler.api.resource_names import CPU
from scheduler.api.volcano import OPEN, PodGroup, PodGroupSpec
from scheduler.framework.explain.kubectl import Command, patch
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import listed, quantity
from scheduler.gangs.explain.changes import (
    Candidate,
    Change,
    drop_min_resources,
    lower_min_member,
    patch_group,
    with_spec,
)
from scheduler.volcano.explain.queues import amounts, lineage
from scheduler.volcano.kinds import POD_GROUPS, RESOURCE_QUOTAS
from scheduler.volcano.model.job import NO_GROUP
from scheduler.volcano.model.resource import EMPTY, Resource

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.volcano import Queue
    from scheduler.cache.state import ClusterState
    from scheduler.explain.views import QueueView
    from scheduler.volcano.explain.outcome import Outcome

_MAX_WEIGHT: Final = 65535
_WEIGHT_FACTOR: Final = 32
"""The largest weight increase tried, as a multiple of all queues' weights."""
_OTHER_QUEUES: Final = 2


def queue_candidates(outcome: Outcome, usage: Mapping[str, QueueView]) -> Iterator[Candidate]:
    """Propose creating or opening the group's queue, and raising its limits and those of its ancestors."""
    name, queues = outcome.queue, outcome.session.queues
    limits = {blocker.limit for blocker in outcome.blockers()}
    if "QueueNotFound" in limits:
        yield Candidate.fixed("createQueue", Change(f"creating queue {name}", {"queue": name}, queues={name: _opened}))
    if name not in queues:
        return
    for one in lineage(outcome.session, name):
        queue = queues[one].queue
        if queue.status.state != OPEN:
            yield Candidate.fixed("openQueue", Change(f"opening queue {one}", {"queue": one}, queues={one: _opened}))
        if one in usage:
            yield from _raise_limit(outcome, usage[one], "capability", queue.spec.capability)
            yield from _raise_limit(outcome, usage[one], "deserved", queue.spec.deserved)
    weight = queues[name].queue.spec.weight

    def heavier(step: int) -> Change:
        text = f"raising the weight of queue {name} from {weight} to {weight + step}"
        return Change(
            text,
            {"queue": name, "weight": str(weight + step)},
            queues={name: with_spec(weight=weight + step)},
            kubectl=_patch_queue(name, weight=weight + step),
        )

    if "deserved" in limits:
        total = sum(queue.queue.spec.weight for queue in queues.values())
        yield Candidate("raiseWeight", name, heavier, min(_MAX_WEIGHT - weight, _WEIGHT_FACTOR * total))


def group_candidates(outcome: Outcome, state: ClusterState) -> Iterator[Candidate]:
    """Propose creating the PodGroup or editing its spec."""
    job = outcome.job
    if outcome.group is NO_GROUP:
        size = len(job.tasks)
        new = PodGroup(metadata=ObjectMeta(name=job.name, namespace=job.namespace), spec=PodGroupSpec(min_member=size))
        text = f"creating PodGroup {job.name} with minMember {size} in queue {new.spec.queue}"
        yield Candidate.fixed("createPodGroup", Change(text, {"minMember": str(size)}, group=lambda _: new))
        return

    if outcome.pending:
        yield lower_min_member(POD_GROUPS, outcome.group)
        if any(hold.stage == "enqueue" for hold in outcome.holds):
            yield drop_min_resources(POD_GROUPS, outcome.group)
    yield from _raise_priority(outcome, state)
    if any(one.queue or one.limit == "QueueNotFound" for one in outcome.blockers()):
        session = outcome.session
        parents = {parent for name in session.queues for parent in lineage(session, name)[1:]}
        others = sorted(session.queues.keys() - parents - {outcome.queue}, key=lambda n: (session.queues[n].share, n))
        for name in others[:_OTHER_QUEUES]:
            yield Candidate.fixed(
                "useQueue", Change(f"submitting it to queue {name}", {"queue": name}, with_spec(queue=name))
            )


def quota_candidates(outcome: Outcome, state: ClusterState) -> Iterator[Candidate]:
    """Propose raising each ResourceQuota that lacks room for the group's minResources."""
    if not any(hold.limit == "quota" for hold in outcome.holds):
        return
    wanted = outcome.group.spec.min_resources or {}
    for quota in map(RESOURCE_QUOTAS.read, state.objects.in_namespace(RESOURCE_QUOTAS.key, outcome.job.namespace)):
        status, raised = quota.status, {}
        for key in sorted(wanted.keys() & status.hard.keys()):
            resource = key.removeprefix("requests.").removeprefix("limits.")
            parse = milli_value if resource == CPU else value
            needed = parse(wanted[key]) + parse(status.used.get(key, "0"))
            if needed > parse(status.hard[key]):
                raised[key] = quantity(resource, needed, up=True)
        if raised:
            name, larger = quota.metadata.name, replace(quota, status=replace(status, hard={**status.hard, **raised}))
            edit = Suggestion(kind="raiseQuota", what=listed, objects=((RESOURCE_QUOTAS.key, larger),))
            text = f"raising ResourceQuota {name} to {_assignments(raised)}"
            commands = [patch("resourcequota", name, {"spec": {"hard": raised}}, namespace=outcome.job.namespace)]
            yield Candidate.fixed(edit.kind, Change(text, {"quota": name, **raised}, cluster=[edit], kubectl=commands))


def _raise_limit(outcome: Outcome, queue: QueueView, field: str, written: Mapping[str, str]) -> Iterator[Candidate]:
    """Raise a queue's resource list in steps of one average member, up to what all its groups ask for."""
    job, old = outcome.job, amounts(Resource.parse(written))
    request = amounts(job.pending_request.at_least(job.min_resources or EMPTY))
    need = {name: amount for name, amount in request.items() if name in written}
    members = max(len(outcome.pending), 1)

    def raised(steps: int) -> dict[str, str]:
        new = {name: queue.allocated.get(name, 0) + math.ceil(need[name] * steps / members) for name in need}
        return {name: quantity(name, amount, up=True) for name, amount in new.items() if amount > old.get(name, 0)}

    def change(steps: int) -> Change:
        new = raised(steps)
        text = f"raising spec.{field} of queue {queue.name} to {_assignments(new)}"
        return Change(
            text,
            {"queue": queue.name, **new},
            queues={queue.name: with_spec(**{field: {**written, **new}})},
            kubectl=_patch_queue(queue.name, **{field: new}),
        )

    largest = max((math.ceil(members * (1 + queue.pending.get(name, 0) / need[name])) for name in need), default=0)
    if raised(largest):
        yield Candidate(f"raise{field.title()}", queue.name, change, largest)


def _raise_priority(outcome: Outcome, state: ClusterState) -> Iterator[Candidate]:
    classes = sorted((one.value, one.metadata.name) for one in state.objects.all("PriorityClass"))
    current = next((priority for priority, name in classes if name == outcome.group.spec.priority_class_name), 0)
    higher = [name for priority, name in classes if priority > current and not name.startswith("system-")]

    def change(step: int) -> Change:
        name = higher[step - 1]
        text = f"setting the group's priorityClassName to {name}"
        return Change(
            text,
            {"priorityClassName": name},
            group=with_spec(priority_class_name=name),
            kubectl=patch_group(POD_GROUPS, outcome.group.metadata, priorityClassName=name),
        )

    yield Candidate("raisePriority", "", change, len(higher))


def _patch_queue(name: str, **spec: object) -> list[Command]:
    return [patch("queues.scheduling.volcano.sh", name, {"spec": spec})]


def _opened(queue: Queue) -> Queue:
    return replace(queue, status=replace(queue.status, state=OPEN))


def _assignments(quantities: Mapping[str, str]) -> str:
    return ", ".join(f"{name}={text}" for name, text in quantities.items())
