"""Parses the files of a directory or archive, and skips those that hold no Kubernetes objects."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.meta import Model
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.harmless_kinds import is_harmless
from scheduler.simulate.inputs.layouts import SUPPORT_BUNDLE, Dumps, Location
from scheduler.simulate.inputs.unknown_kinds import describes_pods

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from pathlib import PurePosixPath

    from scheduler.simulate.inputs.layouts import Layout

Document = tuple[str, Any, bool]
"""A place, a value, and whether the value is free of aliases."""

_TYPE_FIELDS: Final = frozenset(("apiversion", "kind"))
_OBJECT_FIELDS: Final = _TYPE_FIELDS | {"metadata", "spec", "status", "items"}
_API_VERSION: Final = re.compile(rb'^[ -]*apiVersion:|"apiVersion"\s*:', re.MULTILINE)
_UID: Final = re.compile(rb'^ *uid:|"uid"\s*:', re.MULTILINE)
_REDACTED: Final = b"***HIDDEN***"
"""Support bundles put this in place of addresses and secrets. Unquoted, it is invalid YAML."""
_DISCOVERY: Final = ("APIGroup", "APIGroupList", "APIResourceList", "APIVersions")
"""The kinds of the API's discovery documents, which are not objects."""
_ERRORS: Final = "errors"


class DumpFiles:
    """Reads the files of one input. `paths` are those of all its files; findings are appended to `findings`."""

    def __init__(self, source: str, paths: Iterable[PurePosixPath], findings: list[Finding]) -> None:
        self.dumps = Dumps(paths)
        self._source = source
        self._findings = findings
        self._skipped: list[str] = []

    def documents(self, source: str, path: PurePosixPath, content: bytes) -> Iterator[Document]:
        """Yield the documents of a file, unless it has no objects. Raises ManifestError if it is broken."""
        location = self.dumps.locate(path)
        if location.is_other_version or self._is_error_report(source, location, content):
            return
        if location.layout is SUPPORT_BUNDLE and ".json" not in path.suffixes:
            content = content.replace(_REDACTED, b"HIDDEN")
        if location.is_auxiliary:
            yield from self._auxiliary(source, path, content)
            return
        warnings: list[Finding] = []
        documents = parse_documents(source, content, warnings)
        # One object makes the file a manifest, and then every document of it must be an object.
        held: list[Document] = []
        for document in documents:
            held.append(_typed(document, location))
            if _resembles_object(held[-1][1]):
                yield from held
                yield from (_typed(each, location) for each in documents)
                if location.layout is not SUPPORT_BUNDLE:  # its redaction makes keys equal
                    self._findings += warnings
                return
        self._skip(source, path, location, content, [value for _, value, _ in held])

    def finish(self) -> None:
        """Add the summary of the skipped files, and what each dump's tool omits."""
        if count := len(self._skipped):
            files = "1 file that holds" if count == 1 else f"{count:,} files that hold"
            message = f"skipped {files} no Kubernetes object: {abbreviated(self._skipped)}"
            self._findings.append(Finding(FindingKind.NOTE, self._source, message))
        self._findings += omissions(self._source, self.dumps.roots.values())

    def _is_error_report(self, source: str, location: Location, content: bytes) -> bool:
        """Report a support bundle's failure to list a resource that the simulation reads."""
        if location.layout is not SUPPORT_BUNDLE or not location.resource.endswith(_ERRORS):
            return False
        failed = location.renamed(location.resource.removesuffix(_ERRORS))
        if not failed.names_read_kind or content.strip() in (b"", b"null", b"[]", b"{}"):
            return False
        message = f"the bundle could not list all {failed.resource}, so the result may be wrong"
        self._findings.append(Finding(FindingKind.NOT_SIMULATED, source, message))
        return True

    def _auxiliary(self, source: str, path: PurePosixPath, content: bytes) -> list[Document]:
        """Return the stored objects of an auxiliary file. It may be in any format, or a manifest copied from a host."""
        try:
            documents = list(parse_documents(source, content, [])) if _API_VERSION.search(content) else []
        except ManifestError as exc:
            self._findings.append(Finding(FindingKind.NOT_SIMULATED, "", f"not read: {exc}"))
            return []
        typed = [document for document in documents if _has_type(document[1])]
        if not typed:
            self._skipped.append(self.dumps.short_name(path))
        elif _UID.search(content):
            return typed
        elif not all(is_harmless(value["apiVersion"], value["kind"]) for _, value, _ in typed):
            message = "not read, because it is a manifest inside a dump; to apply it, pass it with its own -f"
            # Dumps have copies of the manifests of static pods, but a workload was probably put there by the user.
            hides = any(value["kind"] != "Pod" and describes_pods(value) for _, value, _ in typed)
            self._findings.append(Finding(FindingKind.NOT_SIMULATED, source, message, hides_pods=hides))
        return []

    def _skip(self, source: str, path: PurePosixPath, location: Location, content: bytes, values: list[Any]) -> None:
        is_empty_list = all(_is_empty_list(value) for value in values) and bool(content.strip())
        if location.names_read_kind and not is_empty_list:
            problem = "it has no Kubernetes object" if values else "it is empty"
            raise ManifestError(f"{source}: its path says that it holds {location.resource}, but {problem}")
        if not (is_empty_list and (values or location.layout)):
            self._skipped.append(self.dumps.short_name(path))


def omissions(source: str, layouts: Iterable[Layout]) -> list[Finding]:
    """Return a finding on what the tools of these layouts do not collect."""
    return [
        Finding(FindingKind.NOT_SIMULATED, source, f"{layout.name} omits {layout.omits}")
        for layout in dict.fromkeys(layouts)
        if layout.omits
    ]


def _typed(document: Document, location: Location) -> Document:
    """Give a type to the bare arrays and untyped lists of old support bundles."""
    place, value, own = document
    if location.layout is not SUPPORT_BUNDLE or location.type is None:
        return document
    if isinstance(value, dict) and "kind" in value:
        return document
    version, kind = location.type
    items = value.get("items") if isinstance(value, dict) else value
    if isinstance(items, list):
        return place, {"apiVersion": version, "kind": f"{kind}List", "items": items}, own
    if isinstance(value, dict) and "spec" in value:  # the only namespace that the bundle may read
        return place, {"apiVersion": version, "kind": kind, **value}, own
    return document


def _has_type(value: Any) -> bool:
    return isinstance(value, dict) and all(isinstance(value.get(field), str) for field in ("apiVersion", "kind"))


def _is_empty_list(value: Any) -> bool:
    if isinstance(value, dict):
        return "items" in value and not value["items"]
    return value is None or value == []


def _resembles_object(value: Any) -> bool:
    """Return whether a value is an object or a list of them, or was evidently meant to be one."""
    if isinstance(value, list):
        return any(isinstance(item, dict | Model) and _resembles_object(item) for item in value)
    if not isinstance(value, dict):
        return isinstance(value, Model)
    if value.get("kind") in _DISCOVERY:
        return False
    fields = {key.lower() for key in value}
    if "apiversion" in fields or {"metadata", "spec"} <= fields:
        return True
    if "kind" in fields:  # other formats have this field too
        return fields <= _OBJECT_FIELDS or not fields.isdisjoint(("metadata", "spec"))
    return isinstance(value.get("items"), list) and _resembles_object(value["items"])
