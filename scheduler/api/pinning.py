"""Pods that are pinned to one node by required node affinity, as those of a DaemonSet are.

Source: pkg/controller/daemon/util/daemonset_util.go, ReplaceDaemonSetPodNodeNameNodeAffinity.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from scheduler.api.nodeaffinity import required_node_selector
from scheduler.api.objects import (
    Affinity,
    NodeAffinity,
    NodeSelector,
    NodeSelectorRequirement,
    NodeSelectorTerm,
    Pod,
)

_NAME: Final = "metadata.name"
_IN: Final = "In"


def pin_of(affinity: Affinity | None) -> str:
    """Return the node that every required node affinity term names as its only match field, or ""."""
    required = required_node_selector(affinity)
    pin = ""
    for term in required.node_selector_terms if required is not None else ():
        if len(term.match_fields) != 1:
            return ""
        field = term.match_fields[0]
        if field.key != _NAME or field.operator != _IN or len(field.values) != 1 or pin not in ("", field.values[0]):
            return ""
        pin = field.values[0]
    return pin


def pinned_to(pod: Pod, node: str) -> Pod:
    """Return the pod with the node's name as the only match field of each required term, adding a term if needed."""
    fields = (NodeSelectorRequirement(key=_NAME, operator=_IN, values=(node,)),)
    affinity = _with_match_fields(pod.spec.affinity or Affinity(), fields)
    return replace(pod, spec=replace(pod.spec, affinity=affinity))


def without_pin(affinity: Affinity) -> Affinity:
    """Return a pinned pod's affinity with the match fields removed."""
    return _with_match_fields(affinity, ())


def _with_match_fields(affinity: Affinity, fields: tuple[NodeSelectorRequirement, ...]) -> Affinity:
    required = required_node_selector(affinity)
    terms = required.node_selector_terms if required is not None else ()
    selector = NodeSelector(
        node_selector_terms=tuple([replace(term, match_fields=fields) for term in terms or (NodeSelectorTerm(),)])
    )
    node_affinity = replace(
        affinity.node_affinity or NodeAffinity(), required_during_scheduling_ignored_during_execution=selector
    )
    return replace(affinity, node_affinity=node_affinity)
