"""Volcano's HyperNode (topology.volcano.sh/v1alpha1), and the parts of a PodGroup that refer to the network."""

from __future__ import annotations

from typing import Final, Literal

from msgspec import field

from scheduler.api.kinds import Kind
from scheduler.api.meta import Int32, LabelSelector, Model, ObjectMeta

HARD: Final = "hard"
SOFT: Final = "soft"


class ExactMatch(Model, frozen=True, kw_only=True):
    """Selects a member by name."""

    name: str = ""


class RegexMatch(Model, frozen=True, kw_only=True):
    """Selects the nodes whose names contain a match of an RE2 pattern."""

    pattern: str = ""


class MemberSelector(Model, frozen=True, kw_only=True):
    """One of three ways to select members."""

    exact_match: ExactMatch | None = None
    regex_match: RegexMatch | None = None
    label_match: LabelSelector | None = None


class Member(Model, frozen=True, kw_only=True):
    """Some nodes, or a HyperNode of a lower tier."""

    type: Literal["Node", "HyperNode"]
    selector: MemberSelector = field(default_factory=MemberSelector)


class HyperNodeSpec(Model, frozen=True, kw_only=True):
    """A HyperNode's tier and members. A lower tier has faster links."""

    tier: int = 0
    tier_name: str = ""
    members: tuple[Member, ...] = ()


class HyperNode(Model, frozen=True, kw_only=True):
    """A network domain, such as a rack or a spine."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: HyperNodeSpec = field(default_factory=HyperNodeSpec)


class NetworkTopology(Model, frozen=True, kw_only=True):
    """How far apart the pods of a group or sub-group may be."""

    mode: Literal["hard", "soft", ""] = HARD
    highest_tier_allowed: int | None = None
    highest_tier_name: str = ""


class SubGroupPolicy(Model, frozen=True, kw_only=True):
    """Divides the selected pods of a group into sub-groups, by the values of some labels."""

    name: str = ""
    network_topology: NetworkTopology | None = None
    sub_group_size: Int32 = 1
    min_sub_groups: Int32 = 0
    label_selector: LabelSelector | None = None
    match_label_keys: tuple[str, ...] = ()


HYPER_NODES: Final = Kind(
    "topology.volcano.sh/v1alpha1", "HyperNode", "hypernodes", namespaced=False, optional=True, type=HyperNode
)
