"""Tracks the reserved pods that are not bound yet, their gangs, and whether their nodes have changed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api import vgpu
from scheduler.api.conditions import is_terminal

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Collection, Hashable

    from scheduler.api.objects import Node, Pod
    from scheduler.cache.state import ClusterState
    from scheduler.concurrency.state_lock import StateLock
    from scheduler.cycle.attempt import Attempt


class Unit:
    """Pods that are bound together or not at all: one pod, or a gang's members until the first bind is sent.

    - `members`: by UID. `changed` are those whose node has changed since it was last checked.
    - `started`: whether a bind has been sent. From then on each member is on its own.
    - `failure`: why all members are rejected, or "".
    - `waiting`: the task that delays the binds. `rival` is the scheduler that they yield to, or "".
    - `unchecked`: the members that may have a rival, as of the rivals' `version`.
    """

    __slots__ = ("changed", "failure", "gang", "members", "rival", "started", "unchecked", "version", "waiting")

    def __init__(self, gang: Hashable = None) -> None:
        self.gang = gang
        self.members: dict[str, Bind] = {}
        self.changed: dict[str, Bind] = {}
        self.unchecked: list[Bind] = []
        self.version = -1
        self.started = False
        self.failure = self.rival = ""
        self.waiting: asyncio.Task[None] | None = None

    def break_up(self) -> None:
        """Reject the members because one of them is gone, unless they have started to bind."""
        if not self.started and not self.failure:
            self.failure = "another member of the gang was rejected or deleted before the bind"


class Bind:
    """A reserved pod.

    - `nominated`: whether it was nominated to its node.
    - `sent`: whether a request was sent that may have bound it. `refused`: whether the check stopped the last one.
    - `loss`: why it can no longer have its node, or "".
    """

    __slots__ = ("attempt", "loss", "nominated", "refused", "sent", "uid", "unit")

    def __init__(self, attempt: Attempt, unit: Unit, *, nominated: bool) -> None:
        self.attempt = attempt
        self.uid = attempt.placed.uid
        self.unit = unit
        self.nominated = nominated
        self.sent = self.refused = False
        self.loss = ""


class InFlightBinds:
    """The binds by UID, node and gang.

    The event methods must see each event as it arrives, before the cluster state does. A change then counts even while
    a suspended attempt keeps it from being applied.
    """

    def __init__(self, state: ClusterState, lock: StateLock) -> None:
        self._state = state
        self._lock = lock
        self.by_uid: dict[str, Bind] = {}
        self._by_node: dict[str, dict[str, Bind]] = {}
        self._gangs: dict[Hashable, Unit] = {}
        self._unapplied: set[str] = set()
        """The nodes with changes that wait for the lock."""

    def add(self, attempt: Attempt, *, nominated: bool = False, gang: Hashable = None) -> None:
        """Track a pod that was just reserved. See `join` for `gang`."""
        self.remove(attempt.placed.uid)
        bind = Bind(attempt, Unit(), nominated=nominated)
        bind.unit.members[bind.uid] = self.by_uid[bind.uid] = bind
        self._by_node.setdefault(attempt.node, {})[bind.uid] = bind
        if attempt.node in self._unapplied:
            bind.unit.changed[bind.uid] = bind
        if gang is not None:
            self.join(bind.uid, gang)

    def join(self, uid: str, gang: Hashable) -> None:
        """Put a pod in one unit with the other members of a gang that has not started to bind."""
        if (bind := self.by_uid.get(uid)) is None or bind.unit.gang is not None:
            return
        unit = self._gangs.get(gang)
        if unit is None or unit.started:
            unit = self._gangs[gang] = Unit(gang)
        if uid in bind.unit.changed:
            unit.changed[uid] = bind
        bind.unit, unit.members[uid] = unit, bind
        unit.unchecked.append(bind)

    def remove(self, uid: str, *, bound: bool = False) -> None:
        """Stop tracking a pod that is bound or unreserved, if it is tracked."""
        if (bind := self.by_uid.pop(uid, None)) is None:
            return
        on_node, unit = self._by_node[bind.attempt.node], bind.unit
        del on_node[uid], unit.members[uid]
        if not on_node:
            del self._by_node[bind.attempt.node]
        unit.changed.pop(uid, None)
        unit.started |= bound
        if unit.rival:  # The Permit plugin has allowed the others, and can no longer reject them.
            unit.break_up()
        if not unit.members:
            unit.unchecked.clear()  # breaks a reference cycle
            if self._gangs.get(unit.gang) is unit:
                del self._gangs[unit.gang]

    def on_node(self, node: str) -> Collection[Bind]:
        """Return the binds to a node."""
        return self._by_node.get(node, {}).values()

    def node_event(self, name: str, new: Node | None) -> bool:
        """Handle a node's new version, or None for its deletion. Return whether that can change what fits on it."""
        row = self._state.nodes.rows.get(name)
        old = None if row is None else self._state.nodes.node(row)
        changed = new is None or old is None or _scheduling_fields(old) != _scheduling_fields(new)
        if changed:
            self._mark(name)
        return changed

    def pod_event(self, new: Pod) -> None:
        """Handle a pod's new version."""
        node = new.spec.node_name
        if node and (node in self._by_node or self._lock.held) and self._takes_more(new):
            self._mark(node)

    def _takes_more(self, new: Pod) -> bool:
        """Return whether a pod is new on its node, was resized, or was bound with other vGPU shares than ours."""
        known = self._state.pods.get(new.metadata.uid)
        if known is None or known.node_name != new.spec.node_name:
            return not is_terminal(new)
        if self._state.is_assumed(known.uid):
            return known.vgpu_shares not in (None, new.metadata.annotations.get(vgpu.SHARES, ""))
        try:
            return self._state.info(new).usage != known.usage
        except Exception:  # An unreadable pod closes its node. `EventHandlers` reports it.
            return True

    def _mark(self, node: str) -> None:
        for bind in self.on_node(node):
            bind.unit.changed[bind.uid] = bind
        if self._lock.held:
            self._unapplied.add(node)
            self._lock.call(self._unapplied.discard, node)


def _scheduling_fields(node: Node) -> object:
    cards = node.metadata.annotations.get(vgpu.REGISTER)
    return node.spec, node.metadata.labels, node.status.allocatable, node.status.declared_features, cards
