"""Feature gates of each emulated kube-scheduler: stage, default, lock, dependencies; parsing `--feature-gates`.

Source: kubernetes pkg/features/kube_features.go and its neighbours, component-base featuregate/feature_gate.go.
Defaults are those at the compatibility version that kube-scheduler starts with, which is the previous release.
"""

from __future__ import annotations

import functools
from importlib import resources
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.config.errors import closest
from scheduler.version import BASE_RELEASE, RELEASES, Release, release_text

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

ALL_ALPHA: Final = "AllAlpha"
ALL_BETA: Final = "AllBeta"

_NO_EFFECT: Final = "None. The gate changes only kube-scheduler's internals."

#: What each scheduler gate does when it is on. `make reference` writes these texts to docs/reference-gates.md.
GATE_EFFECTS: Final[Mapping[str, str]] = {
    "CompositePodGroup": "Pod groups can be nested in CompositePodGroups.",
    "DRAAdminAccess": "A claim can request administrative access to devices that are in use.",
    "DRAConsumableCapacity": "Several claims can share the capacity of one device.",
    "DRADerivedAttributes": "Device allocation supports derived attributes.",
    "DRADeviceBindingConditions": "A bind waits for the binding conditions of the pod's devices.",
    "DRADeviceCompatibilityGroups": "Devices that share counters must have a compatibility group in common.",
    "DRADeviceTaintRules": "DeviceTaintRules add taints to devices.",
    "DRADeviceTaints": "A tainted device is allocated only to claims that tolerate the taint.",
    "DRAExtendedResource": "Devices can satisfy requests for extended resources.",
    "DRAExtendedResourceCapacity": "A DeviceClass can set the capacity that its extended resource consumes.",
    "DRAFractionalCapacityRange": "The range of a capacity request policy can be fractional.",
    "DRAListTypeAttributes": "Device attributes can be lists.",
    "DRANodeAllocatableResources": "Devices can provide a node's allocatable resources.",
    "DRAOptionalNodeOperations": "A device can declare that it needs no preparation on the node.",
    "DRAPartitionableDevices": "Partitions of a device consume shared counters.",
    "DRAPreemption": "A pod can preempt other pods for their devices.",
    "DRAPrioritizedList": "A device request can list alternatives in order of preference.",
    "DRAResourceClaimDeviceStatus": "Drivers report the status of devices in their claims.",
    "DRASchedulerFilterTimeout": "The search for devices on a node has a time limit.",
    "DRASharedConsumableCapacity": "The capacity that a claim requests can be drawn from shared counters.",
    "DRAWorkloadResourceClaims": "A claim can be reserved for a whole PodGroup.",
    "DynamicResourceAllocation": "The scheduler allocates devices to ResourceClaims.",
    "GenericWorkload": "The pods of a Kubernetes PodGroup are scheduled together (docs/gangs.md).",
    "InPlacePodLevelResourcesVerticalScaling": "Pod-level resources can be resized while the pod runs.",
    "InPlacePodVerticalScaling": "Container resources can be resized while the pod runs.",
    "InPlacePodVerticalScalingSchedulerPreemption": "Berth reports deferred resizes, but does not preempt for them.",
    "InterPodAffinityHostnameFastPath": _NO_EFFECT,
    "MatchLabelKeysInPodTopologySpread": "Spread constraints use `matchLabelKeys`.",
    "NodeDeclaredFeatures": "A node must declare the features that the pod needs.",
    "NodeInclusionPolicyInPodTopologySpread": "Spread constraints use `nodeAffinityPolicy` and `nodeTaintsPolicy`.",
    "NominatedNodeNameForExpectation": "A pod that waits at Permit or PreBind is nominated to its node.",
    "OpportunisticBatching": "Only the batching metrics change (docs/differences.md).",
    "PodGroupPreemptionPolicy": "A PodGroup can set its own preemption policy.",
    "PodLevelResources": "A pod can request resources as a whole.",
    "SchedulerAsyncAPICalls": _NO_EFFECT,
    "SchedulerAsyncPreemption": "If false, all victims are deleted at once and the preemptor is not gated meanwhile.",
    "SchedulerPopFromBackoffQ": "Pods in backoff are tried when the active queue is empty.",
    "SchedulerPreQueueingHints": _NO_EFFECT,
    "StorageCapacityScoring": "VolumeBinding scores nodes by storage capacity.",
    "TaintTolerationComparisonOperators": "Tolerations accept the operators `Lt` and `Gt`.",
    "TopologyAwareWorkloadScheduling": "A PodGroup can be placed within one topology domain (docs/gangs.md).",
    "VolumeAttributesClass": "Volume binding considers a claim's VolumeAttributesClass.",
    "VolumeLimitScaling": "A node can be rejected for lacking a volume's CSI driver.",
}

#: Gates that kube-scheduler's own code (pkg/scheduler) asks about; the others concern other components only.
SCHEDULER_GATES: Final = frozenset(GATE_EFFECTS)

#: The scheduler gates that Berth accepts with either value. It implements both behaviours, or the gate changes only
#: kube-scheduler's internals and not its decisions.
SWITCHABLE_GATES: Final = frozenset(
    {
        "DRAFractionalCapacityRange",
        "DRAListTypeAttributes",
        "DRAOptionalNodeOperations",
        "GenericWorkload",
        "InPlacePodVerticalScalingSchedulerPreemption",
        "InterPodAffinityHostnameFastPath",
        "MatchLabelKeysInPodTopologySpread",
        "NominatedNodeNameForExpectation",
        "OpportunisticBatching",
        "SchedulerAsyncAPICalls",
        "SchedulerAsyncPreemption",
        "SchedulerPopFromBackoffQ",
        "SchedulerPreQueueingHints",
        "StorageCapacityScoring",
        "TaintTolerationComparisonOperators",
        "TopologyAwareWorkloadScheduling",
        "VolumeLimitScaling",
    }
)

#: Removed gates whose feature another gate has taken over. Other removed gates keep their last default.
_MERGED_INTO: Final = {"PodGroupPreemptionPolicy": "GenericWorkload"}


class FeatureGateError(ValueError):
    """`--feature-gates` can't be accepted; the text is kube-scheduler's."""


class FeatureGate(msgspec.Struct, frozen=True, gc=False):
    """One gate: `stage` is ALPHA, BETA, GA or DEPRECATED; a locked gate can't leave its default."""

    name: str
    stage: str
    default: bool
    locked: bool
    requires: tuple[str, ...]


@functools.cache
def known_gates(release: Release = BASE_RELEASE) -> Mapping[str, FeatureGate]:
    """Return all gates that the kube-scheduler of one of `RELEASES` accepts, by name, in alphabetical order."""
    gates, file = {}, "feature_gates.txt"
    if release != BASE_RELEASE:
        gates, file = dict(known_gates()), f"feature_gates_{release_text(release)}.txt"
    for line in resources.files("scheduler.config").joinpath(file).read_text(encoding="utf-8").splitlines():
        match line.split():
            case ["#", *_]:
                pass
            case [name, "REMOVED"]:
                del gates[name]
            case columns:
                name, stage, default, lock, requires = columns
                needed = tuple(requires.split(",")) if requires != "-" else ()
                gates[name] = FeatureGate(name, stage, default == "true", lock == "locked", needed)
    return MappingProxyType(dict(sorted(gates.items())))


@functools.cache
def all_gates() -> Mapping[str, FeatureGate]:
    """Return the gates of all emulated releases by name, each as the first release that has it defines it."""
    return {name: gate for release in reversed(RELEASES) for name, gate in known_gates(release).items()}


class FeatureGates:
    """The emulated Kubernetes release, and which gates are on. Immutable.

    One `--feature-gates` must serve before and after a cluster's upgrade. So a value that only another emulated release
    accepts is ignored with a warning, where kube-scheduler would refuse to start.
    """

    def __init__(self, values: Mapping[str, bool] = MappingProxyType({}), release: Release = BASE_RELEASE) -> None:
        """Gates at the defaults of `release`, which is one of `RELEASES`, except for `values`.

        Raises FeatureGateError if a gate is unknown or locked, or needs one that is off.
        """
        self.explicit: Mapping[str, bool] = MappingProxyType(dict(values))
        self.release = release
        self._known = known_gates(release)
        _check_values(self.explicit)
        self._applied = {name: value for name, value in values.items() if _accepts(self._known, name, value)}
        self._enabled = _resolve(self._applied, release)

    def at(self, release: Release) -> FeatureGates:
        """Return the same explicit values over the defaults of another release. Raises FeatureGateError."""
        return FeatureGates(self.explicit, release)

    @classmethod
    def parse(cls, *texts: str, release: Release = BASE_RELEASE) -> FeatureGates:
        """Gates from values of `--feature-gates`: "A=true,B=false", names optionally prefixed with "kube:".

        Raises FeatureGateError with kube-scheduler's text.
        """
        pairs = [pair for text in texts for pair in text.split(",") if pair]
        prefixed = {":" in pair.partition("=")[0] for pair in pairs}
        if len(prefixed) > 1:
            raise FeatureGateError(
                "set kube feature gates with default empty prefix or kube: prefix consistently, do not mix use"
            )
        return cls(dict(_parse_pair(pair) for pair in pairs), release)

    def enabled(self, name: str) -> bool:
        """Return whether gate `name` is on. Raises KeyError if no emulated release has such a gate."""
        return self._enabled[name]

    def unsupported(self) -> list[str]:
        """Return "Name=value" for each changed scheduler gate that Berth supports only at its default."""
        values = {name: self._enabled[name] for name in self._known} | dict(self.explicit)
        return [
            f"{name}={_text(value)}"
            for name, value in values.items()
            if name in SCHEDULER_GATES - SWITCHABLE_GATES and value != self._known.get(name, all_gates()[name]).default
        ]

    def warnings(self) -> list[str]:
        """Return kube-scheduler's warnings for explicit GA and deprecated gates, and one for each ignored value."""
        stages = {"GA": "GA", "DEPRECATED": "deprecated"}
        settled = [
            f"setting {stages[self._known[name].stage]} feature gate. "
            f"It will be removed in a future release. {name}={_text(value)}"
            for name, value in self._applied.items()
            if self._known[name].stage in stages
        ]
        return settled + [
            f"feature gate {name}={_text(value)} has no effect: Kubernetes {release_text(self.release)} "
            + ("locks the gate" if name in self._known else "has no such gate")
            for name, value in self.explicit.items()
            if name not in self._applied
        ]

    def listing(self) -> str:
        """The scheduler's gates, one a line: value, stage, default, and whether the gate may be switched here."""
        lines = []
        for gate in self._known.values():
            if gate.name not in SCHEDULER_GATES:
                continue
            note = "locked" if gate.locked else "" if gate.name in SWITCHABLE_GATES else "default only"
            value = f"{gate.name}={_text(self._enabled[gate.name])}"
            lines.append(f"{value} ({gate.stage} - default={_text(gate.default)}) {note}".rstrip())
        return "\n".join(lines)


def _accepts(known: Mapping[str, FeatureGate], name: str, value: bool) -> bool:
    gate = known.get(name)
    return gate is not None and (not gate.locked or value == gate.default)


def _check_values(explicit: Mapping[str, bool]) -> None:
    """Raise FeatureGateError for the values that no emulated release accepts."""
    problems = []
    for name, value in explicit.items():
        if name not in all_gates():
            hint = closest(name, all_gates())
            problems.append(f"unrecognized feature gate: {name}{hint and f', {hint}'}")
        elif not any(_accepts(known_gates(release), name, value) for release in RELEASES):
            problems.append(
                f"cannot set feature gate {name} to {_text(value)}, feature is locked to {_text(not value)}"
            )
    if problems:
        raise _error(problems)


def _resolve(explicit: Mapping[str, bool], release: Release) -> Mapping[str, bool]:
    """Return the value of every gate of `all_gates`. A gate of a later release is off."""
    known, problems = known_gates(release), []
    enabled = {name: gate.default for name, gate in known.items()}
    for special, stage in ((ALL_ALPHA, "ALPHA"), (ALL_BETA, "BETA")):
        if special in explicit:
            enabled |= {
                gate.name: explicit[special]
                for gate in known.values()
                if gate.stage == stage and gate.name not in {ALL_ALPHA, ALL_BETA}
            }
    enabled |= explicit
    for gate in known.values():
        missing = [name for name in sorted(gate.requires) if not enabled[name]]
        if enabled[gate.name] and missing:
            listed = " ".join(missing)
            problems.append(f"{gate.name} is enabled, but depends on features that are disabled: [{listed}]")
    if problems:
        raise _error(problems)
    earlier = {name: gate.default for one in RELEASES if one < release for name, gate in known_gates(one).items()}
    earlier |= {name: enabled[successor] for name, successor in _MERGED_INTO.items()}
    return MappingProxyType(dict.fromkeys(all_gates(), False) | earlier | enabled)


def _error(problems: Iterable[str]) -> FeatureGateError:
    texts = list(problems)
    return FeatureGateError(texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]")


def _parse_pair(pair: str) -> tuple[str, bool]:
    key, equals, text = pair.partition("=")
    component, colon, name = key.strip().rpartition(":")
    if colon and component != "kube":
        raise FeatureGateError(f"component not registered: {component}")
    if not equals:
        raise FeatureGateError(f"missing bool value for {name}")
    value = parse_bool(text.strip())
    if value is None:
        text = text.strip()
        problem = f'strconv.ParseBool: parsing "{text}": invalid syntax'
        raise FeatureGateError(f"invalid value of {name}={text}, err: {problem}")
    return name, value


def parse_bool(text: str) -> bool | None:
    """Parse `text` like Go's strconv.ParseBool; return None if it is invalid."""
    if text in {"1", "t", "T", "true", "TRUE", "True"}:
        return True
    if text in {"0", "f", "F", "false", "FALSE", "False"}:
        return False
    return None


def _text(value: bool) -> str:
    return "true" if value else "false"
