"""Finds the application that a pod belongs to, and builds the suggestion to remove pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from scheduler.api.owners import controller_of
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count, listed

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo

REMOVE: Final = 50
COST_PER_POD: Final = 5
REMOVALS: Final = frozenset(("removePods", "releaseClaims"))
"""The kinds of suggestion that have the user delete the pods in `gone`."""


class Application(NamedTuple):
    """The workload whose revisions a pod belongs to."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"


def application_of(pod: PodInfo) -> Application | None:
    """Return the pod's controller, or the Deployment that its ReplicaSet is named after. None if it has none."""
    owner = controller_of(pod.shape.pod.metadata)
    if owner is None:
        return None
    revision = pod.shape.labels.get("pod-template-hash")
    if owner.kind == "ReplicaSet" and revision and owner.name.endswith(f"-{revision}"):
        return Application("Deployment", pod.namespace, owner.name.removesuffix(f"-{revision}"))
    return Application(owner.kind, pod.namespace, owner.name)


def is_of_node(pod: PodInfo) -> bool:
    """Whether the pod comes with its node: of a daemon set, or a static one."""
    owner = controller_of(pod.shape.pod.metadata)
    return owner is not None and owner.kind in ("DaemonSet", "Node")


def is_sibling(pod: PodInfo, other: PodInfo) -> bool:
    """Return whether two pods belong to the same application: in any revisions, or as a pod and its controller."""
    if pod.namespace != other.namespace:
        return False
    own, others = application_of(pod), application_of(other)
    controls = own == ("Pod", other.namespace, other.name) or others == ("Pod", pod.namespace, pod.name)
    return controls or (own is not None and own == others)


def can_remove(other: PodInfo, pending: PodInfo) -> bool:
    """Return whether removing a pod may be advised: it neither returns with its node nor is a sibling."""
    return not (other.terminating or is_of_node(other) or is_sibling(pending, other))


def without_replacements(change: Suggestion, pending: PodInfo) -> Suggestion:
    """Extend a removal with scaling down the workloads whose replacements would be scheduled before the pending pod."""
    if change.kind not in REMOVALS:
        return change
    ahead = (application_of(pod) for pod in change.gone if pod.priority > pending.priority)
    owners = sorted({str(owner) for owner in ahead if owner is not None})
    if not owners:
        return change
    words = f"and scaling down {listed(owners)}, so that no replacement takes the room,"
    details = {**change.details, "scaleDown": ",".join(owners)}
    return replace(change, details=details, what=lambda nodes: f"{change.what(nodes)} {words}")


def removal(pods: Sequence[PodInfo], *, solves: Iterable[str]) -> Suggestion:
    """Return the suggestion to remove these pods."""
    nodes = listed(sorted({pod.node_name for pod in pods}))
    highest = max(pod.priority for pod in pods)
    most = f"{count(len(pods), 'pod')} of priority {highest}{' at most' if len(pods) > 1 else ''}"
    words = f"removing {listed([pod.key for pod in pods])} from {nodes} ({most})"
    return Suggestion(
        kind="removePods",
        details={"pods": ",".join(pod.key for pod in pods), "priority": str(highest)},
        cost=REMOVE + COST_PER_POD * len(pods),
        what=lambda _: words,
        solves=frozenset(solves),
        gone=tuple(pods),
    )
