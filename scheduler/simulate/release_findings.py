"""Findings about what differs between Kubernetes releases."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.resource_names import LIMIT_ONLY
from scheduler.cycle.deferred_resizes import NOTE
from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.api.objects import Pod
    from scheduler.cycle.deferred_resizes import DeferredResizes
    from scheduler.version import Release


def release_findings(release: Release, pods: Iterable[Pod], resizes: DeferredResizes) -> Iterator[Finding]:
    """Yield the resizes for which kube-scheduler might preempt, and the limits that the release does not accept."""
    for pod in resizes.pods.values():
        yield Finding(FindingKind.NOT_SIMULATED, f"Pod {pod.key}", NOTE, pods=1)
    if release < (1, 38):
        names = [f"{pod.metadata.namespace}/{pod.metadata.name}" for pod in pods if _has_newer_limit(pod)]
        if names:
            message = f"an API server before 1.38 rejects limits on pids and swap, as in {abbreviated(names)}"
            yield Finding(FindingKind.NOT_SIMULATED, "", message, pods=len(names))


def _has_newer_limit(pod: Pod) -> bool:
    spec = pod.spec
    if spec.resources is not None and not LIMIT_ONLY.isdisjoint(spec.resources.limits):
        return True
    return not all(LIMIT_ONLY.isdisjoint(each.resources.limits) for each in (*spec.containers, *spec.init_containers))
