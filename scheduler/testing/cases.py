"""Runs single decisions, one case per line, in the format of the differential tests' oracle.

A case is {"id", "config": KubeSchedulerConfiguration or null, "objects": [...], "pod": Pod}. All nodes are scored,
regardless of the configured percentage. Optional keys add to the result:

- "sampling": true adds "sampled", the number of nodes that a few attempts evaluate with the configured percentage.
- "events": [{"old", "new"}] adds "hints", the plugins' queueing hints for those events.
- "binding": one of `binding.BEHAVIORS` adds "bound", the result of the binding cycle.

A case with a "conf" key is a Volcano session instead; see `volcano_cases`.
"""

from __future__ import annotations

import logging
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.defaults import apply_defaults
from scheduler.api.objects import Pod
from scheduler.api.resources import KINDS
from scheduler.assembly.declarations import watched_kinds
from scheduler.assembly.profiles import build_profiles
from scheduler.cache.state import ClusterState
from scheduler.config.errors import ConfigError
from scheduler.config.load import default_config, load_config
from scheduler.cycle import outcome
from scheduler.cycle.algorithm import Algorithm, Decision, FitError, NoNodesError
from scheduler.cycle.outcome import Failure
from scheduler.explain.record import DecisionRecord, failed, gated, record
from scheduler.framework.handle import Handle
from scheduler.framework.runtime.post_filter import run_post_filters
from scheduler.framework.status import PluginError
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.testing.binding import BEHAVIORS, CaseWriters, end_of
from scheduler.testing.deallocations import with_deallocations
from scheduler.testing.hints import hints_of
from scheduler.testing.reservations import reservations
from scheduler.testing.warmup import fill, warm_up

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.api.kinds import Kind
    from scheduler.cache.pods import PodInfo
    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.framework.handle import Factory
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

_SAMPLING_ATTEMPTS = 3
"""Each attempt starts at the node where the previous one stopped."""


class CaseError(ValueError):
    """A case that can't be read."""


class _Read(NamedTuple):
    """A parsed case."""

    state: ClusterState
    profile: Profile
    pod: PodInfo
    writers: CaseWriters
    percentage: int
    """The percentageOfNodesToScore for a profile that does not set its own."""


class CaseRunner:
    """Decides cases, calling `checked` (the self-check hook) with each decision.

    With `warm`, extra decisions are made while the state is built, so that the case is decided with warm caches.
    """

    def __init__(
        self,
        registry: Mapping[str, Factory],
        gates: FeatureGates,
        *,
        checked: Callable[[Profile, PodInfo, Decision], None] | None = None,
        warm: bool = False,
    ) -> None:
        self._warm = warm
        self._registry = registry
        self._gates = gates
        self._checked = checked
        self._metrics = SchedulerMetrics(gates=gates.enabled)

    def run_line(self, line: str | bytes) -> dict[str, Any]:
        """Decide the case on one JSON line and return the result to print. Invalid input sets its "error" key."""
        try:
            case = msgspec.json.decode(line)
        except (msgspec.DecodeError, RecursionError) as exc:
            return {"id": None, "error": f"case: {exc}"}
        if not isinstance(case, dict):
            return {"id": None, "error": "case: not a JSON object"}
        decision: dict[str, Any] = {"id": case.get("id")}
        try:
            if "conf" in case:
                return decision | self._run_volcano(case)
            decision |= {"feasible": {}, "infeasible": {}, "best": []}
            read = self._read(case)
            return {**decision, **msgspec.to_builtins(self._decide(read)), **_extras(case, read)}
        except (CaseError, ConfigError) as exc:
            return {**decision, "error": str(exc)}
        except Exception as exc:  # one failing case must not stop the others
            log.exception("Case %s failed", case.get("id"))
            return {**decision, "error": f"{type(exc).__name__}: {exc}"}

    def run(self, case: Mapping[str, Any]) -> DecisionRecord:
        """Decide a case. Raises CaseError or ConfigError if it is invalid."""
        return self._decide(self._read(case))

    def _run_volcano(self, case: Mapping[str, Any]) -> dict[str, Any]:
        from scheduler.testing.volcano_cases import kinds_of, run_case

        if not isinstance(case["conf"], str):
            raise CaseError("conf: expected the text of a scheduler.conf")
        kinds = kinds_of(case["conf"])
        objects = [_decoded(f"objects[{index}]", value, kinds) for index, value in enumerate(_list(case, "objects"))]
        return run_case(case["conf"], filter(None, objects), self._registry, self._gates, self._metrics)

    def _read(self, case: Mapping[str, Any]) -> _Read:
        state = ClusterState(self._gates.release)
        config = self._config(case.get("config"))
        writers = _writers(state, case.get("binding"))
        handle = Handle(state, writers, self._gates.enabled, metrics=self._metrics, volume_writer=writers)
        profiles = build_profiles(config, self._registry, handle, source="config")
        kinds = list(watched_kinds(profiles.values()))
        decoded = [_decoded(f"objects[{index}]", value, kinds) for index, value in enumerate(_list(case, "objects"))]
        pod = _decoded("pod", _named(case.get("pod")))
        if not isinstance(pod, Pod):
            raise CaseError("pod: not a Pod")
        for member in (pod, *(item for item in decoded if isinstance(item, Pod))):
            handle.pod_index.on_pod(None, member)
            handle.pod_index.on_finished(None, member)
        info = state.info(pod)
        profile = profiles.get(info.scheduler_name)
        if profile is None:
            raise CaseError(f'pod: no profile for schedulerName "{info.scheduler_name}"')
        rehearse = partial(warm_up, state, profile, info) if self._warm else None
        fill(state, decoded, profiles, rehearse, ordered=case.get("sampling") is True)
        state.pending.set(info)
        if info.nominated_node_name:
            state.nominations.add(info, info.nominated_node_name)
        return _Read(state, profile, info, writers, config.percentage_of_nodes_to_score or 0)

    def _config(self, config: Any) -> KubeSchedulerConfiguration:
        if config is None:
            loaded = default_config(feature_gates=self._gates)
        else:
            loaded = load_config(config, source="config", known_plugins=self._registry, feature_gates=self._gates)
        if loaded.extenders:
            raise CaseError("config: extenders are not supported in a case")
        return loaded

    def _decide(self, read: _Read) -> DecisionRecord:
        state, profile, pod = read.state, read.profile, read.pod
        for gate in profile.pre_enqueue:
            status = gate.pre_enqueue(pod)
            if status is not None:
                return gated(status.by(gate.name))
        begun: list[Decision] = []
        algorithm = Algorithm(state, all_nodes=True)
        try:
            algorithm.decide(profile, pod, details=True, observe=begun.append)
            failure = None
        except NoNodesError as exc:
            return failed(Failure(outcome.UNSCHEDULABLE, str(exc)))
        except FitError as exc:
            plugins = frozenset(exc.rejections.rejecting_plugins())
            message = exc.rejections.message(_post_filter_message(profile, begun[0]))
            failure = Failure(outcome.UNSCHEDULABLE, message, plugins)
        except PluginError as exc:
            failure = outcome.error(str(exc))
        # A failed attempt has no decision to compare.
        if begun and self._checked is not None and (failure is None or failure.rejected):
            self._checked(profile, pod, begun[0])
            if failure is None:  # also check the faster path without details, which a live scheduler takes
                self._checked(profile, pod, Algorithm(state, all_nodes=True).decide(profile, pod))
        if not begun:
            return failed(failure or outcome.error(""))
        held = reservations(profile, begun[0]) if failure is None else {}
        return replace(record(begun[0], failure), reserve=held, postfilter=with_deallocations(profile, begun[0]))


def _extras(case: Mapping[str, Any], read: _Read) -> dict[str, Any]:
    """Return the optional results that a case requests."""
    found: dict[str, Any] = {}
    if case.get("sampling") is True:
        found["sampled"] = _sampled(read)
    if changes := [
        _change(f"events[{index}]", value, read.profile) for index, value in enumerate(_list(case, "events"))
    ]:
        found["hints"] = hints_of(read.state, read.profile, read.pod, changes)
    if case.get("binding"):
        with suppress(NoNodesError, FitError, PluginError):
            decision = Algorithm(read.state, all_nodes=True).decide(read.profile, read.pod)
            found["bound"] = end_of(read.profile, decision, read.writers)
    return found


def _writers(state: ClusterState, behavior: Any) -> CaseWriters:
    if behavior and behavior not in BEHAVIORS:
        raise CaseError(f"binding: {behavior!r}: expected one of {', '.join(BEHAVIORS)}")
    return CaseWriters(state, behavior or "")


def _sampled(read: _Read) -> list[dict[str, int]]:
    """Return the evaluated and feasible node counts of each attempt; both are 0 if the pod is rejected."""
    algorithm = Algorithm(read.state, percentage_of_nodes_to_score=read.percentage)
    found = []
    for _ in range(_SAMPLING_ATTEMPTS):
        one = {"evaluated": 0, "feasible": 0}
        with suppress(NoNodesError, FitError, PluginError):
            decision = algorithm.decide(read.profile, read.pod)
            one = {"evaluated": decision.evaluated, "feasible": len(decision.feasible)}
        found.append(one)
    return found


def _change(place: str, value: Any, profile: Profile) -> tuple[Any, Any]:
    """Return an event's object before and after; either may be None."""
    if not isinstance(value, dict):
        raise CaseError(f"{place}: not an object")
    named = [(f"{place}.{key}", value.get(key)) for key in ("old", "new")]
    kinds = list(watched_kinds([profile]))
    old, new = (None if item is None else _decoded(where, item, kinds) for where, item in named)
    if old is None and new is None:
        raise CaseError(f"{place}: neither old nor new is of a kind that scheduling reads")
    return old, new


def _list(case: Mapping[str, Any], key: str) -> list[Any]:
    value = case.get(key)
    if value is None:
        return []
    if not isinstance(value, list):
        raise CaseError(f"{key}: not a list")
    return value


def _post_filter_message(profile: Profile, decision: Decision) -> str:
    return run_post_filters(profile.post_filter, decision.cycle).message if profile.post_filter else ""


def _named(pod: Any) -> Any:
    """Add the apiVersion and kind that a case's pod may omit."""
    return {"apiVersion": "v1", "kind": "Pod", **pod} if isinstance(pod, dict) else pod


def _decoded(place: str, value: Any, kinds: Iterable[Kind[Any]] = ()) -> Any:
    """Decode an object. Return None if its kind is neither built in nor one of `kinds`."""
    if not isinstance(value, dict):
        raise CaseError(f"{place}: not an object")
    names = str(value.get("apiVersion")), str(value.get("kind"))
    try:
        if names in KINDS:
            return decode_as(KINDS[names], apply_defaults(value))
        for kind in kinds:
            if (kind.resource.api_version, kind.resource.kind) == names:
                return kind.stored(value)
        return None
    except DecodeError as exc:
        raise CaseError(f"{place}: {value.get('kind')}: {exc}") from exc
