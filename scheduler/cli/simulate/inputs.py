"""Builds a simulation's objects, what-if changes and configuration from the flags."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.cli.simulate.flags import VOLCANO_NAME
from scheduler.config.flags import pinned_release

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.objects import Pod
    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.handle import Factory
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import Change, World

_DEFAULT_CONFIG: Final = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}


class UsageError(ValueError):
    """The flags are missing an input or conflict with each other."""


class Given(msgspec.Struct, frozen=True):
    """A configuration and its source. `takes_all` means that none was given, so every pending pod is scheduled."""

    config: KubeSchedulerConfiguration
    source: str
    takes_all: bool
    volcano: VolcanoConf | None = None
    warnings: tuple[str, ...] = ()


def check_usage(namespace: argparse.Namespace) -> None:
    """Raise UsageError if there is no input, or if the input, snapshot or comparison flags conflict."""
    if namespace.jsonl:
        _check_jsonl(namespace)
    if not (namespace.jsonl or namespace.filename or namespace.from_cluster):
        raise UsageError("nothing to read: pass -f FILE, --from-cluster or --jsonl (see berth simulate --help)")
    _check_snapshot(namespace)
    if _too_many_sides(namespace, len(namespace.configs)):
        raise UsageError("a comparison has two sides: pass two --config, or --compare and at most one")
    if namespace.compare and not (namespace.changes or namespace.settings):
        raise UsageError("--compare needs a change to compare with: --drain, --scale, --set or another (see --help)")
    if "moved" in namespace.fail_on and not compares(namespace):
        raise UsageError("--fail-on moved requires two --config, or --compare")
    if (namespace.kubeconfig or namespace.context) and not namespace.from_cluster:
        raise UsageError("--kubeconfig and --context require --from-cluster")


def _too_many_sides(namespace: argparse.Namespace, count: int) -> bool:
    """Return whether `count` configurations are too many. Only a replay compares more than two."""
    if namespace.compare:
        return count > 1
    return count > 2 and not getattr(namespace, "replay", None)  # Released callers pass a namespace without it.


def _check_snapshot(namespace: argparse.Namespace) -> None:
    if namespace.snapshot and (namespace.changes or namespace.settings or namespace.fail_on):
        raise UsageError("--snapshot saves the input as it is: omit changes, --set and --fail-on")
    if namespace.snapshot and (namespace.expect or namespace.self_check):
        raise UsageError("--snapshot schedules nothing: omit --expect and --self-check")
    if (namespace.anonymize or namespace.pseudonyms) and not (namespace.snapshot and namespace.anonymize):
        raise UsageError("--anonymize requires --snapshot FILE, and --pseudonyms requires both")
    if namespace.keep_annotations and (namespace.anonymize or not namespace.snapshot):
        raise UsageError("--keep-annotation requires --snapshot FILE, and cannot be used with --anonymize")


def _check_jsonl(namespace: argparse.Namespace) -> None:
    if namespace.filename or namespace.from_cluster or namespace.configs or namespace.changes:
        raise UsageError("--jsonl reads whole cases on standard input: omit all other inputs and changes")
    if namespace.expect or namespace.snapshot or namespace.settings or namespace.namespace:
        raise UsageError("--jsonl reads whole cases on standard input: omit --expect, --snapshot, --set and -n")
    if not set(namespace.fail_on) <= {"pending", "preemption"}:
        raise UsageError("--jsonl supports only --fail-on pending and --fail-on preemption")


def check_filling(namespace: argparse.Namespace) -> None:
    """Raise UsageError if `--fill` and its options, `-o html` or `--expect` conflict with other flags."""
    if namespace.fill and (compares(namespace) or namespace.snapshot or namespace.jsonl):
        raise UsageError("--fill runs a single simulation: omit --compare, a second --config, --snapshot and --jsonl")
    if namespace.output == "html" and (namespace.fill or compares(namespace)):
        raise UsageError("-o html shows where pods go: omit --fill, --compare and a second --config")
    if namespace.expect and (namespace.fill or compares(namespace)):
        raise UsageError("--expect checks pod placements: omit --fill, --compare and a second --config")
    if (namespace.fill_limit or namespace.at_least) and not namespace.fill:
        raise UsageError("--fill-limit and --at-least require --fill POD.yaml")
    if namespace.fill_limit and namespace.at_least and namespace.fill_limit < namespace.at_least:
        raise UsageError("--fill-limit is less than --at-least, so the check could never pass")


def check_volcano(namespace: argparse.Namespace) -> None:
    """Raise UsageError for flags that cannot work with the Volcano flags."""
    count = len(namespace.volcano_confs)
    if not count:
        if namespace.volcano_scheduler_name != VOLCANO_NAME:
            raise UsageError("--volcano-scheduler-name requires --volcano-conf FILE")
        return
    if _too_many_sides(namespace, count):
        raise UsageError("a comparison has two sides: pass two --volcano-conf, or --compare and one")
    for given, flag, reason in (
        (namespace.jsonl, "--jsonl", "each case has its own `conf` key"),
        (namespace.anonymize, "--anonymize", "PodGroups, Queues and Jobs cannot be anonymized"),
        (namespace.self_check, "--self-check", "it checks only ordinary profiles"),
    ):
        if given:
            raise UsageError(f"{flag} cannot be used with --volcano-conf: {reason}")


def read_pod(path: str) -> Pod:
    """Return a file's only pod, or a pod from the template of its only workload. Raises ManifestError."""
    from scheduler.simulate.inputs.manifests import Manifests

    return read_template(path, Manifests())[0]


def read_template(path: str, manifests: Manifests) -> tuple[Pod, Workload | None]:
    """Return the pod of a `--fill` file and its workload, and add its findings to `manifests`. Raises ManifestError."""
    from scheduler.cli.simulate.fill_input import read_fill_file, template_in

    return template_in(path, read_fill_file(path, manifests), manifests)


def compares(namespace: argparse.Namespace) -> bool:
    """Return whether the flags request a comparison of two sides."""
    return namespace.compare or 2 in (len(namespace.configs), len(namespace.volcano_confs))


def read_input(namespace: argparse.Namespace, progress: Progress) -> Manifests:
    """Read the live cluster if requested, and then the files, which override it. Raises ManifestError."""
    from scheduler.assembly.configuration import supported_gates
    from scheduler.simulate.inputs.manifests import Manifests, read_manifests

    gates, _ = supported_gates(getattr(namespace, "feature_gates", ()))  # Invalid gates fail before anything is read.
    found = Manifests()
    if namespace.from_cluster:
        from scheduler.simulate.inputs.live import read_cluster

        found.begin("the cluster")
        gangs = bool(namespace.volcano_confs) or gates.enabled("GenericWorkload")
        live = asyncio.run(
            read_cluster(
                namespace.kubeconfig,
                namespace.context,
                progress,
                finished_members=gangs,
                creation=True,
                emulated=pinned_release(namespace),
            )
        )
        for item in live.objects:
            found.add("the cluster", item)
        for workload in live.workloads:
            found.add_workload(workload)
        found.findings += [found.noted("the cluster", note) for note in live.notes]
        found.namespace = live.namespace
        if live.namespace not in ("", "default") and (namespace.filename or namespace.fill) and not namespace.namespace:
            found.notes.append(f"Manifests default to the context's namespace, {live.namespace}; -n selects another.")
        found.set_cluster_version(live.version)
        found.left_out.update(live.left_out)
    found.namespace = namespace.namespace or found.namespace
    read_manifests(namespace.filename, over=found, progress=progress, recursive=namespace.recursive)
    if namespace.from_cluster:
        from scheduler.simulate.inputs.live_described import add_described

        add_described(found, namespace.kubeconfig, namespace.context, progress)
    if "poddisruptionbudgets" in found.left_out and any(flag == "--drain" for flag, _ in namespace.changes):
        found.findings.append(found.noted("--drain", "Disruption budgets were not read, and may block the drain."))
    found.check_anonymized(has_other_input=bool(namespace.fill))
    return found


def read_declared(namespace: argparse.Namespace, manifests: Manifests, kinds: Sequence[Kind[Any]]) -> None:
    """Add the objects of plugin-declared kinds from the cluster and the files. Raises ManifestError."""
    from scheduler.simulate.inputs.rejections import missing_runtime_classes

    live: list[Any] = []
    if namespace.from_cluster and kinds:
        from scheduler.simulate.inputs.live import read_kinds

        live, notes = asyncio.run(read_kinds(namespace.kubeconfig, namespace.context, kinds))
        manifests.findings += [manifests.noted("the cluster", note) for note in notes]
    manifests.declare(kinds, live)
    if namespace.from_cluster:
        manifests.findings += missing_runtime_classes(manifests)


def input_world(manifests: Manifests) -> World:
    """Return a world of the input, before admission and controllers."""
    from scheduler.simulate.whatif.scale_described import DescribedObjects
    from scheduler.simulate.world import World

    world = World(manifests.objects, manifests.workloads.values(), now=time.time())
    described = world.index(DescribedObjects)
    described.inventory, described.decode = manifests.custom, manifests.decode_generated
    return world


def base_world(manifests: Manifests) -> tuple[World, list[str]]:
    """Return the world before any what-if change, with the workloads' missing pods created, and notes on those."""
    from scheduler.simulate.admission import AdmissionError
    from scheduler.simulate.inputs.manifests import ManifestError
    from scheduler.simulate.whatif.scale import make_missing_pods

    world = input_world(manifests)
    try:
        return world, make_missing_pods(world)
    except AdmissionError as exc:
        place = manifests.place_of(exc.pod)
        raise ManifestError(f"{place}: {exc}" if place else str(exc)) from exc


def changed_world(namespace: argparse.Namespace, manifests: Manifests) -> tuple[World, list[str]]:
    """Return the world with the what-if changes applied, and a description of each. Raises ChangeError."""
    world, notes = base_world(manifests)
    manifests.notes += notes
    replaced = [
        f"{count} object{'' if count == 1 else 's'} replaced by {source}"
        for source, count in manifests.replaced.items()
    ]
    changes = apply_changes(namespace, manifests, world)
    return world, [*replaced, *changes, *(f"set {text}" for text in namespace.settings)]


def apply_changes(namespace: argparse.Namespace, manifests: Manifests, world: World) -> list[str]:
    """Apply the what-if flags to a world, and return a description of each. Raises ChangeError."""
    descriptions = []
    for flag, value in namespace.changes:
        if flag == "--scale" and namespace.namespace and value.count("/") == 1:
            value = value.replace("/", f"/{namespace.namespace}/")
        descriptions.append(_change(flag, value, manifests).apply(world))
    return descriptions


def _change(flag: str, value: str, manifests: Manifests) -> Change:
    from scheduler.simulate.whatif import nodes, parse

    parsers: Mapping[str, Callable[[str], Change]] = {
        "--add-nodes": parse.parse_add_nodes,
        "--without-node": lambda text: nodes.WithoutNode(text, realistic=True),
        "--drain": lambda text: nodes.Drain(text, realistic=True),
        "--cordon": nodes.Cordon,
        "--uncordon": nodes.Uncordon,
        "--remove-taint": parse.parse_remove_taint,
        "--scale": lambda text: parse.parse_scale(text, manifests.custom.catalog),
        "--reschedule": nodes.Reschedule,
    }
    return parsers[flag](value)


def read_config(
    path: str,
    manifests: Manifests,
    settings: Sequence[str],
    registry: Mapping[str, Factory],
    gates: FeatureGates,
) -> Given:
    """Load the configuration from `path`, the input or the default, and apply `settings`. Raises ConfigError."""
    from scheduler.config.document import parse_document
    from scheduler.config.ineffective import ineffective_settings
    from scheduler.config.load import load_config
    from scheduler.simulate.inputs.files import read_text
    from scheduler.simulate.inputs.manifests import ManifestError
    from scheduler.simulate.inputs.settings import parse_setting, with_settings

    given: tuple[str, Any] | None = manifests.config
    if path:
        if given is not None:
            raise ManifestError(
                f"{given[0]}: the input has a KubeSchedulerConfiguration and --config names another one; pass only one"
            )
        given = (path, read_text(path))
    source, value = given if given is not None else ("", _DEFAULT_CONFIG)
    value = parse_document(value, source=source) if isinstance(value, str) else value
    if settings:
        if isinstance(value, dict):
            value = with_settings(value, [parse_setting(text) for text in settings])
        source = source or "--set"
    config = load_config(value, source=source, known_plugins=registry, feature_gates=gates)
    return Given(config, source, given is None, warnings=tuple(ineffective_settings(value, source)))
