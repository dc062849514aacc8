"""Anonymization rules: which fields hold names, and of which kind.

No rule copies a string unless the allowlist has it, and a field without a rule gets the strictest one.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.claims import BETA_CLASS, SELECTED_NODE
from scheduler.api.eviction import SAFE_LOCAL_VOLUMES
from scheduler.api.objects import Pod
from scheduler.api.owners import controller_of
from scheduler.api.topology_labels import (
    BETA_REGION_LABEL,
    BETA_ZONE_LABEL,
    REGION_LABEL,
    ZONE_DELIMITER,
    ZONE_LABEL,
)
from scheduler.plugins.image_locality import normalized_image_name
from scheduler.simulate.snapshot import allowlist
from scheduler.simulate.snapshot import pseudonyms as kinds
from scheduler.simulate.snapshot.fields import KEPT, SIMPLE
from scheduler.simulate.snapshot.values import allowed_value, resource_name
from scheduler.simulate.workloads import Workload

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.meta import Model
    from scheduler.api.objects import OwnerReference, PersistentVolumeClaim
    from scheduler.simulate.snapshot.pseudonyms import Names
    from scheduler.simulate.snapshot.trimming import Rename


_PLAIN_KEYS: Final = frozenset(
    {
        "kubernetes.io/os",
        "kubernetes.io/arch",
        "beta.kubernetes.io/os",
        "beta.kubernetes.io/arch",
        "pod-security.kubernetes.io/enforce",
    }
)
_PLAIN_VALUES: Final = frozenset({"", "true", "false"})
_ANY_ADDRESS: Final = frozenset({"0.0.0.0", "::", "127.0.0.1", "::1"})
_VALUE_KINDS: Final = {
    "kubernetes.io/metadata.name": kinds.NAMESPACE,
    "statefulset.kubernetes.io/pod-name": kinds.POD,
    "pod-template-hash": kinds.HASH,
    "controller-revision-hash": kinds.HASH,
    "job-name": "job",
    "batch.kubernetes.io/job-name": "job",
    "controller-uid": "uid",
    "batch.kubernetes.io/controller-uid": "uid",
}
"""The labels that controllers set, and the kind of name in each."""
_COUNTER_KEYS: Final = frozenset(
    {"apps.kubernetes.io/pod-index", "batch.kubernetes.io/job-completion-index", "pod-template-generation"}
)
_ZONES: Final = frozenset(
    {
        ZONE_LABEL,
        BETA_ZONE_LABEL,
        "topology.gke.io/zone",
        "topology.ebs.csi.aws.com/zone",
        "topology.cinder.csi.openstack.org/zone",
    }
)
_REGIONS: Final = frozenset({REGION_LABEL, BETA_REGION_LABEL})
_COMPARING: Final = frozenset({"Gt", "Lt"})
_PATH_WORDS: Final = frozenset({"", "aws:", "projects", "zones", "regions", "disks", "UNSPECIFIED"})
_NUMBERED: Final = re.compile(r"(.+)-([0-9]+)")
_OF_KIND: Final = {
    "Node": kinds.NODE,
    "Namespace": kinds.NAMESPACE,
    "Pod": kinds.POD,
    "PersistentVolumeClaim": kinds.CLAIM,
}


class Renames:
    """Applies the anonymization rules to one object at a time. `names` supplies the names to write."""

    def __init__(self, names: Names) -> None:
        self._names = names
        self.kind = ""
        """The kind of the current object."""
        self._claim_templates: tuple[PersistentVolumeClaim, ...] = ()

    def begin(self, item: Model | Workload) -> None:
        """Prepare to rename the fields of `item`."""
        self.kind = item.kind if isinstance(item, Workload) else type(item).__name__
        self._claim_templates = item.claims if isinstance(item, Workload) else ()
        if isinstance(item, Pod):
            self.pod(item)

    def fallback(self, field: str) -> Rename:
        """Return the rule for a field that is not in `table`."""
        return lambda _, value: allowed_value(self._names, value, amounts=field in KEPT)

    def table(self) -> Mapping[str, Rename]:
        """Return the rules by field ("Type.field")."""
        return {
            **{field: self._simple(kind) for field, kind in SIMPLE.items()},
            "Container.image": lambda _, v: self._image(v),
            "ContainerExtendedResourceRequest.resource_name": lambda _, v: resource_name(self._names, v),
            "DeviceClassSpec.extended_resource_name": lambda _, v: resource_name(self._names, v),
            "JobProgress.ended_indexes": lambda _, v: v if allowlist.INDEXES.fullmatch(v) else "",
            "ContainerImage.names": lambda _, v: [self._image(name) for name in v],
            "ContainerPort.host_ip": lambda _, v: self._address(v),
            "ImageVolumeSource.reference": lambda _, v: self._image(v),
            "CSINodeDriver.topology_keys": lambda _, v: self._keys(v),
            "LabelSelector.match_labels": lambda _, v: self._labels(v),
            "LabelSelectorRequirement.key": lambda _, v: self.key(v),
            "LabelSelectorRequirement.values": self._values,
            "NodeAllocatableMappedResources.name": lambda _, v: resource_name(self._names, v),
            "NodeAllocatableOverheadResources.name": lambda _, v: resource_name(self._names, v),
            "NodeAllocatableResourceClaimStatus.containers": lambda _, v: [self._names.name("container", c) for c in v],
            "NodeSelectorRequirement.key": lambda _, v: self.key(v),
            "NodeSelectorRequirement.values": self._node_values,
            "ObjectMeta.annotations": self._annotations,
            "ObjectMeta.labels": lambda _, v: self._labels(v),
            "ObjectMeta.name": self._object_name,
            "ObjectReference.name": lambda ref, v: self._names.name(_kind(ref.kind), v),
            "OwnerReference.name": lambda ref, v: self._names.name(_kind(ref.kind), v),
            "PodAffinityTerm.match_label_keys": lambda _, v: self._keys(v),
            "PodAffinityTerm.mismatch_label_keys": lambda _, v: self._keys(v),
            "PodAffinityTerm.namespaces": lambda _, v: [self._names.name(kinds.NAMESPACE, name) for name in v],
            "PodAffinityTerm.topology_key": lambda _, v: self.key(v),
            "PodDisruptionBudgetStatus.disrupted_pods": lambda _, v: {
                self._names.name(kinds.POD, name): allowed_value(self._names, time, amounts=True)
                for name, time in v.items()
            },
            "PodSpec.node_selector": lambda _, v: self._labels(v),
            "PodSpec.priority_class_name": lambda _, v: self._priority_class(v),
            "RBDVolumeSource.monitors": lambda _, v: [self._path(each) for each in v],
            "ReplicationControllerSpec.selector": lambda _, v: self._labels(v),
            "Role.index_labels": lambda _, v: self._index_keys(v),
            "RuntimeScheduling.node_selector": lambda _, v: self._labels(v),
            "ScopeRequirement.values": self._scope_values,
            "ServiceSpec.selector": lambda _, v: self._labels(v),
            "Taint.key": lambda _, v: self.key(v),
            "Taint.value": lambda taint, v: self.label_value(taint.key, v),
            "Toleration.key": lambda _, v: self.key(v),
            "Toleration.value": self._tolerated,
            "TopologySelectorLabelRequirement.key": lambda _, v: self.key(v),
            "TopologySelectorLabelRequirement.values": self._values,
            "TopologySpreadConstraint.match_label_keys": lambda _, v: self._keys(v),
            "TopologySpreadConstraint.topology_key": lambda _, v: self.key(v),
            "Workload.after": lambda _, v: self._workload_key(*v),
            "Workload.annotations": self._annotations,
            "Workload.name": self._object_name,
            "Workload.owner_name": lambda workload, v: self._names.name(_kind(workload.owner), v),
            "Workload.place": lambda _, _v: "",
            "Workload.revision_labels": lambda _, v: self._labels(v),
        }

    def pod(self, pod: Pod) -> None:
        """Record a pod's derived names: its own if a StatefulSet owns it, and those of its per-pod claims."""
        name = pod.metadata.name
        owner = controller_of(pod.metadata)
        if owner is not None and owner.kind == "StatefulSet":
            self._numbered(name, owner)
        for volume in pod.spec.volumes:
            source = volume.persistent_volume_claim
            claim = source.claim_name if source is not None else ""
            stem = claim.removesuffix(f"-{name}")
            if volume.ephemeral is not None:
                parts = ((kinds.POD, name), ("", "-"), ("volume", volume.name))
                self._names.made_of(kinds.CLAIM, f"{name}-{volume.name}", *parts)
            elif stem and stem != claim:
                self._names.made_of(kinds.CLAIM, claim, ("claimtemplate", stem), ("", "-"), (kinds.POD, name))

    def _numbered(self, name: str, owner: OwnerReference) -> None:
        match = _NUMBERED.fullmatch(name)
        if match is not None and match[1] == owner.name:
            self._names.made_of(kinds.POD, name, (_kind(owner.kind), owner.name), ("", f"-{match[2]}"))

    def key(self, key: str) -> str:
        """Return the label or taint key to write."""
        if key in allowlist.KEYS:
            return key
        prefix = next((prefix for prefix in allowlist.KEY_PREFIXES if key.startswith(prefix)), "")
        return prefix + self._names.name(kinds.KEY, key)

    def label_value(self, key: str, value: str) -> str:
        """Return the label or taint value to write."""
        if key in _VALUE_KINDS:
            return self._names.name(_VALUE_KINDS[key], value)
        is_standard = (key in _PLAIN_KEYS and value in allowlist.WORDS) or (key in _COUNTER_KEYS and value.isdecimal())
        if is_standard or value in _PLAIN_VALUES or self._names.keeps(key, value):
            return value
        if key in _ZONES:
            return ZONE_DELIMITER.join(self._zone(zone) for zone in value.split(ZONE_DELIMITER))
        if key in _REGIONS:
            return ZONE_DELIMITER.join(self._names.name(kinds.REGION, part) for part in value.split(ZONE_DELIMITER))
        # --add-nodes substitutes a node's name in every label, such as the topology key of a local volume driver.
        return self._names.name(kinds.NODE if self._names.knows(kinds.NODE, value) else kinds.VALUE, value)

    def _zone(self, zone: str) -> str:
        """Rename a zone. A three-part name (europe-west1-b) keeps three parts, the first two being its region."""
        region, _, last = zone.rpartition("-")
        if zone.count("-") != 2 or not last:
            return self._names.name(kinds.ZONE, zone)
        return self._names.made_of(kinds.ZONE, zone, (kinds.REGION, region), ("", "-"), (kinds.ZONE_PART, last))

    def _simple(self, kind: str) -> Rename:
        if kind == "path":
            return lambda _, value: self._path(value)
        if kind == "address":
            return lambda _, value: self._address(value)
        return lambda _, value: self._names.name(kind, value)

    def _path(self, path: str) -> str:
        """Rename each segment of a storage identifier. Zones get the same pseudonyms as in labels."""
        parts = path.split("/")
        before = ["", *parts]
        return "/".join(
            part
            if part in _PATH_WORDS
            else self._zone(part)
            if previous == "zones" or (parts[0] == "aws:" and previous == "" and number > 1)
            else self._names.name(kinds.DISK, part)
            for number, (previous, part) in enumerate(zip(before, parts, strict=False))
        )

    def _address(self, address: str) -> str:
        return address if address in _ANY_ADDRESS else self._names.name("address", address)

    def _image(self, image: str) -> str:
        """Rename an image. The pseudonym has a tag, because image names are compared with their tags."""
        name = self._names.name(kinds.IMAGE, normalized_image_name(image)) if image else ""
        return name if not name or ":" in name else f"{name}:1"

    def _keys(self, keys: tuple[str, ...]) -> list[str]:
        return [self.key(key) for key in keys]

    def _index_keys(self, keys: tuple[str, ...]) -> list[str]:
        for key in keys:
            self._names.number(key)
        return self._keys(keys)

    def _labels(self, labels: dict[str, str]) -> dict[str, str]:
        return {self.key(key): self.label_value(key, value) for key, value in labels.items()}

    def _values(self, requirement: Any, values: tuple[str, ...]) -> list[str]:
        return [self.label_value(requirement.key, value) for value in values]

    def _node_values(self, requirement: Any, values: tuple[str, ...]) -> list[str]:
        if requirement.key == "metadata.name":
            return [self._names.name(kinds.NODE, value) for value in values]
        if requirement.operator in _COMPARING:
            self._names.number(requirement.key)
        return self._values(requirement, values)

    def _tolerated(self, toleration: Any, value: str) -> str:
        if toleration.operator in _COMPARING:
            self._names.number(toleration.key)
        return self.label_value(toleration.key, value)

    def _annotations(self, _owner: Any, annotations: dict[str, str]) -> dict[str, str]:
        kind_of = {BETA_CLASS: "storageclass", SELECTED_NODE: kinds.NODE, SAFE_LOCAL_VOLUMES: "volume"}
        return {
            key: ",".join(self._names.name(kind_of[key], name) for name in value.split(","))
            if key in kind_of
            else ",".join(allowed_value(self._names, value.split(","), amounts=True))
            for key, value in annotations.items()
        }

    def _scope_values(self, requirement: Any, values: tuple[str, ...]) -> list[str]:
        if requirement.scope_name == "PriorityClass":
            return [self._priority_class(value) for value in values]
        return [self._names.name("volumeattributesclass", value) for value in values]

    def _object_name(self, meta: Any, name: str) -> str:
        if any(meta is claim.metadata for claim in self._claim_templates):
            return self._names.name("claimtemplate", name)
        if self.kind == "CSIDriver":
            return str(allowed_value(self._names, name, amounts=True))
        if self.kind == "PriorityClass":
            return self._priority_class(name)
        # A CSINode has the name of its node.
        return self._names.name(kinds.NODE if self.kind == "CSINode" else _kind(self.kind), name)

    def _workload_key(self, kind: str, namespace: str, name: str) -> list[str]:
        names = self._names
        return [allowed_value(names, kind), names.name(kinds.NAMESPACE, namespace), names.name(_kind(kind), name)]

    def _priority_class(self, name: str) -> str:
        return name if name in allowlist.PRIORITY_CLASSES else self._names.name("priorityclass", name)


def _kind(kind: str) -> str:
    return _OF_KIND.get(kind, kind.lower() if kind in allowlist.KINDS else kinds.OBJECT)
