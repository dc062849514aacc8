"""NodeResourcesAllocatable prefers small or large nodes, whatever runs on them. Source: pkg/noderesources."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Self

import msgspec
import numpy as np

from scheduler import sdk
from scheduler.contrib.scaling import min_max
from scheduler.sdk.resources import is_scalar

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable

_MAX_INT64: Final = 2**63 - 1
_STANDARD: Final = ("cpu", "memory", "ephemeral-storage")


class WeightedResource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A resource and its weight."""

    name: str = ""
    weight: int = 0


class NodeResourcesAllocatableArgs(sdk.PluginArgs, frozen=True):
    """`mode` is Least or Most. By default a milli-CPU weighs as much as a MiB."""

    resources: tuple[WeightedResource, ...] = ()
    mode: str = ""

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Fill in the mode and the resources."""
        del gates
        resources = self.resources or (WeightedResource("cpu", 1 << 20), WeightedResource("memory", 1))
        return msgspec.structs.replace(self, resources=resources, mode=self.mode or "Least")

    def validate(self, path: str, gates: sdk.FeatureGates) -> list[sdk.FieldError]:
        """Check the weights and the mode."""
        del gates
        errors = [
            sdk.invalid(
                f"{path}.resources[{index}].weight",
                each.weight,
                f"resource weight of {each.name} should be a positive value, got :{each.weight}",
            )
            for index, each in enumerate(self.resources)
            if not 0 < each.weight <= _MAX_INT64
        ]
        if self.mode not in ("Least", "Most"):
            errors.append(sdk.invalid(f"{path}.mode", self.mode, 'must be "Least" or "Most"'))
        return errors


class NodeResourcesAllocatable(sdk.ScorePlugin, sdk.ScoreExplainer):
    """Scores the weighted mean of a node's allocatable resources."""

    name = "NodeResourcesAllocatable"
    depends = sdk.Change.ALLOCATABLE
    sees_labels = False
    normalizes = True
    bounded = True

    def __init__(self, args: NodeResourcesAllocatableArgs, handle: sdk.Handle) -> None:
        del handle
        self._weights = {each.name: each.weight for each in args.resources}
        self._sign = -1 if args.mode == "Least" else 1

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Return the mean, negated for Least. The sum is exact, so a huge node cannot wrap around."""
        del cycle
        total = np.zeros(len(nodes), object)
        for name, weight in self._weights.items():
            if name in _STANDARD or is_scalar(name):  # Others, such as pods and storage, count as 0.
                total += nodes.allocatable(name).astype(object) * weight
        return np.asarray(total // sum(self._weights.values()), np.int64) * self._sign

    def score_key(self, cycle: sdk.Cycle) -> Hashable:
        """Share the scores among all pods."""
        del cycle
        return ()

    def normalize(self, cycle: sdk.Cycle, scores: sdk.Scores) -> sdk.Scores:
        """Scale the scores to 0..100."""
        del cycle
        return min_max(scores)

    def normalizer(self, cycle: sdk.Cycle) -> Callable[[sdk.Scores], sdk.Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return min_max

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Name the node whose size is preferred."""
        if pair.raw[0] == pair.raw[1]:
            return ""
        better = pair.state.nodes.name(pair.rows[pair.raw[1] > pair.raw[0]])
        return f"{better} is the {'smaller' if self._sign < 0 else 'larger'} node"
