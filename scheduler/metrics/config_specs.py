"""Berth's metrics for the active configuration and for shadow profiles."""

from __future__ import annotations

from scheduler.metrics.instruments import Spec

CONFIG_RELOADS = Spec(
    "berth_config_reloads_total",
    "ALPHA",
    "Number of configuration reloads, by source (file or resource) and by result (success or rejected).",
    labels=("source", "result"),
)
CONFIG_LAST_SUCCESS = Spec(
    "berth_config_last_reload_success_timestamp_seconds",
    "ALPHA",
    "Unix time of the last successful configuration reload, by source.",
    labels=("source",),
)
CONFIG_INFO = Spec(
    "berth_config_info",
    "ALPHA",
    "A metric with a constant '1' value labeled by the hash of the active configuration.",
    labels=("hash",),
)
CONFIG_RESTART_REQUIRED = Spec(
    "berth_config_restart_required",
    "ALPHA",
    "1 if the configuration file has a change that takes effect only after a restart, 0 if not.",
)
SHADOW_DECISIONS = Spec(
    "berth_shadow_decisions_total",
    "ALPHA",
    "Number of decisions compared with those of a shadow profile, by profile and verdict.",
    labels=("profile", "verdict"),
)
