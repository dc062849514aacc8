"""Follows the pods that have a label, for plugins that treat them as a group."""

from __future__ import annotations

import logging
import weakref
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.owners import controller_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.api.objects import ObjectMeta, Pod
    from scheduler.cache.pods import PodInfo

    Subscriber = Callable[["GroupMember | None", "GroupMember | None"], object]

log = logging.getLogger(__name__)

_SUCCEEDED: Final = "Succeeded"


class GroupMember(msgspec.Struct, frozen=True, gc=False):
    """A pod whose label has the value `group`. `node` is set once it is bound; `owner` is its controller's UID."""

    uid: str
    namespace: str
    name: str
    group: str
    node: str = ""
    owner: str = ""
    gated: bool = False
    succeeded: bool = False


class _Label:
    """The members and the subscribers of one label key."""

    def __init__(self, key: str) -> None:
        self.key = key
        self.members: dict[str, GroupMember] = {}
        self.subscribers: list[weakref.WeakMethod[Subscriber]] = []

    def read(self, pod: Pod) -> GroupMember | None:
        meta = pod.metadata
        group = meta.labels.get(self.key)
        if not group or is_terminating(pod):
            return None
        gated, succeeded = bool(pod.spec.scheduling_gates), pod.status.phase == _SUCCEEDED
        return GroupMember(
            meta.uid, meta.namespace, meta.name, group, pod.spec.node_name, _owner(meta), gated, succeeded
        )

    def has_succeeded(self, uid: str) -> bool:
        return uid in self.members and self.members[uid].succeeded

    def set(self, uid: str, new: GroupMember | None) -> None:
        old = self.members.get(uid)
        if old == new:
            return
        if new is None:
            del self.members[uid]
        else:
            self.members[uid] = new
        for reference in self.subscribers:
            if (method := reference()) is not None:
                _notify(method, old, new)


class PodIndex:
    """The pods of all schedulers, pending or bound, by label. Terminating and failed pods are left out.

    Nothing is stored for a label without subscribers. A later subscription starts from the pods in `known`.
    """

    def __init__(self, known: Callable[[], Iterable[PodInfo]] = tuple) -> None:
        self.known = known
        self._labels: dict[str, _Label] = {}

    def subscribe(self, key: str, method: Subscriber) -> None:
        """Call a bound `method(old, new)` for each pod with this label and each change, while its instance lives."""
        if key not in self._labels:
            self._labels[key] = _Label(key)
            members = (_from_record(pod, key) for pod in self.known())
            self._labels[key].members = {member.uid: member for member in members if member is not None}
        label = self._labels[key]
        label.subscribers.append(weakref.WeakMethod(method, lambda dead: self._unsubscribe(label, dead)))
        for member in list(label.members.values()):
            _notify(method, None, member)

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of the scheduler's pod informer, which need not deliver finished pods."""
        if not self._labels or (pod := new or old) is None:
            return
        uid = pod.metadata.uid
        for label in list(self._labels.values()):
            if not label.has_succeeded(uid):
                label.set(uid, None if new is None or is_terminal(new) else label.read(new))

    def on_finished(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of a watch that includes finished pods. It is the only source of succeeded members."""
        if (pod := new or old) is None:
            return
        uid = pod.metadata.uid
        for label in list(self._labels.values()):
            if new is not None and new.status.phase == _SUCCEEDED:
                label.set(uid, label.read(new))
            elif label.has_succeeded(uid):
                label.set(uid, None)

    def _unsubscribe(self, label: _Label, dead: object) -> None:
        label.subscribers = [reference for reference in label.subscribers if reference is not dead]
        if not label.subscribers:
            self._labels.pop(label.key, None)


def _from_record(pod: PodInfo, key: str) -> GroupMember | None:
    group = pod.shape.labels.get(key)
    if not group or pod.terminating:
        return None
    owner = _owner(pod.shape.pod.metadata)
    return GroupMember(pod.uid, pod.namespace, pod.name, group, pod.node_name, owner, bool(pod.gates))


def _owner(meta: ObjectMeta) -> str:
    owner = controller_of(meta)
    return "" if owner is None else owner.uid


def _notify(method: Subscriber, old: GroupMember | None, new: GroupMember | None) -> None:
    try:
        method(old, new)
    except Exception:  # A plugin's callback must not stop the informer or the other subscribers.
        log.exception("%s failed for %s", method.__qualname__, new or old)
