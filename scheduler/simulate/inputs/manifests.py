"""Reads Kubernetes objects from multi-document YAML or JSON, directories, standard input and snapshots."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api.meta import Model
from scheduler.api.names import generated_name
from scheduler.api.objects import Node, Pod
from scheduler.api.resources import resource_of
from scheduler.assembly.errors import ManifestError
from scheduler.config.load import is_scheduler_config
from scheduler.simulate.admission.apply import is_stored
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.inputs.collection import Manifests
from scheduler.simulate.inputs.decoding import decode_document, decode_workload
from scheduler.simulate.inputs.device_versions import to_v1, type_of, with_written_paths
from scheduler.simulate.inputs.field_checks import WorkloadFields, field_problems
from scheduler.simulate.inputs.history import mapping_at
from scheduler.simulate.inputs.rejections import name_findings, workload_findings
from scheduler.simulate.inputs.repeats import Repeats
from scheduler.simulate.inputs.sources import STDIN, Source
from scheduler.simulate.progress import unseen
from scheduler.simulate.workloads import REPLICA_SET, is_workload

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.progress import Progress

__all__ = ["STDIN", "ManifestError", "Manifests", "read_manifests"]

_LIST: Final = "List"


class _Reading(NamedTuple):
    """How to read a document. `own` permits modifying it. Without `repeats`, no object may appear twice."""

    own: bool
    repeats: Repeats | None = None


def read_manifests(
    paths: Iterable[str], *, over: Manifests | None = None, progress: Progress = unseen, recursive: bool = False
) -> Manifests:
    """Read files, directories and archives (their .yaml, .yml and .json files), "-" for standard input, and snapshots.

    Each input overrides the earlier ones and `over`. Raises ManifestError for an invalid or empty input.
    """
    found = over if over is not None else Manifests()
    empty = []
    for path in paths:
        found.begin(path)
        source, before = Source(path, found, progress), (found.count, found.config)
        if not _read_source(found, source, recursive=recursive) and source.name not in found.snapshots:
            raise ManifestError(f"{source.name}: empty; it contains no objects")
        if (found.count, found.config) == before:  # a failed `kubectl get -o yaml` prints an empty List
            empty.append(source.name)
    if empty:
        message = "this input has no objects" if len(empty) == 1 else "these inputs have no objects"
        found.findings.append(Finding(FindingKind.NOTE, abbreviated(empty), message))
    return found


def _read_source(found: Manifests, source: Source, *, recursive: bool) -> int:
    """Add the objects of one input, and return the number of its documents."""
    repeats, count = Repeats(), 0
    for file in source.files(recursive=recursive):
        repeats.in_dump = file.in_dump
        for place, value, own in file.documents:
            count += 1
            try:
                _add_value(found, place, value, _Reading(own, repeats))
            except RecursionError as exc:
                raise ManifestError(f"{place}: nested too deeply") from exc
    return count


def add_document(found: Manifests, place: str, value: Any) -> None:
    """Add a parsed document without modifying it. Raises ManifestError, which names `place`."""
    try:
        json.dumps(value, allow_nan=False, skipkeys=True, default=lambda _: None)
    except (ValueError, RecursionError) as exc:
        raise ManifestError(f"{place}: {exc}") from exc
    _add_value(found, place, value, _Reading(own=False))


def _add_value(found: Manifests, place: str, value: Any, reading: _Reading) -> None:
    if isinstance(value, Model):
        if not (reading.repeats and reading.repeats.has_object(value)):
            found.add(place, value)
        return
    if isinstance(value, list):
        for index, item in enumerate(value):
            _add_value(found, f"{place}, item {index}", item, reading)
        return
    if not isinstance(value, dict):
        raise ManifestError(f"{place}: not a Kubernetes object but {_json_type(value)}")
    api_version, kind = value.get("apiVersion"), value.get("kind")
    for field, given in (("apiVersion", api_version), ("kind", kind)):
        if not isinstance(given, str) or not given:
            raise ManifestError(
                f"{place}: {field}: {'missing' if given is None else 'not a valid name'}; every object needs one"
            )
    assert isinstance(api_version, str)
    assert isinstance(kind, str)
    if kind.endswith(_LIST) and isinstance(value.get("items", []), list | None):
        _add_items(found, place, value, api_version, kind.removesuffix(_LIST), reading)
    elif is_scheduler_config(value):
        if found.config is not None:
            raise ManifestError(f"{place}: a second KubeSchedulerConfiguration; the first is in {found.config[0]}")
        found.config = (place, value)
    else:
        _add_object(found, place, value, type_of(value), reading)


def _add_object(
    found: Manifests, place: str, value: dict[str, Any], type_: type[Model] | None, reading: _Reading
) -> None:
    value = _with_identity(found, value, type_)
    has_workload = is_workload(value["apiVersion"], value["kind"])
    repeats, is_document = reading.repeats, has_workload or type_ is None
    if repeats and is_document and repeats.has_document(value):
        return
    if has_workload:
        _add_workload(found, place, value, has_model=type_ is not None)
    if type_ is None:
        found.set_aside(place, value)
        if not has_workload:
            found.skipped[value["kind"]] += 1
        return
    item = decode_document(place, value, type_, own=reading.own)
    if repeats and not is_document and repeats.has_object(item):
        return
    found.add(place, item)
    if isinstance(item, Pod) and not is_stored(item):
        found.findings += name_findings("Pod", item.metadata.namespace or "default", item.metadata.name)
    is_dumped = type_ in (Pod, Node) and value["metadata"].get("resourceVersion")
    if not has_workload and not is_dumped:
        _report(found, place, value, [with_written_paths(each, value) for each in field_problems(type_, to_v1(value))])


def _add_workload(found: Manifests, place: str, value: dict[str, Any], *, has_model: bool) -> None:
    if has_model and not (value["kind"] == REPLICA_SET and mapping_at(value, "metadata").get("ownerReferences")):
        found.history.add(found.source, value)  # `set_aside` records the other kinds
    workload = decode_workload(place, value)
    problems = field_problems(WorkloadFields, value)
    if workload is not None:
        found.add_workload(workload)
        if not workload.stored:
            found.findings += workload_findings(workload)
    elif not has_model or (value.get("spec") or {}).get("replicas"):  # a bare selector still serves default spreading
        message = "no pods are created from this document, because it has no pod template"
        is_new = not mapping_at(value, "metadata").get("creationTimestamp")
        found.findings.append(Finding(FindingKind.NOT_SIMULATED, _subject(place, value), message, hides_pods=is_new))
    _report(found, place, value, problems)


def _subject(place: str, value: dict[str, Any]) -> str:
    return f"{place}: {value['kind']} {mapping_at(value, 'metadata').get('name', '')}"


def _report(found: Manifests, place: str, value: dict[str, Any], problems: list[str]) -> None:
    found.findings += [Finding(FindingKind.NOT_SIMULATED, _subject(place, value), problem) for problem in problems]


def _with_identity(found: Manifests, value: dict[str, Any], type_: type[Model] | None) -> dict[str, Any]:
    """Return the document with its generated name and the default namespace, where it lacks its own."""
    metadata = value.get("metadata")
    if not isinstance(metadata, dict):
        return value
    added = {}
    if not metadata.get("name") and isinstance(prefix := metadata.get("generateName"), str) and prefix:
        added["name"] = generated_name(prefix, found.count)
    if found.namespace and not metadata.get("namespace") and (type_ is None or resource_of(type_).namespaced):
        added["namespace"] = found.namespace
    return {**value, "metadata": metadata | added} if added else value


def _add_items(
    found: Manifests, place: str, value: dict[str, Any], api_version: str, kind: str, reading: _Reading
) -> None:
    """Add the items of a list. Items of a typed list, such as a PodList, may omit their apiVersion and kind."""
    for index, item in enumerate(value.get("items") or ()):
        if isinstance(item, dict) and kind:
            item = {"apiVersion": api_version, "kind": kind, **item}
        _add_value(found, f"{place}, items[{index}]", item, reading)


def _json_type(value: Any) -> str:
    if value is None:
        return "null"
    return {str: "a string", bool: "a boolean", int: "a number", float: "a number"}.get(
        type(value), type(value).__name__
    )
