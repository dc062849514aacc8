"""The plugin's arguments (scheduler-plugins apis/config/v1)."""

from __future__ import annotations

from typing import Final, Literal, Self

import msgspec
from msgspec.structs import replace

from scheduler import sdk

STRATEGIES: Final = ("LeastAllocated", "MostAllocated", "BalancedAllocation", "LeastNUMANodes")
_MAX_WEIGHT: Final = 1 << 48
"""Weighted scores must add up within 64 bits."""


class ResourceWeight(msgspec.Struct, frozen=True):
    """A resource's weight in the score. Weights below 1 count as 1."""

    name: str = ""
    weight: int = 0


class ScoringStrategy(msgspec.Struct, frozen=True):
    """How nodes are ranked. Requested resources that are not listed have weight 1."""

    type: str = ""
    resources: tuple[ResourceWeight, ...] = ()


class CacheArgs(msgspec.Struct, frozen=True, rename="camel"):
    """The settings of the over-reserve cache."""

    foreign_pods_detect: Literal["None", "All", "OnlyExclusiveResources"] = "All"
    resync_method: Literal["Autodetect", "All", "OnlyExclusiveResources"] = "Autodetect"
    informer_mode: Literal["Shared", "Dedicated"] = "Dedicated"
    resync_scope: Literal["All", "OnlyResources"] = "All"


class NodeResourceTopologyMatchArgs(sdk.PluginArgs, frozen=True):
    """`discard_reserved_nodes` takes precedence over the cache, which a positive resync period enables."""

    scoring_strategy: ScoringStrategy = ScoringStrategy("LeastAllocated")
    cache_resync_period_seconds: int = 0
    discard_reserved_nodes: bool = False
    cache: CacheArgs = CacheArgs()
    preemption_mode: str = "Disabled"

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Return the arguments with the default resources and weights."""
        del gates
        listed = self.scoring_strategy.resources or (ResourceWeight("cpu"), ResourceWeight("memory"))
        resources = tuple(replace(each, weight=each.weight or 1) for each in listed)
        return replace(self, scoring_strategy=replace(self.scoring_strategy, resources=resources))

    def validate(self, path: str, gates: sdk.FeatureGates) -> list[sdk.FieldError]:
        """Return the invalid and unsupported values."""
        del gates
        errors, strategy, mode = [], self.scoring_strategy, self.preemption_mode
        if strategy.type not in STRATEGIES:
            detail = f"invalid ScoringStrategyType: use one of {', '.join(STRATEGIES)}"
            errors.append(sdk.invalid(f"{path}.scoringStrategy.type", strategy.type, detail))
        errors += [
            sdk.invalid(f"{path}.scoringStrategy.resources[{index}].weight", each.weight, "must be at most 2^48")
            for index, each in enumerate(strategy.resources)
            if each.weight > _MAX_WEIGHT
        ]
        if mode != "Disabled":
            problem = "Berth does not preempt for NUMA alignment" if mode == "Enabled" else "invalid PreemptionMode"
            errors.append(sdk.invalid(f"{path}.preemptionMode", mode, f"{problem}: use Disabled"))
        return errors
