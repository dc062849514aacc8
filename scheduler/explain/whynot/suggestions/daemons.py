"""Predicts the DaemonSet pods that a new, relabelled or untainted node gets.

The scheduler does not watch DaemonSets, so each is known by one of its pods. That pod has the template's nodeSelector
and tolerations, but not its required node affinity.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import replace

from scheduler.api.tolerations import find_untolerated
from scheduler.framework.explain.removal import application_of, is_of_node
from scheduler.framework.explain.reserved_nodes import lasting_taints

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Node
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.explain.removal import Application
    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.framework.explain.survey import Survey

_SAMPLED_NODES: Final = 16
"""DaemonSets are looked for on this many nearest misses, and on as many nodes from all over the cluster."""
_MEMO: Final = "whynot/daemons"


def of_new_node(survey: Survey, like: Node, new: Node) -> Iterator[PodInfo]:
    """Yield the DaemonSet and static pods of a new node that is modelled on `like`."""
    for pod in survey.state.pods.on_node(like.metadata.name):
        if is_of_node(pod) and not pod.terminating and (_is_eligible(pod, new) or not _is_eligible(pod, like)):
            yield _copy(pod, new)
    yield from _arriving(survey, like, new)


def attracted(survey: Survey, change: Suggestion) -> Suggestion:
    """Return a suggestion with the DaemonSet pods that its edits of nodes would bring."""
    table = survey.state.nodes
    edits = [(table.node(table.rows[name]), edit) for name, edit in change.nodes.items() if name in table]
    pods = [pod for node, edit in edits for pod in _arriving(survey, node, edit(node))]
    return replace(change, come=(*change.come, *pods)) if pods else change


def _arriving(survey: Survey, before: Node, after: Node) -> Iterator[PodInfo]:
    """Yield a pod of each DaemonSet for which the node becomes eligible."""
    present = {application_of(pod) for pod in survey.state.pods.on_node(before.metadata.name) if is_of_node(pod)}
    for owner, pod in _known(survey).items():
        if owner not in present and _is_eligible(pod, after) and not _is_eligible(pod, before):
            yield _copy(pod, after)


def _known(survey: Survey) -> dict[Application, PodInfo]:
    """Return a pod of each DaemonSet that runs on a sample of the nodes."""
    found: dict[Application, PodInfo] | None = survey.cycle.data.get(_MEMO)
    if found is None:
        found = survey.cycle.data[_MEMO] = {}
        rows = np.flatnonzero(survey.live)
        nearest = rows[np.argsort(survey.obstacles[rows], kind="stable")[:_SAMPLED_NODES]]
        for row in np.union1d(nearest, rows[:: len(rows) // _SAMPLED_NODES + 1]).tolist():
            for pod in filter(is_of_node, survey.state.pods.on_node(survey.state.nodes.name(row))):
                if (owner := application_of(pod)) is not None and owner.kind == "DaemonSet":
                    found.setdefault(owner, pod)
    return found


def _is_eligible(pod: PodInfo, node: Node) -> bool:
    spec = pod.shape.pod.spec
    selected = spec.node_selector.items() <= node.metadata.labels.items()
    return selected and find_untolerated(lasting_taints(node.spec.taints), spec.tolerations) is None


def _copy(pod: PodInfo, node: Node) -> PodInfo:
    name = node.metadata.name
    return replace(pod.on(name), uid=f"{pod.uid}/{name}", name=f"{pod.name}-{name}")
