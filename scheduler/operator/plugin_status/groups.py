"""Derives a PodGroup's status from its pods (scheduler-plugins, pkg/controllers/podgroup_controller.go)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api.conditions import is_terminating
from scheduler.api.kinds import Kind
from scheduler.api.times import parse_time
from scheduler.operator.plugin_status.keeper import Key, Notice, StatusKeeper

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import Pod
    from scheduler.framework.handle import Handle

LABEL: Final = "scheduling.x-k8s.io/pod-group"
POD_GROUPS: Final = Kind("scheduling.x-k8s.io/v1alpha1", "PodGroup", "podgroups")

_GIVE_UP_AFTER: Final = 48 * 3600


class Members(NamedTuple):
    """The number of a group's pods, in all and by phase, and the owners of the first by name."""

    total: int = 0
    running: int = 0
    succeeded: int = 0
    failed: int = 0
    owners: str = ""


def group_status(status: Mapping[str, Any], min_member: int, members: Members) -> dict[str, Any]:
    """Return the status at which the controller of scheduler-plugins would settle. None removes a field."""
    new = dict(status)
    phase = new["phase"] = status.get("phase") or "Pending"
    if phase in ("Finished", "Failed") or (phase == "Pending" and members.total < min_member):
        return new
    if phase == "Pending" and members.owners:
        new["occupiedBy"] = members.owners
    counts = {"running": members.running, "succeeded": members.succeeded, "failed": members.failed}
    return {**new, **{name: count or None for name, count in counts.items()}, "phase": _phase(min_member, members)}


def _phase(min_member: int, members: Members) -> str:
    started = members.running + members.succeeded
    if members.total < min_member:
        return "Pending"
    if members.succeeded >= min_member:
        return "Finished"
    if members.failed and members.failed + started >= min_member:
        return "Failed"
    return "Running" if started >= min_member else "Scheduling"


class GroupStatus(StatusKeeper[Members]):
    """Counts the labelled pods of each group's own namespace, except terminating ones."""

    def __init__(self, handle: Handle) -> None:
        super().__init__(handle, POD_GROUPS)
        self._groups: dict[str, Key] = {}
        self._pods: dict[Key, dict[str, tuple[str, str, str]]] = {}
        """The name, phase and owners of each pod, by group and UID."""

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of a watch that includes finished pods."""
        if (pod := new or old) is None:
            return
        meta = pod.metadata
        if (key := self._groups.pop(meta.uid, None)) is not None:
            del self._pods[key][meta.uid]
            if not self._pods[key]:
                del self._pods[key]
            self.check(key)
        if new is not None and meta.labels.get(LABEL) and not is_terminating(new):
            key = self._groups[meta.uid] = meta.namespace, meta.labels[LABEL]
            owners = ",".join(sorted(f"{meta.namespace}/{owner.name}" for owner in meta.owner_references))
            self._pods.setdefault(key, {})[meta.uid] = meta.name, new.status.phase, owners
            self.check(key)

    def observe(self, key: Key) -> Members:
        """Count a group's pods."""
        pods = self._pods.get(key, {}).values()
        phases = Counter(phase for _, phase, _ in pods)
        return Members(
            len(pods), phases["Running"], phases["Succeeded"], phases["Failed"], min(pods)[2] if pods else ""
        )

    def changes(self, body: Mapping[str, Any], observed: Members) -> tuple[dict[str, Any], Notice | None]:
        """Return the status fields that differ."""
        status = body.get("status") or {}
        if _is_abandoned(body["metadata"], status):
            return {}, Notice("Timeout", "schedule time longer than 48 hours", warning=True)
        new = group_status(status, (body.get("spec") or {}).get("minMember", 0), observed)
        return {name: value for name, value in new.items() if (value or None) != (status.get(name) or None)}, None


def _is_abandoned(meta: Mapping[str, Any], status: Mapping[str, Any]) -> bool:
    start = status.get("scheduleStartTime")
    if not start or status.get("running") or status.get("phase") not in ("Pending", "Scheduling"):
        return False
    return parse_time(start) - parse_time(meta["creationTimestamp"]) > _GIVE_UP_AFTER
