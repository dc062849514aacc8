"""Reads the input of `berth simulate --volcano-conf`. Imported only if that flag is given."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.assembly.volcano_settings import volcano_profile
from scheduler.cli.errors import warn
from scheduler.cli.simulate.inputs import UsageError, read_declared
from scheduler.cli.simulate.snapshot import save_snapshot
from scheduler.config.volcano.load import DEFAULT_CONF, load_conf, parse_conf
from scheduler.config.volcano.types import CHART_CONF, VolcanoConf
from scheduler.simulate.volcano.inputs import check_objects, trim_objects, with_volcano_kinds
from scheduler.simulate.whatif.parse import parse_scale
from scheduler.simulate.whatif.scale import Scale
from scheduler.simulate.world import key_of
from scheduler.volcano.kinds import JOBS

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.api.kinds import Kind
    from scheduler.cli.simulate.inputs import Given
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.progress import Progress


def with_confs(configs: list[Given], paths: list[str]) -> list[Given]:
    """Pair the configurations with the confs; a single one applies to both sides. Raises ConfigError."""
    confs = {path: _load(path) for path in paths}
    for path, conf in confs.items():
        volcano_profile(conf, path)  # so that an invalid argument is reported with its file
        for warning in conf.warnings:
            warn(warning)
    sides = (0, -1)[: max(len(configs), len(paths))]
    return [replace(configs[side], volcano=confs[paths[side]]) for side in sides]


def _load(path: str) -> VolcanoConf:
    return parse_conf(DEFAULT_CONF) if path == CHART_CONF and not Path(path).exists() else load_conf(path)


def save_trimmed(
    namespace: argparse.Namespace, manifests: Manifests, declared: Sequence[Kind[Any]], progress: Progress
) -> int:
    """Write a snapshot with trimmed Volcano objects. Kinds that plugins have `declared` stay whole."""
    return save_snapshot(namespace, manifests, progress, trim_objects(manifests.as_read()[0], declared))


def read_objects(
    namespace: argparse.Namespace, manifests: Manifests, declared: Sequence[Kind[Any]], configs: Sequence[Given] = ()
) -> None:
    """Add the objects of Volcano's kinds, of the `declared` kinds, and of those that the confs in `configs` read.

    Raises ConfigError, ManifestError or UsageError.
    """
    confs = [given.volcano for given in configs if given.volcano is not None]
    read_declared(namespace, manifests, with_volcano_kinds(declared, confs))
    check_objects(manifests, namespace.volcano_scheduler_name, confs)
    jobs = [key_of(item) for item in manifests.objects if isinstance(item, JOBS.resource.type)]
    for scale in (
        parse_scale(value, manifests.custom.catalog) for flag, value in namespace.changes if flag == "--scale"
    ):
        if not isinstance(scale, Scale):
            continue
        if scale.kind == "Job" and any(name == scale.name and scale.namespace in ("", where) for where, name in jobs):
            raise UsageError(f"--scale cannot change the Volcano Job {scale.name}: edit the replicas of its tasks")
