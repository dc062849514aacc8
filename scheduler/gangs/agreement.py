"""Checks that the members of a PodGroup agree (validatePodGroup in schedule_one_podgroup.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.pods import PodInfo

_IN_GROUP: Final = "all pods in a single pod group should have the same"
_IN_HIERARCHY: Final = "all pods in a pod group hierarchy should have the same"


def disagreement(group: PodGroup, pods: Sequence[PodInfo], release: Release = BASE_RELEASE) -> str:
    """Return how the members differ from each other or from their group in a way that fails an attempt, or ""."""
    if group.unsupported:
        return group.unsupported
    check = _check_hierarchy if release >= (1, 38) else _check_group
    return next(filter(None, (check(group, pods[0], pod) for pod in pods)), "")


def never_preempts(group: PodGroup, pods: Iterable[PodInfo]) -> bool:
    """Return whether the policy of the group or of any member forbids preemption."""
    return group.spec.preemption_policy == "Never" or any(pod.preemption_policy == "Never" for pod in pods)


def _check_group(group: PodGroup, first: PodInfo, pod: PodInfo) -> str:
    if pod.scheduler_name != first.scheduler_name:
        return f'{_IN_GROUP} .spec.schedulerName set, got: "{pod.scheduler_name}" and "{first.scheduler_name}"'
    if pod.priority != group.priority:
        return f"{_IN_GROUP} priority as the pod group's priority, got {pod.priority} and {group.priority}"
    if _policy(pod) != _policy(first):
        return f"{_IN_GROUP} preemption policy, got {_policy(pod)} and {_policy(first)}"
    return ""


def _check_hierarchy(group: PodGroup, first: PodInfo, pod: PodInfo) -> str:
    """Check as 1.38 does, which also compares a member's policy with its group's."""
    if pod.scheduler_name != first.scheduler_name:
        found = f'"{pod.scheduler_name}" ("{pod.name}") and "{first.scheduler_name}" ("{first.name}")'
        return f"{_IN_HIERARCHY} .spec.schedulerName set, got: {found}"
    if pod.priority != group.priority:
        key = "/".join(("podgroup", *group.key))
        found = f'{pod.priority} ("{pod.name}") and {group.priority} ("{key}")'
        return f"{_IN_HIERARCHY} priority as the root pod group's priority, got {found}"
    if _policy(pod) != (expected := group.spec.preemption_policy or _policy(first)):
        return f'{_IN_HIERARCHY} preemption policy, got {_policy(pod)} ("{pod.name}") and {expected}'
    return ""


def _policy(pod: PodInfo) -> str:
    return pod.preemption_policy or "PreemptLowerPriority"
