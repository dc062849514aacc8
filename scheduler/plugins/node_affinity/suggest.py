"""Suggests correcting or relaxing the node selector or node affinity, or labelling a node."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.nodeaffinity import required_node_selector
from scheduler.api.objects import NodeSelectorRequirement
from scheduler.framework.explain.kubectl import command
from scheduler.framework.explain.node_labels import can_set
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.wording import any_of, nothing
from scheduler.framework.names import NODE_AFFINITY
from scheduler.plugins.node_affinity.analysis import mismatches

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.api.objects import Node, NodeSelectorTerm, Pod
    from scheduler.framework.explain.suggestion import EditPod
    from scheduler.framework.explain.survey import Survey
    from scheduler.plugins.node_affinity.analysis import Mismatch

_TYPO: Final = 5
_OTHER_VALUE: Final = 28
_LABEL: Final = 30
_DROP: Final = 35
_TRIED: Final = 5
_OPERATORS: Final = {"In": "in", "NotIn": "not in", "Gt": ">", "Lt": "<", "Exists": "exists", "DoesNotExist": "absent"}
_SOLVES: Final = frozenset((NODE_AFFINITY,))


def options(survey: Survey) -> Iterator[Option]:
    """Suggest correcting or dropping each requirement, and adding missing labels to nodes."""
    if NODE_AFFINITY not in survey.codes:
        return
    spec = survey.pod.shape.pod.spec
    yield from (tuple(_corrected(one, *label) for label in one.similar) for one in mismatches(survey) if one.similar)
    for key, value in sorted(spec.node_selector.items()):
        yield (_drop(f"nodeSelector {key}={value}", partial(_without_label, key), {"nodeSelector": key}),)
    if len(spec.node_selector) > 1:
        text = ",".join(f"{key}={value}" for key, value in sorted(spec.node_selector.items()))
        details = {"nodeSelector": ",".join(sorted(spec.node_selector))}
        yield (_drop(f"nodeSelector {text}", _without_selector, details, cost=_DROP + len(spec.node_selector)),)
    required = required_node_selector(survey.pod.shape.pod.spec.affinity)
    for place, term in enumerate(required.node_selector_terms if required is not None else ()):
        for index, requirement in enumerate(term.match_expressions):
            text = f"the node affinity requirement {requirement_text(requirement)}"
            details = {"expression": requirement.key, "term": str(place), "index": str(index)}
            yield (_drop(text, partial(_without_expression, place, index), details),)
    yield from _labellings(survey)


def _labellings(survey: Survey) -> Iterator[Option]:
    rows, typos = survey.rows(NODE_AFFINITY), {one.key for one in mismatches(survey) if one.is_typo}
    by_labels: dict[tuple[tuple[str, str], ...], list[Node]] = {}
    for row in rows[: 4 * _TRIED].tolist():
        node = survey.state.nodes.node(row)
        labels = wanted_labels(survey.pod.shape.pod, node)
        if labels and typos.isdisjoint(labels) and all(can_set(key, node) for key in labels):
            by_labels.setdefault(tuple(sorted(labels.items())), []).append(node)
    for some, nodes in by_labels.items():
        yield tuple(_label(node, dict(some)) for node in nodes[:_TRIED])


def _corrected(wrong: Mismatch, key: str, value: str) -> Suggestion:
    """Suggest requiring a label that nodes have, in place of a similar one that none has."""
    where = "the nodeSelector" if wrong.position is None else "the node affinity"
    details = {"key": wrong.key, "newKey": key, "value": value}
    if wrong.position is not None:
        details |= {"term": str(wrong.position[0]), "index": str(wrong.position[1])}

    def edit(pod: Pod) -> Pod:
        if wrong.position is not None:
            requirement = NodeSelectorRequirement(key=key, operator="In", values=(value,))
            return _without_expression(*wrong.position, pod, instead=(requirement,))
        selector = {**_without_label(wrong.key, pod).spec.node_selector, key: value}
        return replace(pod, spec=replace(pod.spec, node_selector=selector))

    return Suggestion(
        kind="changeNodeSelector" if wrong.position is None else "changeNodeAffinity",
        details=details,
        cost=_TYPO if wrong.is_typo else _OTHER_VALUE,
        what=lambda _: f"{key}={value} instead of {wrong.wanted} in {where}",
        solves=_SOLVES,
        pod=edit,
    )


def _drop(text: str, edit: EditPod, details: Mapping[str, str], *, cost: int = _DROP) -> Suggestion:
    return Suggestion(
        kind="dropNodeSelector" if "nodeSelector" in details else "dropNodeAffinity",
        details=details,
        cost=cost,
        what=lambda _: f"dropping {text}",
        solves=_SOLVES,
        pod=edit,
    )


def _label(node: Node, labels: Mapping[str, str]) -> Suggestion:
    name = node.metadata.name
    pairs = [f"{key}={value}" for key, value in labels.items()]
    text = ",".join(pairs)

    def describe(nodes: Sequence[str]) -> str:
        return f"the label{'s' if len(labels) > 1 else ''} {text} on {any_of(nodes or [name])}"

    return Suggestion(
        kind="labelNode",
        details=labels,
        cost=_LABEL,
        what=describe,
        effect=nothing,
        solves=_SOLVES,
        nodes={name: partial(with_labels, labels)},
        kubectl=[
            command(
                "label",
                "node",
                name,
                *pairs,
                flags=["--overwrite"] if labels.keys() & node.metadata.labels.keys() else [],
            )
        ],
    )


def with_labels(labels: Mapping[str, str], node: Node) -> Node:
    """Return the node with further labels."""
    return replace(node, metadata=replace(node.metadata, labels={**node.metadata.labels, **labels}))


def wanted_labels(pod: Pod, node: Node) -> dict[str, str] | None:
    """Return the labels that would make a node match what the pod asks of nodes; None where labels alone can't."""
    has = node.metadata.labels
    wanted = {key: value for key, value in pod.spec.node_selector.items() if has.get(key) != value}
    required = required_node_selector(pod.spec.affinity)
    if required is None:
        return wanted
    choices: list[dict[str, str]] = [
        more for term in required.node_selector_terms if (more := _for_term(term, has)) is not None
    ]
    if not choices:
        return None
    fewest: dict[str, str] = min(choices, key=len)
    return {**fewest, **wanted}


def _for_term(term: NodeSelectorTerm, has: Mapping[str, str]) -> dict[str, str] | None:
    if term.match_fields:
        return None
    wanted = {}
    for requirement in term.match_expressions:
        value = has.get(requirement.key)
        if requirement.operator == "In":
            if value not in requirement.values:
                wanted[requirement.key] = requirement.values[0]
        elif requirement.operator == "Exists":
            if value is None:
                wanted[requirement.key] = "true"
        elif (requirement.operator == "DoesNotExist" and value is None) or (
            requirement.operator == "NotIn" and value not in requirement.values
        ):
            continue
        else:
            return None
    return wanted


def requirement_text(requirement: NodeSelectorRequirement) -> str:
    """Return a requirement in words."""
    operator = _OPERATORS.get(requirement.operator, requirement.operator)
    values = ", ".join(requirement.values)
    return f"{requirement.key} {operator} ({values})" if values else f"{requirement.key} {operator}"


def _without_label(key: str, pod: Pod) -> Pod:
    rest = {name: value for name, value in pod.spec.node_selector.items() if name != key}
    return replace(pod, spec=replace(pod.spec, node_selector=rest))


def _without_selector(pod: Pod) -> Pod:
    return replace(pod, spec=replace(pod.spec, node_selector={}))


def _without_expression(place: int, index: int, pod: Pod, instead: Sequence[NodeSelectorRequirement] = ()) -> Pod:
    """Remove or replace one expression. If its term becomes empty, remove the whole required affinity."""
    required = required_node_selector(pod.spec.affinity)
    assert required is not None
    terms = list(required.node_selector_terms)
    term = terms[place]
    rest = (*term.match_expressions[:index], *instead, *term.match_expressions[index + 1 :])
    terms[place] = replace(term, match_expressions=rest)
    free = not rest and not term.match_fields
    selector = None if free else replace(required, node_selector_terms=tuple(terms))
    affinity = pod.spec.affinity
    assert affinity is not None
    assert affinity.node_affinity is not None
    node_affinity = replace(affinity.node_affinity, required_during_scheduling_ignored_during_execution=selector)
    return replace(pod, spec=replace(pod.spec, affinity=replace(affinity, node_affinity=node_affinity)))
