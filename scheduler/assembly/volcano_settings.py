"""Reads and validates the settings of a Volcano profile."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.assembly.declarations import rbac_rules
from scheduler.cache.state import ClusterState
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.errors import ConfigError, plain
from scheduler.config.features import FeatureGates
from scheduler.config.volcano.flags import AUTO
from scheduler.framework.handle import Handle

if TYPE_CHECKING:
    import argparse
    from collections.abc import Iterable

    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.runtime.profile import Profile


class VolcanoSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The conf at startup, its file, the profile's scheduler name, and the value of --volcano-operator."""

    conf: VolcanoConf
    source: str
    name: str
    operator: str = AUTO

    @property
    def has_operator(self) -> bool:
        """Whether the operator may run."""
        return self.operator != "false"

    def rbac_rules(self, profiles: Iterable[Profile]) -> list[dict[str, list[str]]]:
        """Return the rules for `profiles` and this one, including those of the plugins that the conf lists."""
        from scheduler.volcano.kinds import OPERATOR_WRITES, WATCHES, WRITES

        profiles = [*profiles, volcano_profile(self.conf, self.source)]
        return rbac_rules(profiles, WATCHES, (*WRITES, *OPERATOR_WRITES) if self.has_operator else WRITES)


def read_volcano_settings(namespace: argparse.Namespace, config: KubeSchedulerConfiguration) -> VolcanoSettings | None:
    """Return the settings from `add_volcano_flags`, or None without --volcano-conf. Raises ValueError."""
    source, name, operator = (vars(namespace).get(f"volcano_{flag}") for flag in ("conf", "scheduler_name", "operator"))
    if source is None:
        if name is not None or operator is not None:
            raise ValueError(f"--volcano-{'operator' if operator else 'scheduler-name'} requires --volcano-conf")
        return None
    from scheduler.config.volcano.load import load_conf
    from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME

    name = DEFAULT_SCHEDULER_NAME if name is None else name
    if not source or not name:
        raise ValueError(f"--volcano-{'scheduler-name' if source else 'conf'} must not be empty")
    if any(profile.scheduler_name == name for profile in config.profiles):
        raise ValueError(f'--volcano-scheduler-name: "{name}" is already the name of a profile; choose another')
    conf = load_conf(source)
    volcano_profile(conf, source)
    return VolcanoSettings(conf=conf, source=source, name=name, operator=operator or AUTO)


def volcano_profile(conf: VolcanoConf, source: str) -> Profile:
    """Return the profile of a conf on an empty cluster, for its declarations. Raises ConfigError for bad arguments."""
    from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME
    from scheduler.volcano.cache import JobCache
    from scheduler.volcano.engine import Engine

    handle = Handle(ClusterState(), MemoryWriter(MemoryCluster()), FeatureGates().enabled)
    try:
        return Engine(conf, handle, DEFAULT_SCHEDULER_NAME, JobCache(handle.state, DEFAULT_SCHEDULER_NAME)).profile
    except ValueError as exc:
        raise ConfigError(source, [plain(str(exc))]) from exc
