"""Offers `berth simulate --make-room` below the explanation of a pod or gang that lacks resources or devices."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING, Final

from scheduler.api.type_names import COSCHEDULING_GANGS, KUBERNETES_GANGS, VOLCANO_GANGS
from scheduler.config.volcano.types import CHART_CONF, DEFAULT_SCHEDULER_NAME

if TYPE_CHECKING:
    import argparse
    from collections.abc import Iterable, Iterator

    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import GroupExplanation

_SHORTAGES: Final = ("Insufficient ", "Too many pods", "cannot allocate all claims")
"""The parts of the filters' reasons that moves can remove."""
_COSCHEDULING: Final = (
    "--set=profiles[0].plugins.multiPoint.enabled[Coscheduling].weight=0",
    "--set=profiles[0].plugins.queueSort={enabled: [{name: Coscheduling}], disabled: [{name: '*'}]}",
)


def offer_for_pod(flags: argparse.Namespace, explanation: PodExplanation) -> None:
    """Print the command if the pod, or its gang, waits for room."""
    if (evaluation := explanation.evaluation) is None or explanation.pod.node:
        return
    rejected = evaluation.why_not.rejected if evaluation.why_not is not None else ()
    group = evaluation.group
    if _lacks_room(reason for each in rejected for reason in each.reasons) or (group and _waits_for_room(group)):
        scheduler = explanation.scheduler or explanation.pod.profile or flags.volcano_scheduler_name
        _print(flags, _settings(flags, group, scheduler), f"pod/{explanation.pod.pod}")


def offer_for_group(flags: argparse.Namespace, group: GroupExplanation) -> None:
    """Print the command if the gang waits for room."""
    if _waits_for_room(group):
        _print(flags, _settings(flags, group, flags.volcano_scheduler_name), f"podgroup/{group.group}")


def _lacks_room(reasons: Iterable[str]) -> bool:
    return any(shortage in reason for reason in reasons for shortage in _SHORTAGES)


def _waits_for_room(group: GroupExplanation) -> bool:
    return group.result == "Unschedulable" and _lacks_room(each.reason for each in group.members)


def _settings(flags: argparse.Namespace, group: GroupExplanation | None, volcano_name: str) -> Iterator[str]:
    """Yield the user's flags, and those that `berth explain` assumes for a kind of gang."""
    yield from (f"--{name}={value}" for name in ("kubeconfig", "context", "config") if (value := getattr(flags, name)))
    yield from (f"--feature-gates={gates}" for gates in flags.feature_gates)
    api_group = group.api_group if group is not None else ""
    if group is not None and api_group == KUBERNETES_GANGS and not flags.feature_gates:
        topology = ",TopologyAwareWorkloadScheduling=true" if group.topology_key else ""
        yield f"--feature-gates=GenericWorkload=true{topology}"
    if api_group == COSCHEDULING_GANGS and not flags.config:
        yield from _COSCHEDULING
    if api_group == VOLCANO_GANGS or flags.volcano_conf:
        yield f"--volcano-conf={flags.volcano_conf or CHART_CONF}"
        name = volcano_name if api_group == VOLCANO_GANGS else flags.volcano_scheduler_name
        if name != DEFAULT_SCHEDULER_NAME:
            yield f"--volcano-scheduler-name={name}"


def _print(flags: argparse.Namespace, settings: Iterable[str], goal: str) -> None:
    sources = ["--from-cluster"] if flags.from_cluster or not flags.filename else []
    sources += [f"--filename={path}" for path in flags.filename]
    line = shlex.join(["berth", "simulate", *sources, *settings, "--make-room", goal])
    if flags.output == "table" and line.isprintable():
        print(f"\nTo plan moves that make room for it:\n  {line}")
