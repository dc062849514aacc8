"""Reads and validates the settings of a scheduler process."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from scheduler.assembly.configuration import all_plugins, check_plugins, own_document, read_document, supported_gates
from scheduler.config.bursts import EVENT_DELAY, INTERVAL
from scheduler.config.flags import pinned_release
from scheduler.config.ineffective import ineffective_settings
from scheduler.config.load import load_config
from scheduler.config.options import apply_flags
from scheduler.config.recording import BYTES, RECORDS
from scheduler.config.timeouts import (
    MAX_RESERVED_NODES,
    RECONCILE_PERIOD,
    RESERVATION_TIMEOUT,
    STALL_TIMEOUT,
    YIELD_TIMEOUT,
)
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Mapping

    from scheduler.assembly.volcano_settings import VolcanoSettings
    from scheduler.config.options import Options
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.framework.handle import Factory


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """The configuration, the command-line options and the plugin registry.

    - `document`: the configuration as JSON values, before defaulting. `source` is its file, or "".
    - `warnings`: messages to log at startup.
    - `random_seed`: the seed for tie-breaking; None gives each process a different one.
    - `records`, `record_bytes`: limits on the number and size of recorded attempts; 0 in either disables recording.
    - `annotate`: whether records are written to pod annotations.
    - `grace`: the seconds that in-flight binds get at shutdown.
    - `burst_interval`: the maximum seconds between batches of work during a burst (`pacing.Pacer`).
    - `burst_event_delay`: the maximum seconds that events are delayed during a burst.
    - `scheduler_profiles`: whether SchedulerProfiles are applied.
    - `stall_timeout`: the seconds after which a stuck scheduler exits, or 0 for never.
    - `reconcile_period`: the seconds between comparisons of the cache with the API server, or 0 for none.
    - `volcano`: the Volcano profile, if enabled.
    - `context`: the kubeconfig context, or "" for the current one.
    - `yield_timeout`: the seconds that a pod may wait for other schedulers before its bind, or 0 for none.
    - `max_reserved_nodes`: the percentage of the nodes that may be reserved against other schedulers, or 0 for none.
    - `reservation_timeout`: the seconds after which a reservation ends.
    - `upstream_pod_reasons`: whether waiting pods get the reasons of Volcano and scheduler-plugins.
    """

    config: KubeSchedulerConfiguration
    options: Options
    registry: Mapping[str, Factory]
    document: Mapping[str, Any] = msgspec.field(default_factory=own_document)
    source: str = ""
    warnings: tuple[str, ...] = ()
    self_check: bool = False
    random_seed: int | None = None
    records: int = RECORDS
    record_bytes: int = BYTES
    annotate: bool = False
    grace: float = 20.0
    burst_interval: float = INTERVAL
    burst_event_delay: float = EVENT_DELAY
    scheduler_profiles: bool = False
    stall_timeout: float = STALL_TIMEOUT
    reconcile_period: float = RECONCILE_PERIOD
    volcano: VolcanoSettings | None = None
    context: str = ""
    yield_timeout: float = YIELD_TIMEOUT
    max_reserved_nodes: int = MAX_RESERVED_NODES
    reservation_timeout: float = RESERVATION_TIMEOUT
    upstream_pod_reasons: bool = False

    def with_gates_of(self, release: Release) -> Settings:
        """Return the settings with the feature gates of another release. Raises FeatureGateError."""
        gates = self.options.feature_gates
        kept = [warning for warning in self.warnings if warning not in gates.warnings()]
        gates = gates.at(release)
        return replace(self, options=replace(self.options, feature_gates=gates), warnings=(*gates.warnings(), *kept))

    def emulating(self, release: Release) -> Settings:
        """Return the settings with the gates and the default plugins of another release. Raises ValueError."""
        moved = self.with_gates_of(release)
        gates = moved.options.feature_gates
        loaded = load_config(self.document, source=self.source, known_plugins=self.registry, feature_gates=gates)
        nodes = loaded.percentage_of_nodes_to_score
        config = replace(self.config, profiles=loaded.profiles, percentage_of_nodes_to_score=nodes)
        check_plugins(config, gates=gates, registry=self.registry, source=self.source)
        return replace(moved, config=config)


def read_settings(
    namespace: argparse.Namespace,
    *,
    adjusted: Callable[[KubeSchedulerConfiguration], KubeSchedulerConfiguration] = lambda config: config,
) -> Settings:
    """Build settings from kube-scheduler's flags, leaving Berth's own settings at their defaults.

    `namespace` must have `config` and `feature_gates`, and may have other kube-scheduler flags. `adjusted` modifies the
    configuration before its plugins are validated. Warnings concern feature gates and ignored settings.

    Raises ConfigError, FeatureGateError, OSError, or ValueError for a plugin that cannot be loaded.
    """
    gates, warnings = supported_gates(namespace.feature_gates or (), pinned_release(namespace) or BASE_RELEASE)
    registry = all_plugins()
    source = namespace.config or ""
    document = read_document(source)
    loaded = load_config(document, source=source, known_plugins=registry, feature_gates=gates)
    config, options = apply_flags(loaded, namespace)
    config = adjusted(config)
    check_plugins(config, gates=gates, registry=registry, source=source)
    warnings += ineffective_settings(document, source)
    return Settings(
        config=config, options=options, registry=registry, document=document, source=source, warnings=tuple(warnings)
    )
