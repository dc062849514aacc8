"""Predicts the DaemonSet pods that a node is about to get, before the DaemonSet controller has created them."""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.daemon_sets import daemon_tolerations
from scheduler.api.decode import decode_as
from scheduler.api.defaults import apply_defaults
from scheduler.api.kinds import Kind, built_in
from scheduler.api.objects import Model, ObjectMeta, OwnerReference, Pod
from scheduler.api.owners import controller_of
from scheduler.cycle.rivals.contention import admits
from scheduler.cycle.rivals.pending import Rivals
from scheduler.framework.watched import Watched

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator

    from scheduler.api.objects import Node
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.rivals.pending import PendingRivals


class _Spec(Model, frozen=True):
    template: dict[str, Any]


class _DaemonSet(Model, frozen=True):
    metadata: ObjectMeta
    spec: _Spec


_DAEMON_SETS: Final = Kind("apps/v1", "DaemonSet", "daemonsets", type=_DaemonSet)
(_PRIORITY_CLASSES,) = built_in("PriorityClass")
WATCHES: Final[tuple[Kind[Any], ...]] = (_DAEMON_SETS, _PRIORITY_CLASSES)
"""The kinds to watch for `DaemonPods`. Without them it predicts nothing."""

Key = tuple[str, str]


class DaemonPods:
    """The templates of the DaemonSets whose pods other schedulers place, and the nodes that have just become eligible.

    Such a node expects its pod for `timeout` seconds. `own` are Berth's scheduler names.
    """

    def __init__(
        self,
        state: ClusterState,
        pending: PendingRivals,
        own: Collection[str],
        timeout: float,
        clock: Callable[[], float],
    ) -> None:
        self._state = state
        self._pending = pending
        self._own = own
        self._timeout = timeout
        self._clock = clock
        self._templates: dict[Key, PodInfo] = {}
        self._expected: OrderedDict[str, tuple[float, set[Key]]] = OrderedDict()
        """By node, earliest first: until when it expects pods, and of which DaemonSets."""
        Watched(state.objects, _DAEMON_SETS).subscribe(self._daemon_set_changed)

    @property
    def idle(self) -> bool:
        """Whether no node expects a pod."""
        while self._expected and next(iter(self._expected.values()))[0] <= self._clock():
            self._expected.popitem(last=False)
        return not self._expected

    def _daemon_set_changed(self, old: _DaemonSet | None, new: _DaemonSet | None) -> None:
        if old is not None and new is not None and (old.spec, _is_live(old)) == (new.spec, _is_live(new)):
            return
        if old is not None:
            self._templates.pop((old.metadata.namespace, old.metadata.name), None)
        if new is not None and _is_live(new):
            pod = self._state.info(_template_of(new))
            if pod.scheduler_name not in self._own and not pod.node_name and not pod.gates:
                self._templates[pod.namespace, pod.name] = pod

    def node_changed(self, old: Node | None, new: Node) -> bool:
        """Expect a pod of each DaemonSet for which a node has become eligible. Return whether there is one."""
        templates = self._templates.items()
        added = {key for key, pod in templates if admits(new, pod) and (old is None or not admits(old, pod))}
        if added:
            name = new.metadata.name
            earlier = set() if self.idle else self._expected.pop(name, (0.0, set()))[1]
            self._expected[name] = self._clock() + self._timeout, added | earlier
        return bool(added)

    def expected(self, node: str) -> Iterator[Rivals]:
        """Yield the pods that a node is about to get."""
        if not self.idle and node in self._expected:
            yield from self._missing(node, self._expected[node][1])

    def missing(self, node: str) -> Iterator[Rivals]:
        """Yield a pod of each DaemonSet that should have one for this node, but has none."""
        return self._missing(node, self._templates)

    def _missing(self, node: str, keys: Iterable[Key]) -> Iterator[Rivals]:
        row = self._state.nodes.rows.get(node)
        if row is None or not self._templates:
            return
        waiting = (rivals.pod for rivals in (*self._pending.fresh_on(node), *self._pending.unschedulable_on(node)))
        present = set(map(_daemon_set_of, (*self._state.pods.on_node(node), *waiting)))
        for key in sorted(set(keys) - present):
            pod = self._templates.get(key)
            if pod is not None and admits(self._state.nodes.node(row), pod):
                rivals = Rivals(self._with_priority(pod), fresh=True)
                rivals.pin, rivals.count = node, 1
                yield rivals

    def _with_priority(self, pod: PodInfo) -> PodInfo:
        """Resolve a template's priority class, as the API server does for a pod."""
        name, classes = pod.priority_class_name, self._state.objects.all(_PRIORITY_CLASSES.key)
        known = next((one for one in classes if (one.metadata.name == name if name else one.global_default)), None)
        return pod if known is None else replace(pod, priority=known.value, preemption_policy=known.preemption_policy)


def _is_live(daemon_set: _DaemonSet) -> bool:
    return daemon_set.metadata.deletion_timestamp is None


def _template_of(daemon_set: _DaemonSet) -> Pod:
    """Return the pod that the controller would create, as the API server defaults it."""
    meta = daemon_set.metadata
    pod = decode_as(Pod, apply_defaults({**daemon_set.spec.template, "apiVersion": "v1", "kind": "Pod"}))
    owner = OwnerReference(api_version="apps/v1", kind="DaemonSet", name=meta.name, uid=meta.uid, controller=True)
    metadata = replace(pod.metadata, namespace=meta.namespace, name=meta.name, uid=meta.uid, owner_references=(owner,))
    return replace(pod, metadata=metadata, spec=replace(pod.spec, tolerations=daemon_tolerations(pod)))


def _daemon_set_of(pod: PodInfo) -> Key | None:
    owner = controller_of(pod.shape.pod.metadata)
    return (pod.namespace, owner.name) if owner is not None and owner.kind == "DaemonSet" else None
