"""Adds the content of a snapshot to a simulation's input."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.meta import Model
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.snapshot.annotation_filter import has_plugin_packages
from scheduler.simulate.snapshot.devices import DEVICE_KINDS
from scheduler.simulate.workloads import Workload

if TYPE_CHECKING:
    from io import BufferedReader

    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.snapshot.archive import About


def take_snapshot(found: Manifests, source: str, stream: BufferedReader, progress: Progress) -> None:
    """Add the objects of a snapshot to `found`. Raises ManifestError."""
    from scheduler.simulate.snapshot.archive import read_snapshot

    about, items = read_snapshot(stream, source, progress=progress)
    found.left_out.update(about.left_out)
    found.snapshots[source] = about
    _report_omissions(found, source, about)
    for place, item in items:
        if isinstance(item, DEVICE_KINDS) and not about.includes_devices:
            continue  # only its name was saved, and a claim without requests would fit everywhere
        if isinstance(item, Model):
            found.add(place, item)
        elif isinstance(item, Workload):
            found.add_workload(item)
        elif isinstance(item.get("apiVersion"), str) and isinstance(item.get("kind"), str):
            # Not read as a document: a snapshot must not supply a configuration.
            found.set_aside(place, item)
            found.skipped[item["kind"]] += 1
        else:
            raise ManifestError(f"{place}: every object needs an apiVersion and a kind")


def _report_omissions(found: Manifests, source: str, about: About) -> None:
    found.findings += about.findings
    for plural, meaning in about.left_out.items():
        found.findings.append(found.noted(source, f"{source} was taken without {plural}: {meaning}."))
    if not about.includes_workloads:
        sentence = f"{source} is from release 0.1: it has no workloads, admission settings or plugin annotations."
        found.findings.append(found.noted(source, sentence))
    elif (about.anonymized or about.omitted_annotations) and has_plugin_packages():
        advice = "take it without --anonymize" if about.anonymized else "save them with --keep-annotation"
        message = f"omits annotations; if an installed plugin reads them, {advice}"
        found.findings.append(Finding(FindingKind.NOT_SIMULATED, source, message))
    if not about.includes_devices:
        sentence = f"{source} predates device support: it has no ResourceSlices, claims, templates or class selectors."
        found.findings.append(found.noted(source, sentence))
