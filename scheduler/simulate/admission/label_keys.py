"""Merges matchLabelKeys and mismatchLabelKeys into a pod's selectors."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.meta import LabelSelector, LabelSelectorRequirement

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from scheduler.api.objects import Pod
    from scheduler.api.pod import PodAffinity, PodAffinityTerm, PodSpec, TopologySpreadConstraint


def merge_label_keys(pod: Pod) -> Pod:
    """Return the pod with the label keys of its affinity terms and spread constraints as requirements."""
    spec = pod.spec
    if spec.affinity is not None:
        pod = _with_affinity_keys(pod)
    if any(constraint.match_label_keys for constraint in spec.topology_spread_constraints):
        constraints = tuple(_with_keys(item, pod.metadata.labels) for item in spec.topology_spread_constraints)
        pod = replace(pod, spec=replace(pod.spec, topology_spread_constraints=constraints))
    return pod


def affinity_terms(spec: PodSpec) -> Iterator[PodAffinityTerm]:
    """Yield all required and preferred terms of pod affinity and anti-affinity."""
    if spec.affinity is not None:
        for rules in filter(None, (spec.affinity.pod_affinity, spec.affinity.pod_anti_affinity)):
            yield from rules.required_during_scheduling_ignored_during_execution
            yield from (each.pod_affinity_term for each in rules.preferred_during_scheduling_ignored_during_execution)


def _with_affinity_keys(pod: Pod) -> Pod:
    """Merge matchLabelKeys and mismatchLabelKeys (mutatePodAffinity, pkg/registry/core/pod/strategy.go)."""
    affinity, labels = pod.spec.affinity, pod.metadata.labels
    assert affinity is not None
    merged = replace(
        affinity,
        pod_affinity=_with_term_keys(affinity.pod_affinity, labels),
        pod_anti_affinity=_with_term_keys(affinity.pod_anti_affinity, labels),
    )
    return pod if merged == affinity else replace(pod, spec=replace(pod.spec, affinity=merged))


def _with_term_keys(affinity: PodAffinity | None, labels: Mapping[str, str]) -> PodAffinity | None:
    if affinity is None:
        return None
    preferred = affinity.preferred_during_scheduling_ignored_during_execution
    return replace(
        affinity,
        required_during_scheduling_ignored_during_execution=tuple(
            _with_match_and_mismatch_keys(term, labels)
            for term in affinity.required_during_scheduling_ignored_during_execution
        ),
        preferred_during_scheduling_ignored_during_execution=tuple(
            replace(item, pod_affinity_term=_with_match_and_mismatch_keys(item.pod_affinity_term, labels))
            for item in preferred
        ),
    )


def _with_match_and_mismatch_keys(term: PodAffinityTerm, labels: Mapping[str, str]) -> PodAffinityTerm:
    selector = _with_requirements(term.label_selector, term.match_label_keys, "In", labels)
    selector = _with_requirements(selector, term.mismatch_label_keys, "NotIn", labels)
    return replace(term, label_selector=selector)


def _with_keys(constraint: TopologySpreadConstraint, labels: Mapping[str, str]) -> TopologySpreadConstraint:
    """Merge matchLabelKeys (mutateTopologySpreadConstraints, pkg/registry/core/pod/strategy.go)."""
    selector = _with_requirements(constraint.label_selector, constraint.match_label_keys, "In", labels)
    return replace(constraint, label_selector=selector)


def _with_requirements(
    selector: LabelSelector | None, keys: Iterable[str], operator: str, labels: Mapping[str, str]
) -> LabelSelector | None:
    """Return the selector with a requirement for each key that is among the pod's labels, skipping duplicates."""
    if selector is None:
        return None
    wanted = (
        LabelSelectorRequirement(key=key, operator=operator, values=(labels[key],)) for key in keys if key in labels
    )
    more = tuple(requirement for requirement in wanted if requirement not in selector.match_expressions)
    return replace(selector, match_expressions=(*selector.match_expressions, *more)) if more else selector
