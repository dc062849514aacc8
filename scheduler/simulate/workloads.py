"""Reads objects that have a pod template into one struct, which the controllers and snapshots use."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any, Final, Literal

import msgspec
from msgspec.structs import asdict, replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.defaults import default_in_place
from scheduler.api.meta import LabelSelector
from scheduler.api.objects import ObjectMeta, OwnerReference, PersistentVolumeClaim, Pod
from scheduler.api.owners import controller_of
from scheduler.api.selectors import SelectorError, compile_label_selector
from scheduler.api.unsupported import Unsupported, unsupported_fields
from scheduler.simulate.revision import REVISION_HASH, TEMPLATE_GENERATION, is_applied, revision_of, without_restart
from scheduler.simulate.role import Role  # noqa: TC001 - msgspec resolves annotations

if TYPE_CHECKING:
    from collections.abc import Iterator

DEPLOYMENT: Final = "Deployment"
STATEFUL_SET: Final = "StatefulSet"
DAEMON_SET: Final = "DaemonSet"
JOB: Final = "Job"
CRON_JOB: Final = "CronJob"
REPLICA_SET: Final = "ReplicaSet"
REPLICATION_CONTROLLER: Final = "ReplicationController"

API_VERSIONS: Final = {
    DEPLOYMENT: "apps/v1",
    STATEFUL_SET: "apps/v1",
    REPLICA_SET: "apps/v1",
    DAEMON_SET: "apps/v1",
    JOB: "batch/v1",
    CRON_JOB: "batch/v1",
    REPLICATION_CONTROLLER: "v1",
}
"""The apiVersion of each workload kind that the simulation creates pods from."""

WorkloadKey = tuple[str, str, str]
"""Kind, namespace and name."""

_Count = Annotated[int, msgspec.Meta(ge=0, le=2**31 - 1)]
_Percent = Annotated[str, msgspec.Meta(pattern=r"^[0-9]{1,9}%$")]
_Indexes = Annotated[str, msgspec.Meta(pattern=r"^([0-9]{1,10}(-[0-9]{1,10})?(,|$))*$")]
LAST_APPLIED: Final = "kubectl.kubernetes.io/last-applied-configuration"
_GENERATION: Final = "deprecated.daemonset.template.generation"
_DEFAULT_BACKOFF_LIMIT: Final = 6
_FINISHED: Final = ("Complete", "Failed", "SuccessCriteriaMet", "FailureTarget")


class RollingUpdate(msgspec.Struct, frozen=True, rename="camel"):
    """The parameters of a rolling update. None stands for the kind's default."""

    max_surge: _Count | _Percent | None = None
    max_unavailable: _Count | _Percent | None = None
    partition: _Count = 0


class Strategy(msgspec.Struct, frozen=True, rename="camel"):
    """A Deployment's `strategy`, or the `updateStrategy` of a StatefulSet or DaemonSet."""

    type: Literal["RollingUpdate", "Recreate", "OnDelete", ""] = "RollingUpdate"
    rolling_update: RollingUpdate = RollingUpdate()


class JobProgress(msgspec.Struct, frozen=True):
    """A Job's progress. `ended_indexes` lists the completed and failed indexes, as in "1,3-5"."""

    finished: bool = False
    succeeded: _Count = 0
    ended_indexes: _Indexes = ""
    failed: _Count = 0


class _Template(msgspec.Struct, frozen=True, rename="camel"):
    metadata: dict[str, Any] | None = None
    spec: dict[str, Any] | None = None


class _Ordinals(msgspec.Struct, frozen=True):
    start: _Count = 0


class _Retention(msgspec.Struct, frozen=True, rename="camel"):
    when_scaled: str = ""


class _Condition(msgspec.Struct, frozen=True):
    type: str = ""
    status: str = ""


class _FailureRule(msgspec.Struct, frozen=True, rename="camel"):
    action: str = ""
    on_pod_conditions: tuple[_Condition, ...] = ()


class _FailurePolicy(msgspec.Struct, frozen=True):
    rules: tuple[_FailureRule, ...] = ()


class _BaseSpec(msgspec.Struct, frozen=True, rename="camel"):
    replicas: _Count | None = None
    parallelism: _Count | None = None
    completions: _Count | None = None
    selector: dict[str, Any] | None = None
    template: _Template | None = None
    volume_claim_templates: list[dict[str, Any]] = []
    strategy: Strategy = Strategy()
    update_strategy: Strategy = Strategy()
    paused: bool | None = None
    suspend: bool | None = None
    pod_management_policy: Literal["OrderedReady", "Parallel", ""] = ""
    ordinals: _Ordinals = _Ordinals()
    persistent_volume_claim_retention_policy: _Retention = _Retention()
    completion_mode: Literal["NonIndexed", "Indexed"] = "NonIndexed"
    manual_selector: bool = False
    managed_by: str = ""
    backoff_limit: _Count | None = None
    backoff_limit_per_index: _Count | None = None
    pod_failure_policy: _FailurePolicy = _FailurePolicy()
    scheduling: Unsupported | None = None


class _JobTemplate(msgspec.Struct, frozen=True):
    spec: _BaseSpec = _BaseSpec()


class _Spec(_BaseSpec, frozen=True, rename="camel"):
    job_template: _JobTemplate = _JobTemplate()
    concurrency_policy: Literal["Allow", "Forbid", "Replace", ""] = ""


class _Status(msgspec.Struct, frozen=True, rename="camel"):
    succeeded: _Count = 0
    failed: _Count = 0
    completion_time: str | None = None
    completed_indexes: _Indexes = ""
    failed_indexes: _Indexes = ""
    conditions: tuple[_Condition, ...] = ()
    update_revision: str = ""


class _Object(msgspec.Struct, frozen=True, rename="camel"):
    metadata: ObjectMeta = ObjectMeta()
    spec: _Spec = _Spec()
    status: _Status = _Status()


class Workload(msgspec.Struct, frozen=True):
    """A workload and its pod template. `replicas` is the desired number of pods, and is unused for a DaemonSet."""

    kind: str
    namespace: str
    name: str
    uid: str
    replicas: int
    place: str
    template: Pod
    claims: tuple[PersistentVolumeClaim, ...] = ()
    owner: str = ""
    """The kind of its controller, or "" if it has none."""
    annotations: dict[str, str] = {}
    owner_name: str = ""
    selector: LabelSelector | None = None
    stored: bool = False
    """Whether an API server has stored it with this template."""
    deleting: bool = False
    paused: bool | None = None
    """A Deployment's `paused`, or the `suspend` of a Job or CronJob."""
    scale: _Count | None = None
    """`replicas`, or a Job's `parallelism`, as written."""
    strategy: Strategy = Strategy()
    revision: str = ""
    """The hash of the whole template."""
    revision_labels: dict[str, str] = {}
    """The labels that mark up-to-date pods, if the cluster has recorded them."""
    applied_revision: str = ""
    """The revision that kubectl last applied, unless its values were overwritten since."""
    applied_fields: tuple[Literal["scale", "paused"], ...] = ()
    """The fields that kubectl last applied, and therefore resets if a manifest omits them."""
    changed: bool = False
    """Whether it replaced a workload with another template."""
    immutable_field: str = ""
    """A field whose change made the API server reject a later manifest."""
    ordered: bool = False
    first_ordinal: _Count = 0
    deletes_claims: bool = False
    completions: _Count | None = None
    indexed: bool = False
    manual_selector: bool = False
    external: bool = False
    """Whether a Job's `managedBy` names another controller."""
    progress: JobProgress = JobProgress()
    concurrency: str = ""
    role: Role | None = None
    """Set if this is a role of a described kind. Its name is then NAME:ROLE, and `selector` finds its pods."""
    backoff_limit: _Count | None = None
    """How many failed pods a Job tolerates, or None if evictions do not count toward that."""
    after: WorkloadKey | None = None
    """The role whose pods must run before this workload's are created."""
    fails_owner: bool = False
    """Whether it is a Job that its operator is known not to run again if it fails."""
    unsupported: str = ""
    """Its fields that Berth does not support. No pods are then created for it."""

    @property
    def key(self) -> WorkloadKey:
        """Kind, namespace and name."""
        return self.kind, self.namespace, self.name

    @property
    def reference(self) -> OwnerReference:
        """The owner reference of the objects that it controls."""
        if self.role is not None:
            return self.role.controller
        version = API_VERSIONS[self.kind]
        return OwnerReference(api_version=version, kind=self.kind, name=self.name, uid=self.uid, controller=True)

    def scaled(self, scale: int | None) -> Workload:
        """Return the workload with this `scale` and the number of pods that follows from it."""
        replicas = 1 if scale is None else scale
        if self.kind in (JOB, CRON_JOB):
            if self.paused or self.progress.finished:
                replicas = 0
            elif self.completions is not None:
                replicas = min(replicas, max(self.completions - self.progress.succeeded, 0))
        return replace(self, scale=scale, replicas=replicas)

    @property
    def title(self) -> str:
        """The workload's display name."""
        return f"{self.kind} {self.namespace}/{self.name}"

    def pod(self, name: str, uid: str) -> Pod:
        """Return a pod built from the template and owned by this workload."""
        metadata = replace(
            self.template.metadata,
            name=name,
            namespace=self.namespace,
            uid=uid,
            owner_references=(self.reference,),
        )
        return replace(self.template, metadata=metadata)


def is_workload(api_version: str, kind: str) -> bool:
    """Return whether the simulation creates pods from objects of this kind."""
    return API_VERSIONS.get(kind) == api_version


def workload_of(value: dict[str, Any], place: str) -> Workload | None:
    """Decode a workload from a JSON object. Return None if it has no pod template. Raises DecodeError."""
    try:
        return _read(value, place)
    except RecursionError as exc:
        raise DecodeError("nested too deeply", "spec") from exc


def _read(value: dict[str, Any], place: str) -> Workload | None:
    kind = value["kind"]
    found = decode_as(_Object, value)
    spec, path = (found.spec.job_template.spec, "spec.jobTemplate.spec") if kind == CRON_JOB else (found.spec, "spec")
    template = spec.template
    if template is None or template.spec is None:
        return None
    meta = found.metadata
    if not meta.name:
        raise DecodeError("missing; an object needs a name", "metadata.name")
    namespace = meta.namespace or "default"
    labels = (template.metadata or {}).get("labels") or {}
    annotations = (template.metadata or {}).get("annotations") or {}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": meta.name, "namespace": namespace, "labels": labels, "annotations": annotations},
        "spec": _with_volume_sources(template.spec),
    }
    try:
        template_pod = decode_as(Pod, default_in_place(msgspec.json.decode(msgspec.json.encode(pod))))
    except DecodeError as exc:
        raise DecodeError(exc.detail, f"{path}.template.{exc.path}") from exc
    owner = controller_of(meta) or OwnerReference()
    completions = 1 if spec.completions is None and spec.parallelism is None else spec.completions
    if spec.completion_mode == "Indexed" and completions is None:
        raise DecodeError("missing; an Indexed Job needs it", f"{path}.completions")
    workload = Workload(
        kind,
        namespace,
        meta.name,
        meta.uid or f"{kind}/{namespace}/{meta.name}",
        0,
        place,
        template_pod,
        tuple(_claims(spec.volume_claim_templates, namespace)),
        owner.kind,
        {key: text for key, text in meta.annotations.items() if key != LAST_APPLIED},
        owner_name=owner.name,
        selector=_selector(kind, spec.selector, path),
        stored=meta.creation_timestamp is not None,
        deleting=meta.deletion_timestamp is not None,
        paused=spec.paused if kind == DEPLOYMENT else spec.suspend or found.spec.suspend,
        strategy=spec.strategy if kind == DEPLOYMENT else spec.update_strategy,
        revision=revision_of(asdict(template)),
        applied_revision=revision_of(without_restart(asdict(template))) if annotations else "",
        revision_labels=_revision_labels(found),
        ordered=kind == STATEFUL_SET and spec.pod_management_policy != "Parallel",
        first_ordinal=spec.ordinals.start,
        deletes_claims=spec.persistent_volume_claim_retention_policy.when_scaled == "Delete",
        completions=completions,
        indexed=spec.completion_mode == "Indexed",
        manual_selector=spec.manual_selector,
        external=spec.managed_by not in ("", "kubernetes.io/job-controller"),
        progress=_progress(found.status),
        backoff_limit=_backoff_limit(spec) if kind in (JOB, CRON_JOB) else None,
        concurrency=found.spec.concurrency_policy,
        unsupported=unsupported_fields(spec),
    ).scaled(spec.parallelism if kind in (JOB, CRON_JOB) else spec.replicas)
    applied = meta.annotations.get(LAST_APPLIED)
    return _with_last_applied(workload, template, applied) if applied else workload


def _with_volume_sources(spec: dict[str, Any]) -> dict[str, Any]:
    """Keep volumes with only a name from defaulting to emptyDir: snapshots omit the sources that nothing reads."""
    if not isinstance(volumes := spec.get("volumes"), list):
        return spec
    marked = [{"projected": {}} | each if isinstance(each, dict) else each for each in volumes]
    return spec | {"volumes": marked}


def _with_last_applied(workload: Workload, template: _Template, text: str) -> Workload:
    try:
        outer = decode_as(_Object, text.encode()).spec
    except DecodeError:
        return workload  # The API server does not validate the annotation.
    spec = outer.job_template.spec if workload.kind == CRON_JOB else outer
    fields: list[Literal["scale", "paused"]] = []
    if spec.replicas is not None or spec.parallelism is not None:
        fields.append("scale")
    if outer.paused or outer.suspend:
        fields.append("paused")
    applied = asdict(spec.template or template)
    revision = revision_of(applied) if is_applied(applied, asdict(template)) else ""
    return replace(workload, applied_revision=revision, applied_fields=tuple(fields))


def _selector(kind: str, value: dict[str, Any] | None, path: str) -> LabelSelector | None:
    if not value:
        return None
    try:
        selector = decode_as(LabelSelector, {"matchLabels": value} if kind == REPLICATION_CONTROLLER else value)
        compile_label_selector(selector)
    except (DecodeError, SelectorError) as exc:
        raise DecodeError(str(exc), f"{path}.selector") from exc
    return selector


def _revision_labels(found: _Object) -> dict[str, str]:
    generation = found.metadata.annotations.get(_GENERATION)
    labels = {REVISION_HASH: found.status.update_revision, TEMPLATE_GENERATION: generation}
    return {key: value for key, value in labels.items() if value}


def _progress(status: _Status) -> JobProgress:
    finished = any(each.type in _FINISHED and each.status == "True" for each in status.conditions)
    ended = ",".join(filter(None, (status.completed_indexes, status.failed_indexes)))
    return JobProgress(finished or bool(status.completion_time), status.succeeded, ended, status.failed)


def _backoff_limit(spec: _BaseSpec) -> int | None:
    rules = spec.pod_failure_policy.rules
    on_disruption = (
        rule
        for rule in rules
        for each in rule.on_pod_conditions
        if each.type == "DisruptionTarget" and each.status in ("", "True")
    )
    action = next((rule.action for rule in on_disruption), "Count")
    if action in ("FailJob", "FailIndex") or (action == "Count" and spec.backoff_limit_per_index == 0):
        return 0
    if action == "Ignore" or (spec.backoff_limit is None and spec.backoff_limit_per_index is not None):
        return None
    return _DEFAULT_BACKOFF_LIMIT if spec.backoff_limit is None else spec.backoff_limit


def _claims(templates: list[dict[str, Any]], namespace: str) -> Iterator[PersistentVolumeClaim]:
    for index, template in enumerate(templates):
        claim = {**template, "apiVersion": "v1", "kind": "PersistentVolumeClaim"}
        metadata = template.get("metadata")
        claim["metadata"] = {**(metadata if isinstance(metadata, dict) else {}), "namespace": namespace}
        try:
            yield decode_as(PersistentVolumeClaim, default_in_place(msgspec.json.decode(msgspec.json.encode(claim))))
        except DecodeError as exc:
            raise DecodeError(exc.detail, f"spec.volumeClaimTemplates[{index}].{exc.path}") from exc
