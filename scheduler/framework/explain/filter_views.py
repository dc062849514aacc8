"""The parts of a `WhyNot` response that filter plugins supply."""

from __future__ import annotations

from scheduler.framework.explain.base_view import View


class Lack(View, frozen=True, kw_only=True):
    """A resource shortage of a node for a pod. Amounts are Kubernetes quantities."""

    resource: str
    wanted: str
    free: str
    short: str


class SpreadDomain(View, frozen=True, kw_only=True):
    """A domain of a spread constraint; `fits`: whether a pod more keeps the skew. `nodes` that count for it.

    `usable`: how many of its nodes nothing but this constraint keeps the pod off.
    """

    name: str
    count: int
    nodes: int
    fits: bool
    usable: int = 0


class SpreadArithmetic(View, frozen=True, kw_only=True):
    """How a spread constraint comes out: count + self_match - minimum must not exceed max_skew."""

    topology_key: str
    max_skew: int
    min_domains: int = 0
    selector: str = ""
    minimum: int
    self_match: int
    domains: tuple[SpreadDomain, ...]
    sentence: str


class AffinityDomain(View, frozen=True, kw_only=True):
    """A domain of an affinity term, and how many pods in it match."""

    name: str
    count: int
    nodes: int


class AffinityArithmetic(View, frozen=True, kw_only=True):
    """How a term of pod (anti-)affinity comes out. `kind`: affinity, antiAffinity, existingAntiAffinity."""

    kind: str
    topology_key: str
    selector: str = ""
    namespaces: tuple[str, ...] = ()
    domains: tuple[AffinityDomain, ...] = ()
    pods: tuple[str, ...] = ()
    sentence: str
