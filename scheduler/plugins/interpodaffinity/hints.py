"""Queueing hints for InterPodAffinity (interpodaffinity/plugin.go, EventsToRegister).

As in kube-scheduler, namespace selectors look at an empty set of labels before release 1.38.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.plugins.interpodaffinity.terms import NO_NAMESPACE, all_match, any_matches

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.api.objects import Node
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cache.terms import PodTerm

    Namespaces = Mapping[str, Mapping[str, str]]


class _UnknownNamespaceError(Exception):
    """A term needs the labels of a namespace that the watch has not delivered yet."""


def after_assigned_pod(
    pod: PodInfo, old: PodInfo | None, new: PodInfo | None, namespaces: Namespaces | None = None
) -> QueueingHint:
    """Requeue if an addition, deletion or label change satisfies affinity or ends an anti-affinity conflict.

    `namespaces` has the labels for namespace selectors, by name.
    """
    if any(other is not None and not (other.node_name or other.nominated_node_name) for other in (old, new)):
        return QueueingHint.SKIP
    if pod.shape.error:
        return QueueingHint.QUEUE
    wanted, unwanted = partial(_wanted, namespaces), partial(_unwanted, namespaces)
    try:
        if new is None:
            assert old is not None
            return _hint(unwanted(pod, old) or unwanted(old, pod))
        if old is None:
            return _hint(wanted(pod, new))
        return _hint((not wanted(pod, old) and wanted(pod, new)) or (unwanted(pod, old) and not unwanted(pod, new)))
    except _UnknownNamespaceError:
        return QueueingHint.QUEUE


def after_node(pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
    """Requeue if a new node may satisfy the terms, or a node changed its domain for some term."""
    if pod.shape.error:
        return QueueingHint.QUEUE
    terms = pod.shape.terms
    labels = new.metadata.labels
    if old is None:
        return _hint(bool(terms.required_anti) or any(term.topology_key in labels for term in terms.required))
    before = old.metadata.labels
    near = {term.topology_key for term in terms.required}
    apart = {term.topology_key for term in terms.required_anti}
    joined = any(key not in before and key in labels for key in near)
    left = any(key in before and key not in labels for key in apart)
    moved = any(key in before and key in labels and before[key] != labels[key] for key in near | apart)
    return _hint(joined or left or moved)


EVENTS: Final = (
    EventHint(
        EventResource.ASSIGNED_POD,
        ActionType.ADD | ActionType.UPDATE_POD_LABEL | ActionType.DELETE,
        after_assigned_pod,
    ),
    EventHint(EventResource.TARGET_POD, ActionType.UPDATE_POD_LABEL),
    EventHint(EventResource.NODE, ActionType.ADD | ActionType.UPDATE_NODE_LABEL, after_node),
)


def events(state: ClusterState) -> Sequence[EventHint]:
    """Return the events and their hints for the state's release."""
    if state.release < (1, 38):
        return EVENTS
    assigned, *others = EVENTS
    hint = partial(after_assigned_pod, namespaces=state.namespaces)
    return [EventHint(assigned.resource, assigned.actions, hint), *others]


def _hint(queue: bool) -> QueueingHint:
    return QueueingHint.QUEUE if queue else QueueingHint.SKIP


def _wanted(namespaces: Namespaces | None, pod: PodInfo, other: PodInfo) -> bool:
    terms = pod.shape.terms.required
    return all_match(terms, other.namespace, other.shape.labels, _namespace_labels(namespaces, terms, other))


def _unwanted(namespaces: Namespaces | None, pod: PodInfo, other: PodInfo) -> bool:
    terms = pod.shape.terms.required_anti
    return any_matches(terms, other.namespace, other.shape.labels, _namespace_labels(namespaces, terms, other))


def _namespace_labels(namespaces: Namespaces | None, terms: Sequence[PodTerm], pod: PodInfo) -> Mapping[str, str]:
    """Return the labels of the pod's namespace. Raises _UnknownNamespaceError if they are unknown and matter."""
    labels = NO_NAMESPACE if namespaces is None else namespaces.get(pod.namespace)
    if labels is None and any(_needs_namespace_labels(term, pod) for term in terms):
        raise _UnknownNamespaceError
    return labels or NO_NAMESPACE


def _needs_namespace_labels(term: PodTerm, pod: PodInfo) -> bool:
    selector = term.namespace_selector
    if selector is None or selector.empty or selector.nothing or pod.namespace in term.namespaces:
        return False
    return term.selector.matches(pod.shape.labels)
