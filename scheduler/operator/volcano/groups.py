"""Gives pods that name no PodGroup one per controller, or their own, and deletes it after its last pod."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.owners import controller_of
from scheduler.api.volcano import GROUP_NAME, SCHEDULER_NAME
from scheduler.client.errors import ApiError
from scheduler.volcano.kinds import OWNERS, POD_GROUPS, PODS
from scheduler.volcano.status.events import Events
from scheduler.volcano.status.manifests import GROUP_PREFIX, group_for, group_name
from scheduler.volcano.status.patching import create_if_missing

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectMeta
    from scheduler.api.pod import Pod
    from scheduler.api.resources import CustomObject
    from scheduler.client.kinds import Key
    from scheduler.client.workqueue import Submit
    from scheduler.framework.handle import Handle


class GroupController:
    """Follows the scheduler's own informers, so it adds no pod watch and keeps a whole pod only until it is bound."""

    def __init__(self, handle: Handle, name: str, submit: Submit) -> None:
        self._writer = handle.writer
        self._events = Events(handle, name)
        self._name = name
        self._submit = submit
        self._groups: dict[Key, ObjectMeta] = {}
        self._group_of: dict[str, Key] = {}
        self._members: dict[Key, dict[str, Pod | None]] = {}
        """The pods of each generated group by UID, or None for those that need nothing more."""

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle a pod event."""
        if new is None:
            if old is not None:
                self._forget(old.metadata.uid)
            return
        if new.spec.scheduler_name != self._name:
            return
        meta = new.metadata
        named = meta.annotations.get(GROUP_NAME)
        key = meta.namespace, named or group_name(new)
        if self._group_of.get(meta.uid) != key:
            self._forget(meta.uid)
        if not key[1].startswith(GROUP_PREFIX):
            return
        done = (named and new.spec.node_name) or is_terminal(new) or is_terminating(new) or key[1] != group_name(new)
        self._group_of[meta.uid] = key
        self._members.setdefault(key, {})[meta.uid] = None if done else new
        if done:
            return
        if key in self._groups:
            self._join(key, new)
        else:
            self._enqueue(key)

    def on_group(self, old: CustomObject | None, new: CustomObject | None) -> None:
        """Handle a PodGroup event."""
        group = new or old
        if group is None or not group.metadata.name.startswith(GROUP_PREFIX):
            return
        key = group.metadata.namespace, group.metadata.name
        if new is None:
            self._groups.pop(key, None)
        else:
            self._groups[key] = new.metadata
        if old is None or new is None:
            self._enqueue(key)

    def resync(self) -> None:
        """Reconcile every group."""
        for key in self._members.keys() | self._groups.keys():
            self._enqueue(key)

    def _forget(self, uid: str) -> None:
        if key := self._group_of.pop(uid, None):
            del self._members[key][uid]
            if not self._members[key]:
                del self._members[key]
                self._enqueue(key)

    def _enqueue(self, key: Key) -> None:
        self._submit(f"reconcile PodGroup {'/'.join(key)}", partial(self._reconcile, key))

    async def _reconcile(self, key: Key) -> None:
        group = self._groups.get(key)
        pods = [pod for pod in self._members.get(key, {}).values() if pod is not None]
        if group is None:
            if pods:
                await self._create(pods[-1])  # the group's event continues, so no pod names a group that is not cached
        elif key in self._members:
            for pod in pods:
                self._join(key, pod)
        elif group.annotations.get(SCHEDULER_NAME) == self._name and key[1] == _name_by_owner(group):
            # An empty group would be admitted again and keep its minResources reserved in the queue.
            await self._writer.delete(POD_GROUPS, *key, uid=group.uid)

    async def _create(self, pod: Pod) -> None:
        try:
            await create_if_missing(self._writer, POD_GROUPS, group_for(pod, await self._owner_annotations(pod)))
        except (ApiError, ValueError) as exc:
            self._warn(pod, f"cannot create a PodGroup: {exc}")
            raise

    async def _owner_annotations(self, pod: Pod) -> dict[str, str]:
        owner = controller_of(pod.metadata)
        for kind in OWNERS:
            if owner and (owner.api_version, owner.kind) == (kind.resource.api_version, kind.resource.kind):
                found = await self._writer.get(kind, pod.metadata.namespace, owner.name)
                if found and found["metadata"].get("uid") == owner.uid:
                    return found["metadata"].get("annotations") or {}
        return {}

    def _join(self, key: Key, pod: Pod) -> None:
        if not pod.metadata.annotations.get(GROUP_NAME):
            self._submit(f"add pod {key[0]}/{pod.metadata.name} to its PodGroup", partial(self._annotate, key, pod))

    async def _annotate(self, key: Key, pod: Pod) -> None:
        meta = pod.metadata
        if self._members.get(key, {}).get(meta.uid) is not pod:
            return
        patch = {"metadata": {"resourceVersion": meta.resource_version, "annotations": {GROUP_NAME: key[1]}}}
        try:
            await self._writer.patch(PODS, meta.namespace, meta.name, patch)
        except ApiError as exc:
            if not (exc.is_conflict or exc.is_not_found):  # for these, an event of the pod follows
                self._warn(pod, f"cannot add the pod to PodGroup {key[1]}: {exc}")
                raise

    def _warn(self, pod: Pod, message: str) -> None:
        meta = pod.metadata
        self._events.record(PODS.reference(meta.namespace, meta.name, meta.uid), "Warning", "FailedScheduling", message)


def _name_by_owner(group: ObjectMeta) -> str:
    owner = controller_of(group)
    return GROUP_PREFIX + owner.uid if owner else ""
