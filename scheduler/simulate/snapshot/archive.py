"""Reads and writes snapshots: zstd-compressed tar archives with one list per kind and a metadata file."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any, BinaryIO, Final, TypeGuard

import msgspec
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.resources import RESOURCES, CustomObject, resource_of
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.simulate.limits import MAX_UNPACKED_BYTES
from scheduler.simulate.progress import unseen
from scheduler.simulate.snapshot.annotation_filter import AnnotationFilter
from scheduler.simulate.snapshot.anonymize import anonymous_finding, collect_names, struct_converter
from scheduler.simulate.snapshot.custom import select_custom
from scheduler.simulate.snapshot.described import DescribedPart, DescribedWriter
from scheduler.simulate.snapshot.devices import without_devices
from scheduler.simulate.snapshot.packing import pack, unpack
from scheduler.simulate.snapshot.trimming import Trimmer
from scheduler.simulate.workloads import API_VERSIONS, Workload
from scheduler.version import Release, __version__, release_text

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.api.meta import Model
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.snapshot.described import DescribedInput
    from scheduler.simulate.snapshot.pseudonyms import Pseudonyms

SUFFIX: Final = ".tar.zst"
API_VERSION: Final = "snapshot.berth.dev/v1"
KIND: Final = "Snapshot"
MOST_BYTES: Final = MAX_UNPACKED_BYTES
"""The maximum size of an unpacked snapshot."""
_HEAD: Final = "snapshot.json"
_CUSTOM: Final = "custom.json"
_WORKLOADS: Final = "workloads.json"
_BY_FILE: Final = {f"{resource.plural}.json": resource for resource in RESOURCES}


class About(msgspec.Struct, frozen=True, rename="camel"):
    """A snapshot's metadata: its time, object counts, omitted kinds, and whether it is anonymized."""

    api_version: str = API_VERSION
    kind: str = KIND
    taken: str = ""
    berth: str = __version__
    anonymized: bool = False
    counts: dict[str, int] = {}
    left_out: dict[str, str] = {}
    includes_workloads: bool = False
    """False for release 0.1, which saved neither workloads nor the kinds that configure admission."""
    includes_devices: bool = False
    """False for release 0.1, which saved only the names of slices and claims, and no class selectors."""
    findings: tuple[Finding, ...] = ()
    plugin_annotations: tuple[str, ...] = ()
    """The annotation keys that were saved although Berth does not read them."""
    omitted_annotations: int = 0
    """The number of annotation keys that were not saved, if it is not anonymized."""
    includes_eviction_rules: bool = False
    """False for older snapshots, which lack do-not-evict annotations and emptyDir and hostPath volumes."""
    declared_kinds: tuple[str, ...] | None = None
    """The names of the non-standard kinds that were read, even if they had no objects. None for older snapshots."""
    kubernetes_release: Annotated[str, msgspec.Meta(pattern=r"^(\d{1,9}\.\d{1,9})?\Z")] = ""
    """The release of the cluster or of --emulated-version, such as "1.38". Empty if neither was known."""


class _List(msgspec.Struct):
    items: list[msgspec.Raw] = []


def write_snapshot(
    out: BinaryIO,
    objects: Iterable[Model],
    *,
    taken: str,
    left_out: dict[str, str] | None = None,
    anonymize: bool = False,
    progress: Progress = unseen,
    workloads: Iterable[Workload] = (),
    findings: Sequence[Finding] = (),
    keep_annotations: Sequence[str] = (),
    described: DescribedInput | None = None,
    declared_kinds: Sequence[str] = (),
    release: Release = (),
) -> tuple[About, Pseudonyms | None]:
    """Write a snapshot, and return its metadata and any pseudonyms. Raises ManifestError if it is too large.

    `taken` is an RFC 3339 time. `left_out` maps the plural names of unread kinds to the consequence. `findings` are
    those of reading the input. `keep_annotations` has globs of further keys to save; `anonymize` saves none of them.
    With `described`, `objects` and `workloads` must not include what its objects expand to.
    """
    objects, left_out = list(objects), left_out or {}
    if anonymize:
        objects, removed = without_devices(objects)
        left_out = left_out | removed
    workloads = [replace(workload, place="") for workload in workloads]
    writer = DescribedWriter(described, workloads, anonymize=anonymize) if described else None
    extra = AnnotationFilter(keep_annotations)
    names: Pseudonyms | None = None
    convert: Callable[[Any], dict[str, Any]] = Trimmer(keep_annotation=extra).value
    if anonymize:
        collected = collect_names([*(each for each in objects if not _is_custom(each)), *workloads], progress)
        names, part = writer.anonymous(collected) if writer else (collected.pseudonyms(), DescribedPart())
        convert = struct_converter(names)
    else:
        part = writer.plain(extra) if writer else DescribedPart()
    saved = [*objects, *(each for each in workloads if each.key not in part.superseded), *part.expansions]
    custom = select_custom(filter(_is_custom, saved), anonymize=anonymize)
    items = [item for item in saved if not _is_custom(item)]
    findings = [each for each in findings if each not in part.repeated]
    findings = [*map(anonymous_finding, findings), *part.anonymous_notes()] if anonymize else [*findings, *part.notes]
    lines: dict[str, list[bytes]] = {}
    for done, item in enumerate(items, 1):
        file = _WORKLOADS if isinstance(item, Workload) else f"{resource_of(type(item)).plural}.json"
        lines.setdefault(file, []).append(msgspec.json.encode(convert(item)))
        if done % 500 == 0:
            progress("writing the snapshot", done, len(items))
    about = About(
        taken=taken,
        anonymized=anonymize,
        counts={file.removesuffix(".json"): len(each) for file, each in lines.items()} | custom.counts | part.counts(),
        left_out=left_out | custom.left_out,
        includes_workloads=True,
        includes_devices=True,
        includes_eviction_rules=True,
        declared_kinds=tuple(declared_kinds),
        kubernetes_release=release_text(release),
        findings=tuple(findings),
        plugin_annotations=tuple(sorted(extra.kept)),
        omitted_annotations=len(extra.omitted),
    )
    files = {_HEAD: msgspec.json.format(msgspec.json.encode(about), indent=2) + b"\n"}
    files |= {file: _list_file(file, each) for file, each in lines.items()}
    if custom.manifests or part.manifests:
        files[_CUSTOM] = msgspec.json.encode(part.joined_with(custom.manifests))
    pack(out, files, MOST_BYTES)
    return about, names


def _is_custom(item: object) -> TypeGuard[CustomObject]:
    return isinstance(item, CustomObject)


def _list_file(name: str, lines: list[bytes]) -> bytes:
    resource = _BY_FILE.get(name)
    version, kind = (resource.api_version, f"{resource.kind}List") if resource else (API_VERSION, "Workloads")
    return f'{{"apiVersion":"{version}","kind":"{kind}","items":[\n'.encode() + b",\n".join(lines) + b"\n]}\n"


def read_snapshot(
    stream: BinaryIO, source: str, *, most_bytes: int = MOST_BYTES, progress: Progress = unseen
) -> tuple[About, list[tuple[str, Any]]]:
    """Return a snapshot's metadata, and its objects with the location that each was read from.

    Objects of plugin-declared and described kinds are returned as dicts, and workloads as `Workload`.

    The snapshot is untrusted: unknown file names, links and more than `most_bytes` are rejected, and nothing is written
    to disk. Raises ManifestError, which names `source`.
    """
    about: About | None = None
    found: list[tuple[str, Any]] = []
    try:
        for name, content in unpack(stream, source, {_HEAD, _CUSTOM, _WORKLOADS, *_BY_FILE}, most_bytes):
            if name == _HEAD:
                about = _about(source, content)
            elif name == _CUSTOM:
                found += _custom_objects(f"{source}: {name}", content)
            else:
                progress(f"reading {name.removesuffix('.json')} of {source}", 0, None)
                found += _objects(source, name, Workload if name == _WORKLOADS else _BY_FILE[name].type, content)
    except MemoryError as exc:
        found.clear()
        raise ManifestError(f"{source}: the snapshot is too large for the available memory") from exc
    if about is None:
        raise ManifestError(f"{source}: not a Berth snapshot: it contains no {_HEAD}")
    return about, found


def _about(source: str, content: bytes) -> About:
    try:
        about = decode_as(About, content)
    except DecodeError as exc:
        raise ManifestError(f"{source}: {_HEAD}: {exc}") from exc
    if (about.api_version, about.kind) != (API_VERSION, KIND):
        shown = f"apiVersion {about.api_version!r} and kind {about.kind!r}"
        raise ManifestError(
            f"{source}: {_HEAD}: {shown} are not supported; this is not a snapshot, or it needs a newer Berth"
        )
    return about


def _objects(source: str, name: str, type_: type[Any], content: bytes) -> Iterator[tuple[str, Model | Workload]]:
    try:
        items = decode_as(_List, content).items
    except DecodeError as exc:
        raise ManifestError(f"{source}: {name}: {exc}") from exc
    for index, raw in enumerate(items):
        place = f"{source}: {name}: items[{index}]"
        try:
            item = decode_as(type_, raw)
        except DecodeError as exc:
            raise ManifestError(f"{place}: {exc}") from exc
        if isinstance(item, Workload):
            if (item.kind not in API_VERSIONS and item.role is None) or not item.name or item.replicas < 0:
                raise ManifestError(f"{place}: a workload needs a known kind, a name, and zero or more replicas")
            item = replace(item, place=place)
        elif not item.metadata.name:
            raise ManifestError(f"{place}: metadata.name: missing; an object needs a name")
        yield place, item


def _custom_objects(place: str, content: bytes) -> list[tuple[str, Any]]:
    try:
        items = decode_as(list[dict[str, Any]], content)
    except DecodeError as exc:
        raise ManifestError(f"{place}: {exc}") from exc
    return [(f"{place}: item {index}", item) for index, item in enumerate(items)]
