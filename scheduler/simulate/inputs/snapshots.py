"""Adds the content of a snapshot to a simulation's input, and prepares an input's described part for one."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.api.decode import DecodeError
from scheduler.api.meta import Model
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.skew import parse_release
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.described import unread_finding
from scheduler.simulate.inputs.rejections import name_findings
from scheduler.simulate.kinds.documents import document_key
from scheduler.simulate.snapshot.annotation_filter import has_plugin_packages
from scheduler.simulate.snapshot.devices import DEVICE_KINDS
from scheduler.simulate.workloads import Workload
from scheduler.simulate.world import key_of
from scheduler.version import BASE_RELEASE

if TYPE_CHECKING:
    from collections.abc import Iterator
    from io import BufferedReader

    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.expansion import Expansion
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.snapshot.archive import About
    from scheduler.simulate.snapshot.described import DescribedInput


def take_snapshot(found: Manifests, source: str, stream: BufferedReader, progress: Progress) -> None:
    """Add the objects of a snapshot to `found`. Raises ManifestError."""
    from scheduler.simulate.snapshot.archive import read_snapshot

    about, items = read_snapshot(stream, source, progress=progress)
    found.left_out.update(about.left_out)
    found.snapshots[source] = about
    _report_omissions(found, source, about)
    if about.kubernetes_release:
        found.set_release(parse_release(about.kubernetes_release))
        if found.release != BASE_RELEASE:
            found.notes.append(f"{source} is from Kubernetes {about.kubernetes_release}.")
    for place, item in items:
        if isinstance(item, DEVICE_KINDS) and not about.includes_devices:
            continue  # only its name was saved, and a claim without requests would fit everywhere
        if isinstance(item, Model):
            found.add(place, item)
        elif isinstance(item, Workload):
            found.add_workload(item)
        elif isinstance(item.get("apiVersion"), str) and isinstance(item.get("kind"), str):
            _set_aside(found, place, item)  # Not read as a document: a snapshot must not supply a configuration.
        else:
            raise ManifestError(f"{place}: every object needs an apiVersion and a kind")


def _set_aside(found: Manifests, place: str, value: dict[str, Any]) -> None:
    from scheduler.simulate.snapshot.saved_documents import STATE, restored

    is_described = STATE in value
    if is_described:
        try:
            value, is_update = restored(value)
        except DecodeError as exc:
            raise ManifestError(f"{place}: {exc}") from exc
        if is_update:
            found.begin(found.source)
    found.set_aside(place, value, trimmed=is_described)
    found.skipped[value["kind"]] += 1


def described_input(found: Manifests, *, anonymize: bool) -> DescribedInput | None:
    """Return the described part of an input for `write_snapshot`, or None if it has none."""
    from scheduler.simulate.snapshot.described import DescribedInput

    if not found.custom.documents():
        return None
    given = {(type(item), key_of(item)) for item in found.as_read()[0]}

    def generated(expansion: Expansion) -> list[Model]:
        return [item for item in found.decode_generated(expansion.objects) if (type(item), key_of(item)) not in given]

    def findings(document: Document, expansion: Expansion) -> Iterator[Finding]:
        yield from expansion.findings
        for each in expansion.objects:
            # Anonymized pods lack Volcano's annotation, so the gang of a running object is not formed again.
            if not (anonymize and document.dumped and each["apiVersion"].startswith("scheduling.volcano.sh/")):
                yield unread_finding(document_key(each), each)
        if not anonymize:  # a pseudonym is always valid
            yield from name_findings(*document.key[1:])

    return DescribedInput(found.custom, generated, findings)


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
