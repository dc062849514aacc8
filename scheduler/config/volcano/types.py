"""The parsed form of Volcano's scheduler.conf."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import TYPE_CHECKING, Any, Final

from scheduler.config.duration import Duration
from scheduler.config.volcano import vendors

if TYPE_CHECKING:
    from scheduler.config.secret import Secret

CHART_CONF: Final = "default"
"""The value of `berth simulate --volcano-conf` that stands for the conf of Volcano's chart."""
DEFAULT_SCHEDULER_NAME: Final = "volcano"
SKIP_VERIFY: Final = "tls.insecureSkipVerify"


class Switch(StrEnum):
    """A plugin switch. Volcano spells some `enable...` and others `enabled...`."""

    JOB_ORDER = "enableJobOrder"
    HIERARCHY = "enableHierarchy"
    JOB_READY = "enableJobReady"
    JOB_PIPELINED = "enableJobPipelined"
    TASK_ORDER = "enableTaskOrder"
    PREEMPTABLE = "enablePreemptable"
    RECLAIMABLE = "enableReclaimable"
    PREEMPTIVE = "enablePreemptive"
    QUEUE_ORDER = "enableQueueOrder"
    CLUSTER_ORDER = "enabledClusterOrder"
    PREDICATE = "enablePredicate"
    BEST_NODE = "enableBestNode"
    NODE_ORDER = "enableNodeOrder"
    TARGET_JOB = "enableTargetJob"
    RESERVED_NODES = "enableReservedNodes"
    JOB_ENQUEUED = "enableJobEnqueued"
    VICTIM = "enabledVictim"
    JOB_STARVING = "enableJobStarving"
    OVERUSED = "enabledOverused"
    ALLOCATABLE = "enabledAllocatable"
    HYPER_NODE_ORDER = "enabledHyperNodeOrder"
    SUB_JOB_READY = "enabledSubJobReady"
    SUB_JOB_PIPELINED = "enabledSubJobPipelined"
    SUB_JOB_ORDER = "enabledSubJobOrder"
    HYPER_NODE_GRADIENT = "enabledHyperNodeGradient"


_SWITCH_DEFAULTS: Final = {switch.value: switch not in {Switch.HIERARCHY, Switch.CLUSTER_ORDER} for switch in Switch}
_BOOLEAN_STRINGS: Final = {
    **dict.fromkeys(("1", "t", "T", "true", "True", "TRUE"), True),
    **dict.fromkeys(("0", "f", "F", "false", "False", "FALSE"), False),
}


def as_bool(value: object) -> bool | None:
    """Convert a boolean, or a string that Go's strconv.ParseBool accepts. Return None for anything else."""
    if isinstance(value, str):
        return _BOOLEAN_STRINGS.get(value)
    return value if isinstance(value, bool) else None


class Arguments(Mapping[str, Any]):
    """The arguments of a plugin or action. As in Volcano, a getter returns the default for a wrongly typed value."""

    def __init__(self, values: Mapping[str, Any] | None = None) -> None:
        self._values = dict(values or {})

    def __getitem__(self, key: str) -> Any:
        return self._values[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def __repr__(self) -> str:
        return f"Arguments({self._values!r})"

    def get_int(self, key: str, default: int) -> int:
        """Return an integer argument. `2.0` and `"2"` are not integers."""
        value = self.get(key)
        return value if type(value) is int else default

    def get_float(self, key: str, default: float) -> float:
        """Return an integer or float argument."""
        value = self.get(key)
        return value if isinstance(value, float) else float(value) if type(value) is int else default

    def get_bool(self, key: str, default: bool) -> bool:
        """Return a boolean argument, which may be quoted."""
        value = as_bool(self.get(key))
        return default if value is None else value

    def get_str(self, key: str, default: str = "") -> str:
        """Return a string argument."""
        value = self.get(key)
        return value if isinstance(value, str) else default

    def section(self, key: str) -> Arguments:
        """Return the arguments that are nested under a key, which may be none."""
        value = self.get(key)
        return Arguments(value if isinstance(value, dict) else None)


@dataclass(frozen=True)
class PluginOption:
    """One plugin of a tier. `switches` holds only those that the file sets."""

    name: str
    switches: Mapping[str, bool] = field(default_factory=dict)
    arguments: Arguments = field(default_factory=Arguments)

    def enabled(self, switch: str) -> bool:
        """Return whether a `Switch` is on. Raises KeyError for a name that is not a switch."""
        return self.switches.get(switch, _SWITCH_DEFAULTS[switch])


@dataclass(frozen=True)
class MetricsSource:
    """The section `metrics`. Only the type `prometheus` has an `address`; `prometheus_adaptor` asks the API server."""

    type: str
    address: Secret | None = None
    interval: Duration = Duration.of_seconds(30)  # noqa: RUF009 - it is immutable
    verify: bool = True

    def to_document(self) -> dict[str, str]:
        """Return the section as plain values, without credentials."""
        document = {"type": self.type, "interval": str(self.interval)}
        if self.address is not None:
            document |= {"address": str(self.address), SKIP_VERIFY: str(not self.verify).lower()}
        return document


@dataclass(frozen=True)
class VolcanoConf:
    """A validated scheduler.conf. `warnings` lists the parts of the file that have no effect."""

    actions: tuple[str, ...]
    tiers: tuple[tuple[PluginOption, ...], ...] = ()
    configurations: Mapping[str, Arguments] = field(default_factory=dict)
    warnings: tuple[str, ...] = field(default=(), compare=False)
    vendor_plugins: tuple[str, ...] = ()
    """The vendors' GPU and NPU plugins that the file lists and that Berth skips."""
    metrics: MetricsSource | None = None
    """Where the usage plugin reads load, if it is listed and has a source."""

    @property
    def plugins(self) -> tuple[PluginOption, ...]:
        """The plugins of all tiers, in order."""
        return tuple(option for tier in self.tiers for option in tier)

    def plugin(self, name: str) -> PluginOption | None:
        """Return the first entry of a plugin, or None if no tier lists it."""
        return next((option for option in self.plugins if option.name == name), None)

    def vendor_notice(self, resources: Iterable[str]) -> str:
        """Return the warning for a pod that requests `resources`, or "" if no skipped plugin concerns them."""
        return vendors.notice(self.vendor_plugins, resources) if self.vendor_plugins else ""

    def action_arguments(self, action: str) -> Arguments:
        """Return the arguments of an action, which may be empty."""
        return self.configurations.get(action, Arguments())

    def to_document(self) -> dict[str, Any]:
        """Return the conf as plain values in the file's layout."""
        document: dict[str, Any] = {
            "actions": ", ".join(self.actions),
            "tiers": [{"plugins": [_entry(o.name, o.arguments, o.switches) for o in tier]} for tier in self.tiers],
        }
        if self.configurations:
            document["configurations"] = [_entry(name, values, {}) for name, values in self.configurations.items()]
        if self.metrics is not None:
            document["metrics"] = self.metrics.to_document()
        return document


def _entry(name: str, arguments: Arguments, switches: Mapping[str, bool]) -> dict[str, Any]:
    return {"name": name, **switches, **({"arguments": dict(arguments)} if arguments else {})}
