"""Finds the settings of Kubernetes 1.38 that Berth accepts but does not implement."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.config.decode import decode_struct
from scheduler.config.plugins import DEFERRED_POD_SCHEDULING, enabled_names
from scheduler.config.types import KubeSchedulerConfiguration

if TYPE_CHECKING:
    from collections.abc import Mapping


def ineffective_settings(document: Mapping[str, Any], source: str = "") -> list[str]:
    """Return a warning for each such setting in a configuration that has loaded. Defaults cause none."""
    config = decode_struct(KubeSchedulerConfiguration, dict(document), path="", errors=[])
    percentages = {"": config.percentage_of_placements_to_score}
    warnings = []
    for index, profile in enumerate(config.profiles):
        percentages[f"profiles[{index}]."] = profile.percentage_of_placements_to_score
        if DEFERRED_POD_SCHEDULING in enabled_names(profile.plugins):
            problem = f"{DEFERRED_POD_SCHEDULING} is ignored: Berth does not preempt for deferred resizes"
            warnings.append(f"profiles[{index}].plugins: {problem}")
    warnings += [
        f"{path}percentageOfPlacementsToScore is ignored: Berth scores every placement"
        for path, percentage in percentages.items()
        if percentage not in (None, 0, 100)
    ]
    return [f"{source}: {warning}" if source else warning for warning in warnings]
