"""Volcano's actions and plugins: which of them Berth implements, and the arguments that each reads."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.config.duration import Duration
from scheduler.config.volcano.types import as_bool

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.config.volcano.types import Arguments


class ArgumentType(NamedTuple):
    """The values that Volcano accepts for an argument. It ignores any other value."""

    description: str
    accepts: Callable[[Any], bool]


def _is_int(value: object) -> bool:
    return type(value) is int and -(2**63) <= value < 2**63


def _is_number(value: object) -> bool:
    return _is_int(value) or (isinstance(value, float) and math.isfinite(value))


def _is_positive_duration(value: object) -> bool:
    try:
        return isinstance(value, str) and Duration.parse(value).nanoseconds > 0
    except ValueError:
        return False


_INT: Final = ArgumentType("an integer", _is_int)
_COUNT: Final = ArgumentType("a non-negative integer", lambda value: _is_int(value) and value >= 0)
_FACTOR: Final = ArgumentType("a number of at least 1", lambda value: _is_number(value) and value >= 1)
_BOOL: Final = ArgumentType("true or false", lambda value: as_bool(value) is not None)
_STRING: Final = ArgumentType("a string", lambda value: isinstance(value, str))
_LIST: Final = ArgumentType("a list", lambda value: isinstance(value, list))
_DURATION: Final = ArgumentType('a positive duration such as "1h30m"', _is_positive_duration)

_ERROR_CACHE: Final = {"predicateErrorCacheEnable": _BOOL}
_PREDICATES: Final = (
    "NodeAffinity", "NodePorts", "TaintToleration", "PodAffinity", "NodeVolumeLimits", "VolumeZone",
    "PodTopologySpread", "VolumeBinding", "Cache",
)  # fmt: skip
_SCORERS: Final = (
    "leastrequested", "mostrequested", "balancedresource", "nodeaffinity", "podaffinity", "tainttoleration",
    "imagelocality", "podtopologyspread",
)  # fmt: skip

LEAST_STRANDED: Final = "leaststranded"

ACTIONS: Final[Mapping[str, Mapping[str, ArgumentType]]] = {
    "enqueue": {},
    "allocate": _ERROR_CACHE,
    "backfill": _ERROR_CACHE,
    "preempt": {
        **_ERROR_CACHE,
        "enableTopologyAwarePreemption": _BOOL,
        "topologyAwarePreemptWorkerNum": _INT,
        "minCandidateNodesPercentage": _INT,
        "minCandidateNodesAbsolute": _INT,
        "maxCandidateNodesAbsolute": _INT,
    },
    "reclaim": _ERROR_CACHE,
}
PLUGINS: Final[Mapping[str, Mapping[str, ArgumentType]]] = {
    "binpack": {"binpack.weight": _INT, "binpack.cpu": _COUNT, "binpack.memory": _COUNT, "binpack.resources": _STRING},
    "capacity": {
        "ancestorReclaimLevel": _COUNT,
        "capacity.DynamicResourceAllocationEnable": _BOOL,
        "capacity.DRAConsumableCapacityEnable": _BOOL,
    },
    "conformance": {},
    "drf": {},
    "gang": {},
    LEAST_STRANDED: {"leaststranded.weight": _COUNT},
    "nodegroup": {"strict": _BOOL, "enablePreferredOrder": _BOOL},
    "nodeorder": {f"{name}.weight": _INT for name in _SCORERS},
    "overcommit": {"overcommit-factor": _FACTOR},
    "pdb": {},
    "predicates": {
        **{f"predicate.{name}Enable": _BOOL for name in _PREDICATES},
        "volumebinding.weight": _INT,
        "volumebinding.bindTimeoutSeconds": _INT,
        "volumebinding.shape": _LIST,
        "dynamicresources.filterTimeoutSeconds": _COUNT,
    },
    "priority": {},
    "proportion": {},
    "resourcequota": {},
    "sla": {"sla-waiting-time": _DURATION},
}
ALIASES: Final = {"LeastStranded": LEAST_STRANDED}
"""Berth's own plugins, by their names in ordinary profiles."""

UNSUPPORTED_ACTIONS: Final = ("gangpreempt", "gangreclaim", "shuffle")
UNSUPPORTED_PLUGINS: Final = (
    "cdp", "deviceshare", "extender", "network-topology-aware", "numa-aware", "rescheduling", "resource-strategy-fit",
    "task-topology", "tdm", "usage",
)  # fmt: skip
UNSUPPORTED_OPTIONS: Final = {
    ("drf", "enableHierarchy"): "hierarchical drf",
    ("preempt", "enableTopologyAwarePreemption"): "topology-aware preemption",
    ("capacity", "capacity.DynamicResourceAllocationEnable"): "queue quotas for DRA devices",
    ("capacity", "capacity.DRAConsumableCapacityEnable"): "queue quotas for DRA devices",
}
"""Switches and arguments that must not be true, and the feature that each enables."""


def argument_types(name: str, arguments: Arguments) -> Mapping[str, ArgumentType]:
    """Return the arguments that an action or plugin reads. binpack has a weight for each resource that it lists."""
    if name == "binpack":
        resources = filter(None, map(str.strip, arguments.get_str("binpack.resources").split(",")))
        return {**PLUGINS[name], **{f"binpack.resources.{resource}": _COUNT for resource in resources}}
    return ACTIONS[name] if name in ACTIONS else PLUGINS[name]
