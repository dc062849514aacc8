"""Answers `berth explain pod` and `berth pending` from the cluster's objects, for any scheduler's pods."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from scheduler.api.times import format_time
from scheduler.api.type_names import VOLCANO_GANGS
from scheduler.assembly.configuration import all_plugins
from scheduler.assembly.errors import ManifestError
from scheduler.cli import groups, remote
from scheduler.cli.errors import note, warn
from scheduler.config.flags import pinned_release
from scheduler.config.load import default_config
from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME as VOLCANO
from scheduler.explain.explanation import attributed, explain
from scheduler.explain.reported import REPORTED, reported_pod
from scheduler.simulate.gang_kinds import groups_of
from scheduler.simulate.inputs import live
from scheduler.simulate.inputs.declared import extra_kinds
from scheduler.simulate.local_explain import LocalCluster, pod_among
from scheduler.version import emulated_for

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.api.meta import Model
    from scheduler.api.objects import Pod
    from scheduler.cli.local_profile import LocalConfig
    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import PendingGroup


async def evaluate_pod(flags: argparse.Namespace, local: LocalConfig, namespace: str, name: str) -> PodExplanation:
    """Evaluate a pod in this process. Raises ManifestError or ConfigError."""
    objects, local = await _read(flags, local)
    pod = pod_among(objects, namespace, name)
    if pod.spec.scheduler_name == flags.volcano_scheduler_name and not _has_profile(local, pod.spec.scheduler_name):
        assumed = f"the Volcano conf {flags.volcano_conf}" if flags.volcano_conf else "Volcano's default conf"
        return attributed((await groups.load(flags)).pod(namespace, name), pod, assumed)
    if not pod.spec.node_name and (member := await _evaluate_member(flags, pod)) is not None:
        profile = f"the configuration {local.source}" if local.source else "kube-scheduler's default profile"
        return attributed(member, pod, profile)
    cluster = LocalCluster(objects, {pod.spec.scheduler_name}, *local)
    explanation = cluster.pod(pod, asked=flags.node)
    for text in cluster.notes():
        note(text)
    return explanation


async def _evaluate_member(flags: argparse.Namespace, pod: Pod) -> PodExplanation | None:
    if not groups_of(pod).keys() - {VOLCANO_GANGS}:
        return None
    return (await groups.load_gangs(flags)).member(pod.metadata.namespace, pod.metadata.name)


def report_pod(pod: Pod) -> PodExplanation:
    """Return an explanation that has only what the pod itself says."""
    return attributed(explain(reported_pod(pod), time=format_time(time.time()), source=REPORTED), pod, "")


async def evaluate_pending(
    flags: argparse.Namespace, local: LocalConfig, pending: Sequence[PendingGroup]
) -> tuple[PendingGroup, ...]:
    """Return the groups with a local evaluation of each, or unchanged if that is impossible. Raises ConfigError."""
    # Volcano's queues and sessions decide about its pods, so an ordinary profile would name the wrong causes.
    excluded = () if _has_profile(local, VOLCANO) else (VOLCANO,)
    skipped = tuple(group for group in pending if group.profile in excluded)
    if not (wanted := [group for group in pending if group.profile not in excluded]):
        return skipped
    try:
        objects, local = await _read(flags, local)
        cluster = LocalCluster(objects, {group.profile for group in wanted}, *local)
    except ManifestError as exc:
        remote.warn_not_evaluated(exc)
        return tuple(pending)
    evaluated = cluster.pending(wanted)
    for text in cluster.notes():
        note(text)
    return (*evaluated, *skipped)


async def _read(flags: argparse.Namespace, local: LocalConfig) -> tuple[list[Model], LocalConfig]:
    """Return the objects that the configuration reads, and the gates of their release. Print what was not read."""
    pinned = pinned_release(flags)
    config = local.config or default_config(feature_gates=local.gates)
    kinds = extra_kinds([(config, local.source)], all_plugins(), local.gates)
    found = await live.read_cluster(flags.kubeconfig, flags.context, finished_members=bool(kinds), emulated=pinned)
    declared, notes = await live.read_kinds(flags.kubeconfig, flags.context, kinds) if kinds else ([], [])
    if found.version.warning:
        warn(found.version.warning)
    for text in (*found.notes, *notes):
        note(text)
    gates = local.gates.at(emulated_for(found.version.release, pinned))
    return [*found.objects, *declared], local._replace(gates=gates)


def _has_profile(local: LocalConfig, name: str) -> bool:
    profiles = local.config.profiles if local.config is not None else ()
    return any(profile.scheduler_name == name for profile in profiles)
