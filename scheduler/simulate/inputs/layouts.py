"""Recognizes the directory layouts of the tools that dump clusters, and what a file's path says about its content."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.resources import RESOURCES
from scheduler.simulate.workloads import API_VERSIONS

if TYPE_CHECKING:
    from collections.abc import Iterable
    from pathlib import Path, PurePosixPath


class Layout(NamedTuple):
    """A tool's layout. Paths are relative to the root of its dump.

    - `markers`: glob patterns of files, one of which identifies it.
    - `objects`: matches the paths that hold the cluster's objects. Its group, if any, is the name of their resource.
    - `omits`: what the tool does not collect.
    - `has_auxiliary`: whether the tool writes other YAML and JSON too. Otherwise such files are the user's.
    """

    name: str
    markers: tuple[str, ...]
    objects: re.Pattern[str]
    omits: str = ""
    has_auxiliary: bool = False


CLUSTER_INFO: Final = Layout(
    "kubectl cluster-info dump",
    ("*/replication-controllers.json", "*/replication-controllers.yaml"),
    re.compile(r"[^/]+/(events|replication-controllers|services|daemonsets|deployments|replicasets|pods)\.[^/]+$"),
    "StatefulSets, Jobs, disruption budgets, volumes and priority classes, and without -A the pods of most namespaces",
)
SUPPORT_BUNDLE: Final = Layout(
    "a support bundle",
    ("cluster-resources/nodes.json", "cluster-resources/nodes-errors.json", "cluster-resources/pods/*.json"),
    re.compile(r"cluster-resources/(?!pods/logs/)([^/.]+)"),
    has_auxiliary=True,
)
MUST_GATHER: Final = Layout(
    "must-gather",
    ("cluster-scoped-resources/core/nodes/*.yaml", "cluster-scoped-resources/core/nodes.yaml"),
    re.compile(r"(?:cluster-scoped-resources|namespaces/[^/]+)/(?:(?!pods/)[^/]+/([^/.]+)|pods/[^/]+/[^/]+$|[^/]+$)"),
    "the pods of most application namespaces, so nodes look emptier than they are",
    has_auxiliary=True,
)
VELERO: Final = Layout(
    "a Velero backup",
    ("resources/*/cluster/*.json", "resources/*/namespaces/*/*.json"),
    re.compile(r"resources/([^/.]+)[^/]*/(?:[^/]+-preferredversion/)?(?:cluster|namespaces)/"),
)
_LAYOUTS: Final = (SUPPORT_BUNDLE, MUST_GATHER, VELERO, CLUSTER_INFO)
_MARKERS: Final = [
    (layout, re.compile(f"(?:^|(?<=/)){re.escape(marker).replace(re.escape('*'), '[^/]+')}$"))
    for layout in _LAYOUTS
    for marker in layout.markers
]
_OTHER_VERSION: Final = re.compile(r"resources/[^/]+/v\d+(?:(?:alpha|beta)\d+)?/")
"""Velero's copies of the objects in API versions other than the preferred one."""

_READ: Final = {resource.plural: (resource.api_version, resource.kind) for resource in RESOURCES} | {
    f"{kind.lower()}s": (version, kind) for kind, version in API_VERSIONS.items()
}
_ALIASES: Final = {"pvs": "persistentvolumes", "pvcs": "persistentvolumeclaims", "resourcequota": "resourcequotas"}
_UNREAD: Final = {
    "customresourcedefinitions": ("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
    "events": ("v1", "Event"),
    "ingress": ("networking.k8s.io/v1", "Ingress"),
    "networkpolicy": ("networking.k8s.io/v1", "NetworkPolicy"),
}
"""The other resources that old support bundles save without an apiVersion and kind."""


class Location(NamedTuple):
    """Where a file lies. `layout` is None outside a dump, and directly in its root, where users add their own files."""

    layout: Layout | None
    resource: str
    """The resource that its path names, in lower case and without hyphens."""
    is_auxiliary: bool = False
    """Whether it is in a part of the dump that holds logs, metrics or copied files."""
    is_other_version: bool = False

    def renamed(self, resource: str) -> Location:
        """Return the location with another resource."""
        return self._replace(resource=_resource_name(resource))

    @property
    def names_read_kind(self) -> bool:
        """Whether its path promises objects that the simulation reads."""
        return self.resource in _READ

    @property
    def type(self) -> tuple[str, str] | None:
        """The apiVersion and kind of the objects that its path promises."""
        return _READ.get(self.resource) or _UNREAD.get(self.resource)


class Dumps:
    """The dumps among the files of one directory or archive. `roots` has the layout of each by its path prefix."""

    def __init__(self, paths: Iterable[PurePosixPath]) -> None:
        self.roots: dict[str, Layout] = {}
        for path in map(str, paths):
            for layout, marker in _MARKERS:
                if match := marker.search(path):
                    self.roots.setdefault(path[: match.start()], layout)
                    break

    def locate(self, path: PurePosixPath) -> Location:
        """Return the location of a file."""
        root, outside = self._root_of(path), Location(None, _resource_name(path.name.partition(".")[0]))
        if root is None or "/" not in (inner := str(path).removeprefix(root)):
            return outside
        layout = self.roots[root]
        if match := layout.objects.match(inner):
            return Location(layout, _resource_name(match[1] or ""))
        if layout is VELERO and _OTHER_VERSION.match(inner):
            return Location(layout, "", is_other_version=True)
        return Location(layout, "", is_auxiliary=True) if layout.has_auxiliary else outside

    def short_name(self, path: PurePosixPath) -> str:
        """Return a file's path without the root of its dump."""
        return str(path).removeprefix(self._root_of(path) or "")

    def _root_of(self, path: PurePosixPath) -> str | None:
        return next((root for root in map(_prefix, path.parents) if root in self.roots), None)


def _prefix(directory: PurePosixPath) -> str:
    return f"{directory}/" if directory.parts else ""


def _resource_name(name: str) -> str:
    """Return the plural name of the resource that a tool calls `name`."""
    name = name.lower().replace("-", "")
    return _ALIASES.get(name, name)


def is_dump(directory: Path) -> bool:
    """Return whether a directory is the root of a dump, or the directory that must-gather puts its root in."""
    patterns = [marker for layout in _LAYOUTS for marker in layout.markers]
    patterns += [f"*/{marker}" for marker in MUST_GATHER.markers]
    return any(any(directory.glob(pattern)) for pattern in patterns)
