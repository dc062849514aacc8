"""Lists the objects of a live cluster once, read-only."""

from __future__ import annotations

from dataclasses import replace
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote

import msgspec

from scheduler.api.admission import ADMISSION_KINDS, LimitRange, ResourceQuota, RuntimeClass
from scheduler.api.conditions import is_terminal
from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.objects import Pod, ResourceSlice
from scheduler.api.resources import KINDS
from scheduler.assembly.build import LOOKED_UP, OPTIONAL
from scheduler.assembly.skew import ClusterVersion, read_version
from scheduler.client import kinds
from scheduler.client.auth import AuthError, connect
from scheduler.client.errors import ApiError, TransportError
from scheduler.client.transport.session import Session
from scheduler.simulate.inputs.collection import CLUSTER
from scheduler.simulate.inputs.declared import DEVICE_KINDS
from scheduler.simulate.inputs.device_versions import OLDER_VERSIONS, to_v1, why_not_convertible
from scheduler.simulate.inputs.ignored_groups import GROUP_ANNOTATION
from scheduler.simulate.inputs.manifests import ManifestError
from scheduler.simulate.progress import unseen
from scheduler.simulate.workloads import API_VERSIONS, Workload, workload_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.meta import Model
    from scheduler.client.auth import Connection
    from scheduler.simulate.progress import Progress
    from scheduler.version import Release

_PAGE_SIZE: Final = 500
_DEVICES: Final[tuple[kinds.Resource[Any], ...]] = tuple(map(kinds.resource_for_kind, DEVICE_KINDS))
READ: Final[tuple[kinds.Resource[Any], ...]] = (
    kinds.NODES,
    kinds.NAMESPACES,
    kinds.PRIORITY_CLASSES,
    *dict.fromkeys((*LOOKED_UP, *_DEVICES)),
    kinds.PODS,
)
"""The resources that scheduling reads, in the order in which they are listed."""
_ADMISSION: Final[tuple[kinds.Resource[Any], ...]] = tuple(kinds.resource(type_) for type_ in ADMISSION_KINDS)
_WORKLOADS: Final[tuple[kinds.Resource[Any], ...]] = tuple(
    kinds.Resource(dict, kind, f"{kind.lower()}s", version.partition("/")[0], "v1", namespaced=True)
    for kind, version in API_VERSIONS.items()
    if (version, kind) not in KINDS
)
READ_FOR_CREATION: Final = (*_ADMISSION, *_WORKLOADS)
"""The additional resources that admission and the controllers read."""
_REQUIRED: Final = (kinds.NODES, kinds.PODS)
_SPREADING: Final = "default spread constraints ignore them"
_VOLUMES: Final = "pods with volumes may get wrong results"
_EFFECT_IF_UNREAD: Final[dict[kinds.Resource[Any], str]] = {
    **dict.fromkeys(_ADMISSION, "they may change or reject new pods unnoticed"),
    **dict.fromkeys(_WORKLOADS, "their templates and update strategies are unknown"),
    kinds.resource(LimitRange): "new pods get no default requests or limits",
    kinds.resource(ResourceQuota): "quotas do not limit new pods",
    kinds.resource(RuntimeClass): "new pods lack their overhead, node selectors and tolerations",
    kinds.NAMESPACES: "namespaceSelectors find namespaces by name only",
    kinds.PRIORITY_CLASSES: "pods from files cannot reference one",
    kinds.SERVICES: _SPREADING,
    kinds.REPLICATION_CONTROLLERS: _SPREADING,
    kinds.REPLICA_SETS: _SPREADING,
    kinds.STATEFUL_SETS: _SPREADING,
    kinds.POD_DISRUPTION_BUDGETS: "preemption ignores disruption budgets",
    kinds.DEVICE_CLASSES: "pods that need devices cannot be scheduled",
    kinds.RESOURCE_SLICES: "nodes have no devices",
    kinds.DEVICE_TAINT_RULES: "devices that they taint count as usable",
    kinds.RESOURCE_CLAIM_TEMPLATES: "new pods get no claims from them",
    kinds.RESOURCE_CLAIMS: "allocated devices count as free",
}
"""The effect on the simulation if a kind cannot be read. Kinds that are not listed here concern volumes."""
READ_ERRORS: Final = (ApiError, TransportError, AuthError, DecodeError, msgspec.DecodeError)
_FORBIDDEN: Final = 403
_NOT_FOUND: Final = 404
_EXPIRED: Final = 410


class Live(msgspec.Struct, frozen=True):
    """A cluster's objects and version, and the effect of each unreadable kind, keyed by its plural name."""

    objects: list[Model]
    left_out: dict[str, str] = {}
    version: ClusterVersion = ClusterVersion()
    namespace: str = ""
    """The default namespace of the kubeconfig context."""
    workloads: list[Workload] = []
    unserved: list[str] = []
    """The plural names of device kinds that the cluster serves in no version that can be converted."""

    @property
    def notes(self) -> list[str]:
        """A note for each kind that the user has no permission to list, and one for the kinds that are not served."""
        notes = [
            f"Skipped because you have no permission to list {plural} in all namespaces: {meaning}."
            for plural, meaning in self.left_out.items()
        ]
        if self.unserved:
            names = ", ".join(self.unserved)
            notes.append(f"The cluster does not serve {names} in resource.k8s.io/v1, or in a form that converts to it.")
        return notes


class _ListMeta(msgspec.Struct, rename="camel"):
    next_token: str = msgspec.field(default="", name="continue")
    remaining_item_count: int | None = None


class _Page(msgspec.Struct):
    metadata: _ListMeta = msgspec.field(default_factory=_ListMeta)
    items: list[msgspec.Raw] = []


async def read_cluster(
    kubeconfig: str,
    context: str,
    progress: Progress = unseen,
    *,
    finished_members: bool = False,
    creation: bool = False,
    emulated: Release = (),
) -> Live:
    """List all objects that scheduling reads. Raises ManifestError if the cluster cannot be read."""
    connection = await connect_to(kubeconfig, context)
    return await read_all(connection, progress, finished_members=finished_members, creation=creation, emulated=emulated)


async def read_kinds(kubeconfig: str, context: str, declared: Sequence[Kind[Any]]) -> tuple[list[Model], list[str]]:
    """Return the objects of declared kinds, and notes on forbidden optional ones. Raises ManifestError."""
    found: list[Model] = []
    notes = []
    connection = await connect_to(kubeconfig, context)
    async with Session(connection, qps=0) as session:
        for kind in declared:
            resource = kinds.resource_for_kind(kind)
            only = kinds.selection_for_kind(kind) or kinds.Selection()
            try:
                found += await list_objects(session, resource, unseen, fields=only.field, namespace=only.namespace)
            except READ_ERRORS as exc:
                if kind.optional and isinstance(exc, ApiError) and exc.is_not_found:
                    continue  # The running scheduler sees no such objects either.
                fixes = {
                    _FORBIDDEN: _permission_message(resource, str(exc)),
                    _NOT_FOUND: f"{kind} is not served in version {resource.version}; {kinds.CRD_FIX}",
                    HTTPStatus.SERVICE_UNAVAILABLE: f"{kind} is unavailable: {exc}",
                }
                message = fixes.get(exc.status) if isinstance(exc, ApiError) else None
                if message is None or not kind.optional:
                    raise ManifestError(f"cluster {connection.base_url}: {message or f'{kind}: {exc}'}") from exc
                notes.append(f"Skipped {kind}: {exc}.")
    return found, notes


async def connect_to(kubeconfig: str, context: str) -> Connection:
    """Return the connection of a kubeconfig's context. Raises ManifestError."""
    try:
        return await connect(kubeconfig or None, context=context or None)
    except AuthError as exc:
        raise ManifestError(str(exc)) from exc


async def read_all(
    connection: Connection,
    progress: Progress = unseen,
    *,
    finished_members: bool = False,
    creation: bool = False,
    emulated: Release = (),
) -> Live:
    """List all objects that scheduling reads over a connection. Raises ManifestError if they cannot be read.

    Nodes and pods are required. Other kinds are skipped if the user has no permission to list them. `finished_members`
    adds the finished pods of PodGroups, which count towards their gangs. `creation` adds the workloads and the kinds
    that admission reads. `emulated` is the release that the version's warning assumes, if not the cluster's.
    """
    found: list[Model] = []
    workloads: list[Workload] | None = [] if creation else None
    forbidden: dict[kinds.Resource[Any], str] = {}
    unserved: list[str] = []
    async with Session(connection, qps=0) as session:
        for resource in (*READ, *READ_FOR_CREATION) if creation else READ:
            fields = kinds.UNFINISHED_PODS.field if resource is kinds.PODS and not finished_members else ""
            try:
                if resource.kind in OLDER_VERSIONS:
                    found += await _list_devices(session, resource, progress, unserved)
                else:
                    found += await list_objects(session, resource, progress, fields=fields, workloads=workloads)
            except READ_ERRORS as exc:
                if isinstance(exc, ApiError) and exc.status == _FORBIDDEN:
                    forbidden[resource] = str(exc)
                else:
                    raise ManifestError(f"cluster {connection.base_url}: {resource.plural}: {exc}") from exc
        version = await read_version(session, emulated)
    if problems := [
        _permission_message(resource, forbidden[resource]) for resource in _REQUIRED if resource in forbidden
    ]:
        raise ManifestError("\n".join(f"cluster {connection.base_url}: {problem}" for problem in problems))
    if finished_members:
        found = [item for item in found if not isinstance(item, Pod) or _is_relevant(item)]
    return Live(
        found,
        {resource.plural: _EFFECT_IF_UNREAD.get(resource, _VOLUMES) for resource in forbidden},
        version,
        connection.namespace,
        workloads or [],
        unserved if unserved and any(map(_involves_devices, found)) else [],
    )


async def _list_devices(
    session: Session, resource: kinds.Resource[Any], progress: Progress, unserved: list[str]
) -> list[Model]:
    """Return the objects of a device kind from its newest served version, or add its name to `unserved`."""
    for version in (resource.version, *OLDER_VERSIONS[resource.kind]):
        served = resource if version == resource.version else replace(resource, version=version, type=dict)
        try:
            items: list[Any] = await list_objects(session, served, progress, required=True)
        except ApiError as exc:
            if not exc.is_not_found:
                raise
            continue
        if served is resource:
            return items
        values = [item | {"apiVersion": served.api_version, "kind": served.kind} for item in items]
        if any(map(why_not_convertible, values)):
            unserved.append(resource.plural)
        return [decode_as(resource.type, to_v1(value)) for value in values if not why_not_convertible(value)]
    if resource.kind not in OPTIONAL:
        unserved.append(resource.plural)
    return []


def _involves_devices(item: Model) -> bool:
    return isinstance(item, ResourceSlice) or (isinstance(item, Pod) and bool(item.spec.resource_claims))


def _is_relevant(pod: Pod) -> bool:
    return not is_terminal(pod) or GROUP_ANNOTATION in pod.metadata.annotations or bool(pod.spec.scheduling_group)


def _permission_message(resource: kinds.Resource[Any], response: str) -> str:
    rule = f'apiGroups: ["{resource.group}"], resources: ["{resource.plural}"], verbs: ["list"]'
    return (
        f"you have no permission to list {resource.plural} in all namespaces, which a simulation needs. "
        f"A ClusterRole with {rule} grants it. The API server's response: {response}"
    )


async def list_objects(
    session: Session,
    resource: kinds.Resource[Any],
    progress: Progress,
    *,
    fields: str = "",
    workloads: list[Workload] | None = None,
    required: bool = False,
    namespace: str = "",
) -> list[Model]:
    """Return the objects that match a field selector. Those with pod templates are also appended to `workloads`.

    An optional kind that the server lacks has no objects, unless it is `required`.
    """
    templates: list[Workload] = []
    items: list[Model] = []
    selector = f"&fieldSelector={quote(fields, safe='')}" if fields else ""
    token = ""
    limit = _PAGE_SIZE
    activity = f"reading {resource.plural}"
    while True:
        query = f"?limit={limit}{selector}" + (f"&continue={quote(token, safe='')}" if token else "")
        try:
            page = msgspec.json.decode(await session.request("GET", resource.path(namespace) + query), type=_Page)
        except ApiError as exc:
            if exc.is_not_found and not required and (resource.kind in OPTIONAL or resource in READ_FOR_CREATION):
                return []  # a server without this kind
            if exc.status != _EXPIRED or not token:
                raise
            # The continue token has expired, so list everything again in one request.
            items, templates, token, limit = [], [], "", 0
            continue
        if workloads is not None and resource.kind in API_VERSIONS:
            templates += filter(None, (_workload(resource, raw) for raw in page.items))
        if resource not in _WORKLOADS:
            items += [decode_as(resource.type, raw) for raw in page.items]
        left = page.metadata.remaining_item_count
        done = len(items or templates)
        progress(activity, done, None if left is None else done + left)
        token = page.metadata.next_token
        if not token:
            if workloads is not None:
                workloads += templates
            return items


def _workload(resource: kinds.Resource[Any], raw: msgspec.Raw) -> Workload | None:
    value = msgspec.json.decode(raw, type=dict)
    return workload_of(value | {"apiVersion": resource.api_version, "kind": resource.kind}, CLUSTER)
