"""The format of a WorkloadKind document. docs/workload-kinds.md describes each field."""

from __future__ import annotations

from typing import Annotated, Any, Literal, TypeAlias

import msgspec

from scheduler.simulate.workloads import API_VERSIONS

Expression: TypeAlias = str | int | bool | None
"""An expression, or a constant in its place."""
Text: TypeAlias = str
"""A string with ${expression} placeholders."""
_Name: TypeAlias = Annotated[str, msgspec.Meta(min_length=1, max_length=253)]


class _Section(msgspec.Struct, frozen=True, kw_only=True, rename="camel", forbid_unknown_fields=True):
    pass


class Repeated(_Section, frozen=True, kw_only=True):
    """A rule that applies to each element of the list or map `each`, or else once, provided that `when` holds."""

    each: str | None = None
    when: Expression = True


class Patch(Repeated, frozen=True, kw_only=True):
    """Fields to merge into a pod template. With `if_absent`, the template's own values win.

    With `replace_lists`, a list replaces the template's instead of being merged with it.
    """

    metadata: dict[str, Any] | Text | None = None
    spec: dict[str, Any] | Text | None = None
    if_absent: bool = False
    replace_lists: bool = False


class Owner(_Section, frozen=True, kw_only=True):
    """The controller of a role's pods, if that is not the described object."""

    api_version: _Name
    kind: _Name
    name: Text


class JobRule(_Section, frozen=True, kw_only=True):
    """The Job that runs a role's pods. The role's `replicas` is its parallelism.

    `spec` has further fields of the Job. `restarted` is whether the operator runs the Job again if it fails.
    """

    name: Text
    completions: Expression = None
    indexed: Expression = False
    spec: dict[str, Any] = {}
    restarted: Expression = False


class AfterRule(_Section, frozen=True, kw_only=True):
    """The role whose pods must run before another's are created, if `when` holds."""

    role: Text
    when: Expression = True


class RestartRule(_Section, frozen=True, kw_only=True):
    """The group of roles that a role restarts with. `when` is whether evicting one of its own pods restarts them."""

    group: Text = ""
    when: Expression = True


class RoleRule(Repeated, frozen=True, kw_only=True):
    """A set of pods with one template."""

    name: Text = ""
    copies: Expression = None
    let: dict[str, Expression] = {}
    replicas: Expression = None
    template: str | None = None
    patches: tuple[Patch, ...] = ()
    labels: dict[str, Text] = {}
    selector: str | None = None
    pod_name: Text = ""
    first_index: Expression = None
    index_labels: tuple[str, ...] = ()
    claims: str | None = None
    owner: Owner | None = None
    job: JobRule | None = None
    after: AfterRule | None = None
    recreates: Expression = True
    restart: RestartRule | None = None
    in_gang: Expression = True
    min_available: Expression = None


class GangRule(_Section, frozen=True, kw_only=True):
    """The PodGroup that a role joins if `when` holds for it."""

    api: Literal["Volcano", "Coscheduling", "Kubernetes"]
    when: Expression = True
    name: Text = "${metadata.name}"
    min_member: Expression = None
    spec: dict[str, Any] = {}
    patches: tuple[Patch, ...] = ()
    annotations: dict[str, Text] = {}


class ObjectRule(Repeated, frozen=True, kw_only=True):
    """Another object that the operator creates."""

    api_version: _Name
    kind: _Name
    metadata: dict[str, Any]
    spec: dict[str, Any] | Text


class ScaleRule(Repeated, frozen=True, kw_only=True):
    """A field that `--scale` sets, and the name that selects it."""

    field: str
    name: Text = ""


class FindingRule(Repeated, frozen=True, kw_only=True):
    """A finding to report. HidesPods is a NotSimulated finding about missing or misplaced pods."""

    message: Text
    type: Literal["NotSimulated", "HidesPods", "NotCreated", "Note"] = "NotSimulated"


class UsedKind(_Section, frozen=True, kw_only=True):
    """A kind that a described object can refer to."""

    api_version: _Name
    kind: _Name
    plural: _Name
    namespaced: bool = True


class Use(_Section, frozen=True, kw_only=True):
    """A reference to another object. Without `kind` it is of the first kind; if `name` gives null there is none."""

    kinds: Annotated[tuple[UsedKind, ...], msgspec.Meta(min_length=1)]
    name: str
    kind: str | None = None


class Source(_Section, frozen=True, kw_only=True):
    """The operator's release and source files that a description was checked against."""

    operator: str
    version: str
    files: tuple[str, ...] = ()


class Description(_Section, frozen=True, kw_only=True):
    """The spec of a WorkloadKind: how the objects of a custom kind turn into pods."""

    group: _Name
    kind: _Name
    versions: Annotated[tuple[_Name, ...], msgspec.Meta(min_length=1)]
    plural: str = ""
    short_names: tuple[str, ...] = ()
    checked_against: Source | None = None
    leaves_out: tuple[str, ...] = ()
    uses: dict[str, Use] = {}
    let: dict[str, Expression] = {}
    suspended: Expression = False
    finished: Expression = False
    roles: tuple[RoleRule, ...] = ()
    gangs: tuple[GangRule, ...] = ()
    objects: tuple[ObjectRule, ...] = ()
    scale: tuple[ScaleRule, ...] | None = None
    findings: tuple[FindingRule, ...] = ()

    @property
    def api_version(self) -> str:
        """The preferred apiVersion."""
        return f"{self.group}/{self.versions[0]}"

    @property
    def workload_kind(self) -> str:
        """The kind in workload keys and titles. It includes the group if a built-in workload has the same name."""
        return f"{self.kind}.{self.group}" if self.kind in API_VERSIONS else self.kind
