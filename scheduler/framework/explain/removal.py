"""Finds the application that a pod belongs to, and builds the suggestion to remove pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.owners import controller_of
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count, listed

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo

REMOVE: Final = 50
COST_PER_POD: Final = 5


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
