"""Creates the copies of an object of a described kind, such as a JobSet, for `--fill`."""

from __future__ import annotations

import re
from copy import deepcopy
from itertools import count
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.objects import PriorityClass
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.admission import admitted
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.reconcile import check_limits, controller_for
from scheduler.simulate.copies import as_copies
from scheduler.simulate.inputs.described import decode_generated, unread_finding
from scheduler.simulate.kinds.documents import document_key
from scheduler.simulate.kinds.expansion import title_of
from scheduler.simulate.kinds.expressions import assign

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Pod
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.expansion import Expansion
    from scheduler.simulate.kinds.inventory import Inventory
    from scheduler.simulate.world import World

_SPEC_FIELD: Final = re.compile(r"spec(\.\w+)+")
_SHORT_NAME: Final = 30
"""Names end up in label values of at most 63 characters, so a copy's name exceeds neither this nor the original's."""


class ObjectCopies:
    """The source of an object's copies. Each is new, is not suspended, and has its own name, roles and PodGroups.

    `inventory` expands them, and `manifests` is the simulation's input. Raises ManifestError if a copy has no pods.
    """

    def __init__(self, document: Document, inventory: Inventory, manifests: Manifests) -> None:
        description = inventory.catalog.of(document.value["apiVersion"], document.value["kind"])
        assert description is not None
        self._document, self._inventory, self._manifests = document, inventory, manifests
        self.key = document.metadata.namespace, document.metadata.name
        self._spec = deepcopy(document.value.get("spec"))
        expansion = self._expand(document.metadata.name)
        if expansion.suspended and _SPEC_FIELD.fullmatch(field := str(description.suspended)):
            assign(field, {"spec": self._spec}, False)
            expansion = self._expand(document.metadata.name)
        self.findings = [*expansion.findings, *self._unread(expansion)]
        self.pods = sum(each.replicas for each in expansion.workloads)
        """The number of pods in a copy."""
        if not self.pods:
            reasons = "".join(f": {finding.message}" for finding in self.findings[:1])
            raise ManifestError(f"{document.place}: {title_of(description, document)} has no pods to copy{reasons}")

    def create(self, world: World) -> Iterator[list[Pod] | Rejection]:
        """Create an endless series of copies, and yield the pods of each, or the first rejection among them.

        Raises AdmissionError for an invalid template, and ValueError for too many pods or a missing claim template.
        """
        for name in self._names():
            expansion = self._expand(name)
            controllers = [controller_for(world, workload) for workload in expansion.workloads]
            check_limits(world, controllers)
            classes = list(world.of(PriorityClass).values())  # A PodGroup's priority comes from its class.
            for item in admitted([*classes, *self._manifests.decode_generated(expansion.objects)])[len(classes) :]:
                world.put(item)
            pods = []
            for result in as_copies(world, (each.create(slot) for each in controllers for slot in each.missing())):
                if isinstance(result, Rejection):
                    yield result
                    return
                pods.append(result)
            yield pods

    def _names(self) -> Iterator[str]:
        *kind_and_namespace, original = self._document.key
        for number in count(1):
            suffix = f"-copy-{number}"
            name = original[: max(len(original), _SHORT_NAME) - len(suffix)].rstrip("-.") + suffix
            if (*kind_and_namespace, name) not in self._manifests.custom.objects:
                yield name

    def _expand(self, name: str) -> Expansion:
        value = self._document.value
        kept = {
            key: value["metadata"][key] for key in ("namespace", "labels", "annotations") if key in value["metadata"]
        }
        copy: dict[str, Any] = value | {"metadata": kept | {"name": name}, "spec": self._spec}
        return self._inventory.expand(copy, self._document.place)

    def _unread(self, expansion: Expansion) -> Iterator[Finding]:
        """Yield a finding for each object of a copy that the configuration does not read."""
        for item in expansion.objects:
            if decode_generated(item, self._manifests.declared_kinds) is None:
                yield unread_finding(document_key(item), item)
