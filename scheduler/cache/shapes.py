"""Interns pods as shapes. A shape holds all pod fields that in-tree plugins read, so pods of a template share one.

DaemonSet pods also differ in the node that they are pinned to (`PinnedShape`). Shapes that differ only in labels share
a body: StatefulSet and indexed Job pods have an index label, and the API server adds topology labels on binding.
"""

from __future__ import annotations

import weakref
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.objects import PodStatus, Volume
from scheduler.api.owners import controller_of
from scheduler.api.pinning import pin_of, pinned_to, without_pin
from scheduler.api.requests import existing_requests, usage_status
from scheduler.api.resource_names import CPU
from scheduler.api.unsupported import refusal, unsupported_fields
from scheduler.cache.ports import ANY_ADDRESS, HostPort
from scheduler.cache.selector_index import Found
from scheduler.cache.terms import PodTerms, compile_terms
from scheduler.cache.volume_needs import VolumeNeeds, volume_needs
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import Affinity, Pod

_encode = msgspec.msgpack.Encoder().encode

_MAX_USAGES: Final = 256
"""In-place resize results that are cached per body."""

_FEW: Final = 64
"""The number of pinned shapes above which dead entries are pruned."""


class Usage(msgspec.Struct, frozen=True, gc=False):
    """A pod's requests (milli-CPU, bytes and counts by resource name) and host ports.

    For `thousandths`, see `api.requests.PodUsage`.
    """

    requests: Mapping[str, int]
    nonzero_cpu: int
    nonzero_memory: int
    ports: tuple[HostPort, ...]
    thousandths: Mapping[str, int] = {}
    unknown: bool = False
    """Whether the pod could not be read. Its node then accepts no more pods."""

    def in_thousandths(self) -> dict[str, int]:
        """Return the requests as `Quantity.MilliValue`, which kube-scheduler uses to compare them."""
        return {name: self.thousandths.get(name, _milli(name, amount)) for name, amount in self.requests.items()}


def _milli(name: str, amount: int) -> int:
    return amount if name == CPU else 1000 * amount


class LabelClass:
    """All pods with the same namespace and labels: selectors match all of them or none.

    `counters` are the match counters that count these pods; `held` caches which terms of other pods match them.
    """

    __slots__ = ("__weakref__", "counters", "held", "labels", "namespace")

    def __init__(self, namespace: str, labels: Mapping[str, str]) -> None:
        self.namespace = namespace
        self.labels = labels
        self.counters: Found[Any] = Found()  # `Counters` owns the items of both caches
        self.held: dict[str, Found[Any]] = {}


class PodBody:
    """A shape without its labels. All shapes of a body share `memo`.

    `usages` caches the usage of pods that were resized in place, by resize status. `unsupported` is the message that
    stops the pods if they have a field that Berth does not support.
    """

    __slots__ = ("__weakref__", "error", "memo", "pod", "terms", "unsupported", "usage", "usages", "volumes")

    def __init__(self, pod: Pod, release: Release = BASE_RELEASE) -> None:
        self.pod = pod = _anonymous(pod)
        self.memo: dict[str, Any] = {}
        self.terms: PodTerms
        self.error: str
        self.terms, self.error = compile_terms(pod.spec.affinity, pod.metadata.namespace)
        self.usage = usage_of(pod, release)
        self.volumes: VolumeNeeds | None = volume_needs(pod)
        self.usages: dict[bytes, Usage] = {}
        self.unsupported = refusal("the pod", unsupported_fields(pod.spec))


class PodShape:
    """The fields that equivalent pods share.

    - `pod`: one such pod without name, UID, node or status; only labels and `fingerprint` fields are reliable. A
      pending pod's resize status is included, since it affects scoring (but not filtering).
    - `terms`, `error`: the valid lists of affinity terms, and why any were omitted.
    - `memo`: values that plugins derive from the shape, by plugin name.
    - `shared_memo`: values that in-tree plugins derive from `shared`. They may grow with the cluster, so it is cleared
      when a profile's cache evicts the shape.
    - `common`: the memo of the `body`, for values independent of labels and required node affinity.
    """

    __slots__ = (
        "__weakref__",
        "_most_pinned",
        "_pinned",
        "body",
        "common",
        "error",
        "key",
        "label_class",
        "memo",
        "pod",
        "shared_memo",
        "terms",
        "usage",
        "volumes",
    )

    def __init__(self, key: bytes, body: PodBody, label_class: LabelClass) -> None:
        self.key = key
        self._pinned: dict[str, weakref.ref[PinnedShape]] | None = None
        self._most_pinned = _FEW
        self.pod = replace(body.pod, metadata=replace(body.pod.metadata, labels=label_class.labels))
        self.label_class = label_class
        self.memo: dict[str, Any] = {}
        self.shared_memo: dict[str, Any] = {}
        self._take(body)

    def _take(self, body: PodBody) -> None:
        self.body = body
        self.common = body.memo
        self.terms, self.error = body.terms, body.error
        self.usage, self.volumes = body.usage, body.volumes

    @property
    def shared(self) -> PodShape:
        """The shape that equivalent pods have in common. Differs from `self` only for a `SinglePodShape`."""
        return self

    @property
    def namespace(self) -> str:
        """The namespace of its pods."""
        return self.label_class.namespace

    @property
    def labels(self) -> Mapping[str, str]:
        """The labels of its pods."""
        return self.label_class.labels

    def pinned_to(self, node_name: str) -> PinnedShape:
        """Return this shape pinned to a node."""
        pinned = self._pinned
        if pinned is None:
            pinned = self._pinned = {}
        known = pinned.get(node_name)
        shape = None if known is None else known()
        if shape is None:
            shape = PinnedShape(self, node_name)
            pinned[node_name] = weakref.ref(shape)
            if len(pinned) > self._most_pinned:
                self._prune_pinned()
        return shape

    def _prune_pinned(self) -> None:
        """Prune dead pinned shapes. The threshold doubles to amortise the cost."""
        self._pinned = {name: shape for name, shape in (self._pinned or {}).items() if shape() is not None}
        self._most_pinned = max(_FEW, 2 * len(self._pinned))


class SinglePodShape(PodShape):
    """The shape of one version of one pod, for plugins that may read any field. `pod` is complete, `memo` private."""

    __slots__ = ("_shared",)

    def __init__(self, shared: PodShape, pod: Pod) -> None:
        self._shared, self.pod, self.memo = shared, pod, {}
        self.key, self.label_class = shared.key, shared.label_class
        self._pinned, self._most_pinned = None, _FEW
        self._take(shared.body)
        self.shared_memo = shared.shared_memo

    @property
    def shared(self) -> PodShape:
        """The shape that in-tree plugins cache their results under."""
        return self._shared

    def content_key(self) -> bytes:
        """Return a key that is equal for pods that differ only in name, UID, versions, timestamps and status."""
        meta = self.pod.metadata
        return self.key + _encode((meta.annotations, meta.owner_references, self.pod.spec))


class PinnedShape(PodShape):
    """The shape of a template's pods that are pinned to one node.

    A DaemonSet has one per node, so almost everything is shared with the unpinned `template`.
    """

    __slots__ = ("node_name", "template")

    def __init__(self, template: PodShape, node_name: str) -> None:
        self.template = template
        self.node_name = node_name
        self._pinned = None
        self.label_class = template.label_class
        self.memo, self.shared_memo = {}, {}
        self._take(template.body)

    @property
    def key(self) -> bytes:  # type: ignore[override]
        """The template's key followed by the node name."""
        return self.template.key + self.node_name.encode()

    @property
    def pod(self) -> Pod:  # type: ignore[override]
        """The template's pod with the pin, built on each access."""
        return pinned_to(self.template.pod, self.node_name)


def _anonymous(pod: Pod) -> Pod:
    """Return a pod without identity, node, group, labels, annotations and status, but with a pending resize."""
    return replace(
        pod,
        metadata=replace(pod.metadata, name="", uid="", resource_version="", labels={}, annotations={}),
        spec=replace(pod.spec, node_name="", scheduling_group=None),
        status=(usage_status(pod) if not pod.spec.node_name else None) or PodStatus(),
    )


def usage_of(pod: Pod, release: Release = BASE_RELEASE) -> Usage:
    """Return a pod's usage, including in-place resizes and what its devices take from the node."""
    taken = existing_requests(pod, release)
    return Usage(taken.requests, taken.nonzero_cpu, taken.nonzero_memory, host_ports(pod), taken.thousandths)


def host_ports(pod: Pod) -> tuple[HostPort, ...]:
    """Return the host ports of containers and sidecars, but not of plain init containers.

    As in HostPortInfo, the address defaults to 0.0.0.0 and the protocol to TCP.
    """
    spec = pod.spec
    sidecars = [c for c in spec.init_containers if c.restart_policy == "Always"] if spec.init_containers else ()
    return tuple(
        HostPort(port.protocol or "TCP", port.host_port, port.host_ip or ANY_ADDRESS)
        for container in (*spec.containers, *sidecars)
        for port in container.ports
        if port.host_port > 0
    )


def _affects_scheduling(volume: Volume) -> bool:
    return volume != Volume(name=volume.name, empty_dir=volume.empty_dir, host_path=volume.host_path)


def fingerprint(pod: Pod, affinity: Affinity | None) -> bytes:
    """Return the key of a pod's body, using `affinity` in place of the pod's own.

    It is equal for pods that in-tree plugins can distinguish only by labels.
    """
    meta, spec = pod.metadata, pod.spec
    volumes = spec.volumes
    owner = controller_of(meta) if meta.owner_references else None
    body = _encode(
        (
            meta.namespace,
            (owner.api_version, owner.kind, owner.name) if owner else None,
            spec.node_selector,
            affinity,
            spec.tolerations,
            spec.topology_spread_constraints,
            spec.containers,
            spec.init_containers,
            spec.overhead,
            spec.resources,
            spec.scheduling_gates,
            [volume for volume in volumes if _affects_scheduling(volume)] if volumes else (),
            # The claim of a generic ephemeral volume is named after its pod.
            meta.name if volumes and any(volume.ephemeral is not None for volume in volumes) else "",
            spec.resource_claims,
            spec.host_network,
            spec.host_users,
            spec.pod_network,
            spec.security_context,
            spec.ephemeral_containers,
            spec.workload_ref,
        )
    )
    resize = None if spec.node_name else usage_status(pod)
    return body if resize is None else body + _encode(resize)


class ShapeTable:
    """Interns shapes, bodies and label classes by weak reference."""

    def __init__(self, release: Release = BASE_RELEASE) -> None:
        self._release = release
        self.per_pod = False
        """Whether each pod gets a `SinglePodShape`. Set it before the first pod is read."""
        self._shapes: weakref.WeakValueDictionary[bytes, PodShape] = weakref.WeakValueDictionary()
        self._bodies: weakref.WeakValueDictionary[bytes, PodBody] = weakref.WeakValueDictionary()
        self._classes: weakref.WeakValueDictionary[bytes, LabelClass] = weakref.WeakValueDictionary()

    def __len__(self) -> int:
        return len(self._shapes)

    def shape(self, pod: Pod) -> PodShape:
        """The shape of a pod."""
        affinity = pod.spec.affinity
        # Spread constraints depend on node affinity, so the rare pod with both is not treated as pinned.
        if affinity is not None and not pod.spec.topology_spread_constraints:
            pin = pin_of(affinity)
            if pin:
                return self._template(pod, without_pin(affinity)).pinned_to(pin)
        return self._template(pod, affinity)

    def _template(self, pod: Pod, affinity: Affinity | None) -> PodShape:
        rest, labels = fingerprint(pod, affinity), pod.metadata.labels
        key = rest + _encode(labels)
        shape = self._shapes.get(key)
        if shape is None:
            body = self._bodies.get(rest)
            if body is None:
                unpinned = replace(pod, spec=replace(pod.spec, affinity=affinity))
                body = self._bodies[rest] = PodBody(unpinned, self._release)
            shape = self._shapes[key] = PodShape(key, body, self.label_class(pod.metadata.namespace, labels))
        if not self.per_pod:
            return shape
        if affinity is not pod.spec.affinity:
            pod = replace(pod, spec=replace(pod.spec, affinity=affinity))
        return SinglePodShape(shape, pod)

    def label_class(self, namespace: str, labels: Mapping[str, str]) -> LabelClass:
        """The class of pods with these labels."""
        key = _encode((namespace, sorted(labels.items())))
        found = self._classes.get(key)
        if found is None:
            found = self._classes[key] = LabelClass(namespace, labels)
        return found

    def usage(self, shape: PodShape, pod: Pod) -> Usage:
        """Return a pod's usage: that of its shape, unless its status reports a resize or what devices take."""
        if not pod.spec.node_name:
            return shape.usage  # a pending pod's shape includes its resize status
        resize = usage_status(pod)
        if resize is None:
            return shape.usage
        key = _encode(resize)
        usages = shape.body.usages
        usage = usages.get(key)
        if usage is None:
            usage = usage_of(pod, self._release)
            if usage == shape.usage:
                usage = shape.usage
            if len(usages) >= _MAX_USAGES:
                usages.clear()
            usages[key] = usage
        return usage
