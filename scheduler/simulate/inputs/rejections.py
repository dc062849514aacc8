"""Finds manifests that can be scheduled as written, although an API server would reject them or their pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Protocol

from scheduler.api.admission import RuntimeClass
from scheduler.api.objects import Pod
from scheduler.api.validation import is_dns_subdomain
from scheduler.simulate.admission.apply import is_stored
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.workloads import CRON_JOB, JOB, STATEFUL_SET
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.meta import Model
    from scheduler.simulate.workloads import Workload, WorkloadKey

_MAX_LENGTH: Final = {"Namespace": 63, CRON_JOB: 52, STATEFUL_SET: 63}
_MAX_LENGTH_BEFORE_HASH: Final = 52
"""A label value has 63 characters at most, and a revision adds a hyphen and up to ten to the StatefulSet's name."""


class _Input(Protocol):
    left_out: dict[str, str]

    @property
    def objects(self) -> list[Model]: ...

    @property
    def workloads(self) -> Mapping[WorkloadKey, Workload]: ...


def name_findings(kind: str, namespace: str, name: str) -> Iterator[Finding]:
    """Yield findings on the name and namespace of a new pod or workload. Those of a pod are only warnings."""
    subject = f"{kind} {namespace}/{name}"
    severity = FindingKind.NOT_SIMULATED if kind == "Pod" else FindingKind.NOT_CREATED
    for field, rule in (("name", _broken_rule(kind, name)), ("namespace", _broken_rule("Namespace", namespace))):
        if rule:
            yield Finding(severity, subject, f"an API server would reject it: metadata.{field} must {rule}")
    if kind == STATEFUL_SET and len(name) > _MAX_LENGTH_BEFORE_HASH:
        message = f"a name over {_MAX_LENGTH_BEFORE_HASH} characters usually makes its pods' revision label invalid"
        yield Finding(FindingKind.NOT_CREATED, subject, message)


def workload_findings(workload: Workload) -> Iterator[Finding]:
    """Yield findings on the name, namespace and restart policy of a new workload."""
    yield from name_findings(*workload.key)
    if workload.kind not in (JOB, CRON_JOB) and workload.template.spec.restart_policy not in ("", "Always"):
        message = "an API server would reject it: spec.template.spec.restartPolicy must be Always"
        yield Finding(FindingKind.NOT_CREATED, workload.title, message)


def missing_runtime_classes(found: _Input) -> Iterator[Finding]:
    """Yield a failure for each new pod or workload that names a RuntimeClass in a live cluster that has none.

    Admission cannot distinguish such a cluster from a dump that omits the kind.
    """
    objects = found.objects
    if "runtimeclasses" in found.left_out or any(isinstance(item, RuntimeClass) for item in objects):
        return
    pods = {f"Pod {'/'.join(key_of(item))}": item for item in objects if isinstance(item, Pod) and not is_stored(item)}
    pods |= {each.title: each.template for each in found.workloads.values() if not each.stored}
    for subject, pod in pods.items():
        if name := pod.spec.runtime_class_name:
            yield Finding(FindingKind.NOT_CREATED, subject, f'pod rejected: RuntimeClass "{name}" not found')


def _broken_rule(kind: str, name: str) -> str:
    if len(name) > (limit := _MAX_LENGTH.get(kind, 253)):
        return f"have at most {limit} characters"
    if not is_dns_subdomain(name):
        return "be a lowercase RFC 1123 name, such as my-app"
    return "not contain dots" if "." in name and kind in ("Namespace", STATEFUL_SET) else ""
