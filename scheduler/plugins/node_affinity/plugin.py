"""NodeAffinity: spec.nodeSelector, and required and preferred node affinity of the pod and of the profile."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.api.nodeaffinity import (
    CompiledNodeSelector,
    compile_strict_node_selector,
    preferred_scheduling_terms,
    required_node_affinity,
)
from scheduler.api.pinning import pinned_to
from scheduler.api.selectors import SelectorError
from scheduler.cache.changes import Change
from scheduler.cache.shapes import PinnedShape
from scheduler.framework import names
from scheduler.framework.arithmetic import normalize
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    NodeNames,
    PreFilterPlugin,
    PreScorePlugin,
    ScorePlugin,
)
from scheduler.framework.status import SKIP, PluginError, Status, error, unresolvable
from scheduler.framework.vector.node_match import PreferredMatch, RequiredMatch, SelectorMatch

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.api.nodeaffinity import RequiredNodeAffinity
    from scheduler.api.objects import Node, NodeSelector, Pod
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.config.args.node_affinity import NodeAffinityArgs
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes, Scores

NAME: Final = names.NODE_AFFINITY
REASON_POD: Final = "node(s) didn't match Pod's node affinity/selector"
REASON_ENFORCED: Final = "node(s) didn't match scheduler-enforced node affinity"
REASON_CONFLICT: Final = "pod affinity terms conflict"

_encode = msgspec.msgpack.Encoder().encode

_PINNED: Final = f"{NAME}/pinned"
_PIN: Final = "-"
"""A placeholder that is not a valid node name."""

_ENFORCED: Final = 1
_POD: Final = 2


def named_nodes(required: NodeSelector | None) -> frozenset[str] | None:
    """Return the nodes that the terms select by metadata.name; None if there is no term or one allows any name."""
    if required is None or not required.node_selector_terms:
        return None
    found: set[str] = set()
    for term in required.node_selector_terms:
        lists = [
            set(field.values) for field in term.match_fields if field.key == "metadata.name" and field.operator == "In"
        ]
        if not lists:
            return None
        found |= set.intersection(*lists)
    return frozenset(found)


class CompiledAffinity:
    """The compiled node affinity of a shape.

    `required` and `preferred` are the vectorized matchers; `preferred` is None without preferred terms. `problem` is
    the parse error of the preferred terms. `answer` is the PreFilter result unless the plugin is skipped. Instances
    with equal keys give equal results.
    """

    __slots__ = ("affinity", "answer", "key", "preferred", "problem", "required")

    def __init__(self, pod: Pod) -> None:
        spec = pod.spec
        own = spec.affinity.node_affinity if spec.affinity is not None else None
        self.key = _encode((spec.node_selector, own))
        self.affinity = required_node_affinity(spec.node_selector, spec.affinity)
        self.required = RequiredMatch(self.affinity)
        self.answer: Status | NodeNames | None = None
        self.preferred: PreferredMatch | None = None
        self.problem = ""
        if own is None:
            return
        wanted = named_nodes(own.required_during_scheduling_ignored_during_execution)
        if wanted is not None:
            self.answer = NodeNames(wanted) if wanted else unresolvable(REASON_CONFLICT)
        if own.preferred_during_scheduling_ignored_during_execution:
            try:
                terms = preferred_scheduling_terms(own.preferred_during_scheduling_ignored_during_execution)
                self.preferred = PreferredMatch(terms)
            except SelectorError as exc:
                self.problem = str(exc)


def compiled_affinity(shape: PodShape) -> CompiledAffinity:
    """Return the compiled node affinity of a shape."""
    known: CompiledAffinity | None = shape.shared_memo.get(NAME)
    if known is None:
        known = shape.shared_memo[NAME] = CompiledAffinity(shape.pod)
    return known


def _beside_the_pin(template: PodShape) -> RequiredNodeAffinity | None:
    """Return the required affinity shared by a template's pinned pods, compiled once as if pinned to `_PIN`.

    Return None if the pods require only their node's name.
    """
    if _PINNED not in template.shared_memo:
        spec = pinned_to(template.pod, _PIN).spec
        found = required_node_affinity(spec.node_selector, spec.affinity)
        assert found.terms is not None
        by_name_alone = any(term.labels is None and not term.problems for term in found.terms.terms)
        template.shared_memo[_PINNED] = None if found.selector is None and by_name_alone else found
    known: RequiredNodeAffinity | None = template.shared_memo[_PINNED]
    return known


def requires(shape: PodShape, node: Node) -> bool:
    """Return whether a node matches the node selector and the required node affinity of a shape."""
    labels, name = _labels(node)
    if isinstance(shape, PinnedShape):
        rest = _beside_the_pin(shape.template)
        return name == shape.node_name and (rest is None or rest.matches(labels, _PIN))
    own = compiled_affinity(shape)
    return own.required.everything or own.affinity.matches(labels, name)


class NodeAffinity(PreFilterPlugin, FilterPlugin, PreScorePlugin, ScorePlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/nodeaffinity/node_affinity.go.

    `added` and `added_preferred` are the profile's addedAffinity.
    """

    name = NAME
    explainer_path = "scheduler.plugins.node_affinity.explain:NodeAffinityExplainer"
    sees_labels = False
    hints_see_labels = False
    depends = Change.LABELS
    normalizes = True
    by_highest = True

    def __init__(self, added: CompiledNodeSelector | None, added_preferred: PreferredMatch | None) -> None:
        self._added = added
        self._added_match = SelectorMatch(added) if added is not None else None
        self._added_preferred = added_preferred

    def pre_filter(self, cycle: Cycle) -> Status | NodeNames | None:
        """Skip pods without required affinity. If every term names nodes, restrict the search to those."""
        shape = cycle.shape
        if isinstance(shape, PinnedShape):
            return NodeNames(frozenset((shape.node_name,)))
        own = compiled_affinity(shape)
        if own.required.everything and self._added is None:
            return SKIP
        return own.answer

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True unless the shape is pinned, in which case the result also depends on its node."""
        return not isinstance(cycle.shape, PinnedShape)

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 where the profile's affinity does not match, otherwise 2 where the pod's does not."""
        codes = np.zeros(len(nodes), np.uint8)
        own = compiled_affinity(cycle.shape).required
        if not own.everything:
            codes[~own.mask(nodes)] = _POD
        if self._added_match is not None:
            codes[~self._added_match.mask(nodes)] = _ENFORCED
        return codes if codes.any() else None

    def code_at(self, cycle: Cycle, row: int) -> int:
        """Return the filter code of one node."""
        node = cycle.state.nodes.objects[row]
        if node is None:  # the node was deleted
            return _POD
        if self._added is not None and not self._added.matches(*_labels(node)):
            return _ENFORCED
        return 0 if requires(cycle.shape, node) else _POD

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the node selector and node affinity."""
        return compiled_affinity(cycle.shape).key

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the rejection for the profile's affinity or the pod's."""
        del cycle
        return unresolvable(REASON_ENFORCED if code == _ENFORCED else REASON_POD)

    def pre_score(self, cycle: Cycle, feasible: NodeView) -> Status | None:
        """Skip scoring if there are no preferred terms. Invalid terms fail the attempt."""
        del feasible
        own = compiled_affinity(cycle.shape)
        if own.problem:
            return error(own.problem)
        return SKIP if own.preferred is None and self._added_preferred is None else None

    def pre_score_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Return the sum of the weights of all matching terms, the profile's and the pod's."""
        own = compiled_affinity(cycle.shape)
        if own.problem:
            raise PluginError(f'running Score plugins: plugin "{NAME}" failed with: {own.problem}')
        total = np.zeros(len(nodes), np.int64)
        for preferred in (self._added_preferred, own.preferred):
            if preferred is not None:
                total += preferred.score(nodes)
        return total

    def score_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the node selector and node affinity."""
        return compiled_affinity(cycle.shape).key

    def normalize(self, cycle: Cycle, scores: Scores) -> Scores:
        """Scale scores so that the highest is 100."""
        del cycle
        return normalize(scores)

    def normalizer(self, cycle: Cycle) -> Callable[[Scores], Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return normalize

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for node additions and label changes."""
        return [EventHint(EventResource.NODE, ActionType.ADD | ActionType.UPDATE_NODE_LABEL, self.after_node_change)]

    def after_node_change(self, pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
        """Requeue if the node matches, and is new or did not match before."""
        if self._added is not None and not self._added.matches(new.metadata.labels, new.metadata.name):
            return QueueingHint.SKIP
        own = compiled_affinity(pod.shape)
        if not _matches(own, new):
            return QueueingHint.SKIP
        return QueueingHint.QUEUE if old is None or not own.affinity.matches(*_labels(old)) else QueueingHint.SKIP


def _labels(node: Node) -> tuple[dict[str, str], str]:
    return node.metadata.labels, node.metadata.name


def _matches(own: CompiledAffinity, node: Node) -> bool:
    """Return whether the node matches, or might match because some terms are invalid."""
    selector, terms = own.affinity
    if own.affinity.matches(*_labels(node)):
        return True
    selected = selector is None or selector.matches(node.metadata.labels)
    return selected and terms is not None and bool(terms.problems)


def make(args: NodeAffinityArgs, handle: Handle) -> NodeAffinity:
    """Create the plugin. Raises ValueError if a term of addedAffinity is invalid."""
    del handle
    added, preferred = None, None
    affinity = args.added_affinity
    if affinity is not None:
        required = affinity.required_during_scheduling_ignored_during_execution
        terms = affinity.preferred_during_scheduling_ignored_during_execution
        at = "requiredDuringSchedulingIgnoredDuringExecution"
        try:
            if required is not None:
                added = compile_strict_node_selector(required)
            at = "preferredDuringSchedulingIgnoredDuringExecution"
            if terms:
                preferred = PreferredMatch(preferred_scheduling_terms(terms))
        except SelectorError as exc:
            raise ValueError(f"parsing addedAffinity.{at}: {exc}") from exc
    return NodeAffinity(added, preferred)
