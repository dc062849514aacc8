"""Represents a candidate suggestion as edits to the pod, nodes, other pods and other objects."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import msgspec

from scheduler.api.objects import Node, Pod
from scheduler.cache.pods import PodInfo  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.framework.explain.kubectl import Command, combined
from scheduler.framework.explain.wording import open_, opens

EditPod = Callable[[Pod], Pod]
EditNode = Callable[[Node], Node]
Text = Callable[[Sequence[str]], str]


class Suggestion(msgspec.Struct, frozen=True, kw_only=True):
    """A change that may make a pod schedulable.

    - `kind`, `details`: the machine-readable form (see `views.Help`). `cost`: lower for smaller changes.
    - `what`, `effect`: the two halves of its sentence, given the nodes that become feasible.
    - `solves`: the plugins whose verdict it should change; by default the plugin that suggests it.
    - `pod`, `nodes`: edits of the pod, and of nodes by name. `new`: added nodes.
    - `gone`, `come`: removed pods, and pods that arrive, such as the DaemonSet pods of added nodes.
    - `another`: for an added node, returns the suggestion for a further one, which differs for each number.
    - `objects`: (kind, object) pairs to add or replace, custom objects included.
    - `merge`: combines the successful changes of one option into one suggestion; by default the first is used.
    - `evicts`: the scheduler would preempt `gone` by itself once the rest is applied.
    - `adjusts_amounts`: `details` holds amounts. Of suggestions that differ only in those, the cheapest is listed.
    - `kubectl`: the commands that apply the whole change, each as the unquoted arguments after `kubectl`.
    - `sources`: the plugins that suggested it. `parts`: the single changes that it combines. `simulated`: a new
      simulation with the change placed the pod. The search sets these three.
    """

    kind: str
    details: Mapping[str, str] = {}
    cost: int = 50
    what: Text
    effect: Text = opens
    solves: frozenset[str] = frozenset()
    pod: EditPod | None = None
    nodes: Mapping[str, EditNode] = {}
    new: tuple[Node, ...] = ()
    gone: tuple[PodInfo, ...] = ()
    come: tuple[PodInfo, ...] = ()
    another: Callable[[int], Suggestion] | None = None
    objects: tuple[tuple[str, Any], ...] = ()
    evicts: bool = False
    merge: Callable[[Sequence[Suggestion]], Suggestion] | None = None
    adjusts_amounts: bool = False
    kubectl: Sequence[Command] = ()
    sources: frozenset[str] = frozenset()
    parts: tuple[Suggestion, ...] = ()
    simulated: bool = False

    @property
    def singles(self) -> tuple[Suggestion, ...]:
        """The single changes that it consists of."""
        return self.parts or (self,)

    def sentence(self, nodes: Sequence[str]) -> str:
        """Describe the change and its effect on these existing nodes."""
        return f"{self.what(nodes)} {self.effect(nodes) if nodes else ''}".rstrip()

    def known(self, nodes: Sequence[str]) -> list[str]:
        """Return the nodes that this change does not add."""
        new = {node.metadata.name for node in self.new}
        return [name for name in nodes if name not in new]

    def edited(self, pod: Pod) -> Pod:
        """Return the pod with this change."""
        return pod if self.pod is None else self.pod(pod)


Option = tuple[Suggestion, ...]
"""Alternative changes of one kind, reported as one suggestion, such as uncordoning any of several nodes."""


def both(first: Suggestion, second: Suggestion) -> Suggestion:
    """Combine two changes. Edits of the same object apply in order."""
    nodes = dict(first.nodes)
    for name, edit in second.nodes.items():
        nodes[name] = _then(nodes[name], edit) if name in nodes else edit
    return Suggestion(
        kind=f"{first.kind}+{second.kind}",
        details={**second.details, **first.details},
        cost=first.cost + second.cost + PAIR,
        what=lambda nodes: f"{first.what(nodes)} and {second.what(nodes)}",
        effect=lambda nodes: f"together {open_(nodes)}",
        solves=first.solves | second.solves,
        pod=lambda pod: second.edited(first.edited(pod)),
        nodes=nodes,
        new=(*first.new, *second.new),
        gone=tuple({pod.uid: pod for pod in (*first.gone, *second.gone)}.values()),
        come=(*first.come, *second.come),
        objects=(*first.objects, *second.objects),
        evicts=first.evicts or second.evicts,
        kubectl=combined((first.kubectl, second.kubectl)),
        sources=first.sources | second.sources,
        parts=(*first.singles, *second.singles),
        simulated=first.simulated or second.simulated,
    )


def _then(first: EditNode, second: EditNode) -> EditNode:
    return lambda node: second(first(node))


PAIR = 100
"""The extra cost of a suggestion that needs two changes."""
