"""The result types of plugins and extension points, other than `Status`."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import msgspec
import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.status import Code, Status

Codes = npt.NDArray[np.unsignedinteger[Any]]
"""A filter's result for each node: 0 if the pod fits, otherwise a code that the plugin's `status` explains."""
Scores = npt.NDArray[np.int64]
"""A score for each node."""


class NodeNames(msgspec.Struct, frozen=True):
    """A PreFilter result that restricts filtering to these nodes."""

    names: frozenset[str]


@dataclass(frozen=True, slots=True)
class Eviction:
    """A preemption candidate: a node, its victims by importance, and how many violate a disruption budget.

    `memo` caches derived values, since consecutive attempts mostly share their candidates.
    """

    node: str
    victims: tuple[PodInfo, ...]
    violations: int = 0
    memo: dict[str, Any] = field(default_factory=dict, compare=False, repr=False)


class PostFilterResult(msgspec.Struct, frozen=True):
    """A PostFilter result. `nominated_node` is a name, "" to clear the nomination, or None to leave it.

    For explanations, `candidates` are the nodes considered and `ties` those as good as the chosen one. Pods in
    `cleared` lose their nomination to it.
    """

    status: Status
    nominated_node: str | None = None
    victims: tuple[PodInfo, ...] = ()
    candidates: tuple[Eviction, ...] = ()
    ties: tuple[Eviction, ...] = ()
    cleared: tuple[PodInfo, ...] = ()


class PostFilterOutcome(msgspec.Struct, frozen=True):
    """The combined result of the PostFilter plugins.

    - `message`: appended to the fit error.
    - `nominated_node`: a name, "" to clear the nomination, or None to leave it.
    - `plugin`: the first to reject the pod, or the one whose rejection or error ended the run.
    - `speaker`: the first to reject it with a reason; "" if none did or another ended the run.
    - `result`: the result of the last plugin called.
    """

    code: Code
    message: str
    nominated_node: str | None
    plugin: str = ""
    result: PostFilterResult | None = None
    speaker: str = ""


class PluginScores:
    """One plugin's raw and weighted scores, in the order of `Cycle.feasible`. `weighted` is `normalized * weight`."""

    __slots__ = ("name", "raw", "weight", "weighted")

    def __init__(self, name: str, raw: Scores, weighted: Scores, weight: int = 1) -> None:
        self.name = name
        self.raw = raw
        self.weighted = weighted
        self.weight = weight

    @property
    def normalized(self) -> Scores:
        """The scores before they were weighted."""
        return self.weighted if self.weight == 1 else self.weighted // self.weight
