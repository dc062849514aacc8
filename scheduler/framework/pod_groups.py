"""Reads PodGroups and counts their members."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.decode import DecodeError
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.cache.objects import NOT_LISTED
from scheduler.client.kinds import CRD_FIX
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.members import GroupKey
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState

_API_FIX: Final = (
    "start kube-apiserver with --feature-gates=GenericWorkload=true and --runtime-config=scheduling.k8s.io/v1beta1=true"
)


class PodGroups:
    """A view of the PodGroups in a cluster state."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state

    @property
    def listing(self) -> bool:
        """Whether the first list of PodGroups has neither succeeded nor failed yet."""
        return self._state.objects.errors.get(POD_GROUPS.key, "").startswith(NOT_LISTED)

    def get(self, key: GroupKey) -> PodGroup | None:
        """Return a PodGroup or None. Raises a PluginError that names the fix if it cannot be read."""
        objects = self._state.objects
        if (error := objects.errors.get(POD_GROUPS.key)) and not self.listing:
            raise PluginError(f'pod group "{key[1]}" cannot be read: {error.replace(CRD_FIX, _API_FIX)}')
        stored = objects.get(POD_GROUPS.key, *key)
        try:
            return None if stored is None else POD_GROUPS.read(stored)
        except DecodeError as exc:
            raise PluginError(str(exc)) from exc

    def last_known(self, key: GroupKey) -> PodGroup | None:
        """Return the cached PodGroup even if its watch has failed, or None if there is no valid one."""
        stored = self._state.objects.get(POD_GROUPS.key, *key)
        try:
            return None if stored is None else POD_GROUPS.read(stored)
        except DecodeError:
            return None

    def absence(self, key: GroupKey) -> str:
        """Return why the members wait for their PodGroup, or "". One that cannot be read is reported by an attempt."""
        try:
            if self.get(key) is not None:
                return ""
        except PluginError:
            return ""
        return f'waiting for pods\'s pod group "{key[1]}" to appear in scheduling queue'

    def scheduled(self, key: GroupKey) -> list[PodInfo]:
        """Return the members that are assumed or bound, and not terminating."""
        return [pod for pod in map(self._state.pods.get, self._state.members.of(key).live) if pod is not None]

    def minimum(self, group: PodGroup) -> int:
        """Return how many members must be scheduled together.

        That is minCount, unless too few members are left to reach it: those that succeeded then make up the rest.
        """
        members = self._state.members.of(group.key)
        return max(min(group.min_count, len(members.live)), group.min_count - len(members.succeeded))

    def is_partial(self, key: GroupKey) -> bool:
        """Return whether some members of a gang are scheduled, but too few."""
        group = self.last_known(key)
        return group is not None and 0 < len(self.scheduled(key)) < self.minimum(group)
