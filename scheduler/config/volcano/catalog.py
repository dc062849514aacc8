"""Volcano's actions and plugins: which of them Berth implements, and the arguments that each reads."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api.quantity import QuantityError, milli_value
from scheduler.config.duration import Duration
from scheduler.config.volcano.types import as_bool

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.config.volcano.types import Arguments


class ArgumentType(NamedTuple):
    """The values that Volcano accepts for an argument. It ignores any other value. A mapping has `fields`."""

    description: str
    accepts: Callable[[Any], bool]
    fields: Mapping[str, ArgumentType] | None = None


def _is_int(value: object) -> bool:
    return type(value) is int and -(2**63) <= value < 2**63


def _is_number(value: object) -> bool:
    return _is_int(value) or (isinstance(value, float) and math.isfinite(value))


def _is_positive_duration(value: object) -> bool:
    try:
        return isinstance(value, str) and Duration.parse(value).nanoseconds > 0
    except ValueError:
        return False


def _is_amount(value: Any) -> bool:
    try:
        return milli_value(value) >= 0 if isinstance(value, str) else _is_int(value) and value >= 0
    except QuantityError:
        return False


_INT: Final = ArgumentType("an integer", _is_int)
_COUNT: Final = ArgumentType("a non-negative integer", lambda value: _is_int(value) and value >= 0)
_POSITIVE: Final = ArgumentType("a positive integer", lambda value: _is_int(value) and value > 0)
_RATIO: Final = ArgumentType("a non-negative number", lambda value: _is_number(value) and value >= 0)
_FACTOR: Final = ArgumentType("a number of at least 1", lambda value: _is_number(value) and value >= 1)
_BOOL: Final = ArgumentType("true or false", lambda value: as_bool(value) is not None)
_STRING: Final = ArgumentType("a string", lambda value: isinstance(value, str))
_LIST: Final = ArgumentType("a list", lambda value: isinstance(value, list))
DURATION: Final = ArgumentType('a positive duration such as "1h30m"', _is_positive_duration)
_POLICY: Final = ArgumentType("binpack or spread", lambda value: value in ("binpack", "spread", ""))
_MAPPING: Final = ArgumentType("a mapping", lambda value: isinstance(value, dict))
_PERCENT: Final = ArgumentType("an integer from 0 to 100", lambda value: _is_int(value) and 0 <= value <= 100)
_FRACTION: Final = ArgumentType("a number from 0 to 1", lambda value: _is_number(value) and 0 <= value <= 1)
_AMOUNT: Final = ArgumentType("a non-negative integer or quantity", _is_amount)

_ESTIMATOR: Final = {
    **dict.fromkeys(("request_ratio", "burst_ratio", "risk_threshold"), _FRACTION),
    "risk_factor": _FACTOR,
    **dict.fromkeys(("be_cpu", "be_mem"), _AMOUNT),
}
_ERROR_CACHE: Final = {"predicateErrorCacheEnable": _BOOL}
_GANG_EVICTION: Final = {"maxDomains": _POSITIVE, "allowWholeBundle": _BOOL}
_PREDICATES: Final = (
    "NodeAffinity", "NodePorts", "TaintToleration", "PodAffinity", "NodeVolumeLimits", "VolumeZone",
    "PodTopologySpread", "VolumeBinding", "Cache",
)  # fmt: skip
_SCORERS: Final = (
    "leastrequested", "mostrequested", "balancedresource", "nodeaffinity", "podaffinity", "tainttoleration",
    "imagelocality", "podtopologyspread",
)  # fmt: skip
_OTHER_DEVICE_SHARING: Final = {
    "GPUSharing": "older GPU sharing (volcano.sh/gpu-memory)",
    "GPUNumber": "older GPU sharing (volcano.sh/gpu-number)",
    "AscendMindClusterVNPU": "sharing of Ascend devices",
    "AscendHAMiVNPU": "sharing of Ascend devices",
}

LEAST_STRANDED: Final = "leaststranded"
NETWORK_TOPOLOGY: Final = "network-topology-aware"
RESOURCE_STRATEGY: Final = "resource-strategy-fit"
USAGE: Final = "usage"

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
    "gangpreempt": _GANG_EVICTION,
    "gangreclaim": _GANG_EVICTION,
}
PLUGINS: Final[Mapping[str, Mapping[str, ArgumentType]]] = {
    "binpack": {"binpack.weight": _INT, "binpack.cpu": _COUNT, "binpack.memory": _COUNT, "binpack.resources": _STRING},
    "capacity": {
        "ancestorReclaimLevel": _COUNT,
        "capacity.DynamicResourceAllocationEnable": _BOOL,
        "capacity.DRAConsumableCapacityEnable": _BOOL,
    },
    "cdp": {},
    "conformance": {},
    "deviceshare": {
        **{f"deviceshare.{name}Enable": _BOOL for name in ("VGPU", "NodeLock", *_OTHER_DEVICE_SHARING)},
        "deviceshare.OneContainerPerPod": _BOOL,
        "deviceshare.SchedulePolicy": _POLICY,
        "deviceshare.ScheduleWeight": _INT,
        "deviceshare.GPUExclusiveRules": _LIST,
        "deviceshare.KnownGeometriesCMName": _STRING,
        "deviceshare.KnownGeometriesCMNamespace": _STRING,
    },
    "drf": {},
    "gang": {},
    LEAST_STRANDED: {"leaststranded.weight": _COUNT},
    NETWORK_TOPOLOGY: {
        "weight": _COUNT,
        "hypernode.binpack.cpu": _COUNT,
        "hypernode.binpack.memory": _COUNT,
        "hypernode.binpack.resources": _STRING,
        "hypernode.binpack.normal-pod.enable": _BOOL,
        "hypernode.binpack.normal-pod.fading": _RATIO,
        "hypernode.gradient.evict.max-hypernodes": _POSITIVE,
    },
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
    RESOURCE_STRATEGY: {
        "resourceStrategyFitWeight": _COUNT,
        **dict.fromkeys(("resources", "sra", "proportional"), _MAPPING),  # see `strategy`
    },
    "resourcequota": {},
    "sla": {"sla-waiting-time": DURATION},
    "task-topology": {"task-topology.weight": _INT},
    USAGE: {
        **dict.fromkeys(("usage.weight", "cpu.weight", "memory.weight"), _COUNT),
        "thresholds": _MAPPING._replace(fields={"cpu": _PERCENT, "mem": _PERCENT}),
        "estimator": _MAPPING._replace(fields=_ESTIMATOR),
    },
}
ALIASES: Final = {"LeastStranded": LEAST_STRANDED}
"""Berth's own plugins, by their names in ordinary profiles."""

UNSUPPORTED_ACTIONS: Final = ("shuffle",)
UNSUPPORTED_PLUGINS: Final = ("extender", "numa-aware", "rescheduling", "tdm")
UNSUPPORTED_OPTIONS: Final = {
    ("drf", "enableHierarchy"): "hierarchical drf",
    ("preempt", "enableTopologyAwarePreemption"): "topology-aware preemption",
    ("capacity", "capacity.DynamicResourceAllocationEnable"): "queue quotas for DRA devices",
    ("capacity", "capacity.DRAConsumableCapacityEnable"): "queue quotas for DRA devices",
    **{("deviceshare", f"deviceshare.{name}Enable"): feature for name, feature in _OTHER_DEVICE_SHARING.items()},
    ("deviceshare", "deviceshare.GPUExclusiveRules"): "rules for exclusive GPUs",
}
"""Switches that must not be true and lists that must be empty, with the feature that each enables."""
REMOVED_KEYS: Final = {
    **{
        f"predicate.{name}Enable": f"Volcano no longer reads it, and Berth lacks the {_OTHER_DEVICE_SHARING[name]}"
        for name in ("GPUSharing", "GPUNumber")
    },
    **{
        f"predicate.{name}Enable": f"Volcano moved it to the deviceshare plugin, as deviceshare.{name}Enable"
        for name in ("VGPU", "NodeLock")
    },
    "predicate.ProportionalEnable": "Volcano moved it to the resource-strategy-fit plugin, as proportional.enable",
}
"""Arguments of earlier Volcano releases, and why each has no effect."""


def argument_types(name: str, arguments: Arguments) -> Mapping[str, ArgumentType]:
    """Return the arguments that an action or plugin reads. One that packs has a weight for each listed resource."""
    if key := {"binpack": "binpack.resources", NETWORK_TOPOLOGY: "hypernode.binpack.resources"}.get(name):
        resources = listed_names(arguments.get_str(key))
        return {**PLUGINS[name], **{f"{key}.{resource}": _COUNT for resource in resources}}
    return ACTIONS[name] if name in ACTIONS else PLUGINS[name]


def listed_names(text: str) -> list[str]:
    """Return the names in a comma-separated argument."""
    return list(filter(None, map(str.strip, text.split(","))))
