"""`berth simulate --snapshot`: saves the fields that scheduling reads to a file."""

from __future__ import annotations

import os
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from scheduler.cli.errors import OK, note, warn
from scheduler.config.flags import pinned_release

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Sequence
    from typing import BinaryIO

    from scheduler.api.meta import Model
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.snapshot.archive import About
    from scheduler.simulate.snapshot.described import DescribedInput
    from scheduler.simulate.snapshot.pseudonyms import Pseudonyms


def save_snapshot(
    namespace: argparse.Namespace, manifests: Manifests, progress: Progress, objects: Sequence[Model] | None = None
) -> int:
    """Write the snapshot atomically and print a summary of its content. Raises OSError.

    `objects` replaces the objects of `manifests`.
    """
    from scheduler.simulate.inputs.declared import declared_name
    from scheduler.simulate.snapshot.annotation_filter import has_plugin_packages
    from scheduler.simulate.snapshot.archive import write_snapshot
    from scheduler.simulate.snapshot.described import FROZEN
    from scheduler.simulate.snapshot.devices import DEVICES

    # Findings on unread kinds are restored from `left_out`.
    findings = [
        each
        for each in manifests.findings
        if not each.message.endswith(tuple(f": {text}." for text in manifests.left_out.values()))
    ]
    patterns = getattr(namespace, "keep_annotations", None) or (["*"] if has_plugin_packages() else [])
    as_read, workloads = manifests.as_read()
    written: list[tuple[About, Pseudonyms | None]] = []

    def write(out: BinaryIO) -> None:
        taken = datetime.now(tz=UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        written.append(
            write_snapshot(
                out,
                as_read if objects is None else objects,
                taken=taken,
                left_out=manifests.left_out,
                anonymize=namespace.anonymize,
                progress=progress,
                workloads=workloads,
                findings=findings,
                keep_annotations=patterns,
                described=_described(manifests, anonymize=namespace.anonymize),
                declared_kinds=[] if namespace.anonymize else [*map(declared_name, manifests.declared_kinds)],
                release=pinned_release(namespace) or manifests.release,
            )
        )

    target = Path(namespace.snapshot)
    _write_atomically(target, write)
    about, names = written[0]
    if names is not None and namespace.pseudonyms:
        listed = msgspec.json.format(msgspec.json.encode(names.by_kind()), indent=2) + b"\n"
        _write_atomically(Path(namespace.pseudonyms), lambda out: out.write(listed))
    for remark in manifests.notes:
        note(remark)
    if DEVICES in about.left_out and DEVICES not in manifests.left_out:
        warn(f"{target} has no devices: {about.left_out[DEVICES]}")
    for finding in about.findings:
        if finding.message == FROZEN:
            warn(f"{target}: {finding}")
    if about.plugin_annotations:
        note(f"Saved annotations for plugins (select with --keep-annotation): {', '.join(about.plugin_annotations)}")
    counts = ", ".join(f"{count:,} {plural}" for plural, count in about.counts.items())
    size = target.stat().st_size
    size_text = f"{size / 2**20:.1f} MiB" if size >= 2**20 else f"{size / 2**10:.0f} KiB"
    replaced = f", {names.counts().total():,} names replaced" if names is not None else ""
    note(f"{target}: {counts or 'nothing'} ({size_text}{replaced})")
    return OK


def _described(manifests: Manifests, *, anonymize: bool) -> DescribedInput | None:
    from scheduler.simulate.inputs.snapshots import described_input

    if (described := described_input(manifests, anonymize=anonymize)) is None:
        return None
    from scheduler.simulate.volcano.job_spec import Job

    return replace(described, object_types={("batch.volcano.sh/v1alpha1", "Job"): Job})


def _write_atomically(target: Path, write: Callable[[BinaryIO], object]) -> None:
    """Write a file that only its owner can read, through a temporary file so that it never appears incomplete."""
    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        with os.fdopen(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as out:
            write(out)
        temporary.replace(target)
    finally:
        with suppress(FileNotFoundError):
            temporary.unlink()
