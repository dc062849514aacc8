"""Decodes and checks what the objects of described kinds expand to."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.objects import Pod
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.decoding import decode_declared, decode_document
from scheduler.simulate.inputs.device_versions import type_of
from scheduler.simulate.inputs.field_checks import field_problems
from scheduler.simulate.inputs.rejections import name_findings

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.meta import Model
    from scheduler.simulate.kinds.documents import DocumentKey
    from scheduler.simulate.kinds.inventory import Inventory

_REMEDIES: Final = {
    "scheduling.volcano.sh": "add --volcano-conf",
    "batch.volcano.sh": "add --volcano-conf",
    "scheduling.x-k8s.io": "enable the Coscheduling plugin",
    "scheduling.k8s.io": "add --feature-gates GenericWorkload=true",
}


def decode_generated(value: dict[str, Any], kinds: Sequence[Kind[Any]], place: str = "") -> Model | None:
    """Decode an object that an operator creates, or return None if nothing reads its kind. Raises ManifestError."""
    owner = value["metadata"]["ownerReferences"][0]
    place = ": ".join(filter(None, (place, f"{owner['kind']} {owner['name']}")))
    type_ = type_of(value)
    return decode_declared(place, value, kinds) if type_ is None else decode_document(place, value, type_, own=False)


def unread_finding(key: DocumentKey, value: dict[str, Any]) -> Finding:
    """Return the finding for a generated object that nothing reads. Any but a PodGroup may stand for pods."""
    group, kind, namespace, _ = key
    owner = value["metadata"]["ownerReferences"][0]
    message = f"its {kind} ({value['apiVersion']}) is not simulated; {_REMEDIES.get(group, 'nothing reads that kind')}"
    subject = f"{owner['kind']} {namespace}/{owner['name']}"
    return Finding(FindingKind.NOT_SIMULATED, subject, message, hides_pods=kind != "PodGroup")


def manifest_findings(inventory: Inventory) -> Iterator[Finding]:
    """Yield findings on invalid names, and on suspect fields in the pod templates of new and changed objects."""
    for document in inventory.objects.values():
        description = inventory.catalog.of(document.value["apiVersion"], document.value["kind"])
        if description is None or document.stored:
            continue
        key = (description.workload_kind, *document.key[2:])
        yield from name_findings(*key)
        templates = inventory.expansions[key].templates.values()
        for problem in dict.fromkeys(problem for each in templates for problem in field_problems(Pod, each)):
            yield Finding(FindingKind.NOT_SIMULATED, f"{document.place}: {key[0]} {key[2]}", f"pod template: {problem}")
