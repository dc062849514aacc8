"""Confirms the changes that are suggested for a gang in reruns of its simulation."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from scheduler.api.kinds import manifest_of
from scheduler.api.meta import ObjectMeta
from scheduler.api.volcano import Queue
from scheduler.client.kinds import PODS
from scheduler.gangs.explain.changes import changed_group
from scheduler.simulate.advice.edits import NotInInputError, edits_of
from scheduler.simulate.advice.reruns import Edits, LimitError
from scheduler.volcano.kinds import QUEUES

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.gangs.explain.changes import Change
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import Key, World


class GangConfirmation:
    """The `GangExplainer.confirm` of the gang `key`, whose `pending` members are in `simulation`.

    A change must place the pod `member`, or any pending member if that is empty: a gang is bound only with its minimum.
    """

    def __init__(
        self,
        reruns: Reruns,
        simulation: Simulation,
        api_group: str,
        key: str,
        pending: Sequence[PodInfo],
        member: str = "",
    ) -> None:
        self._reruns, self._simulation, self._pending = reruns, simulation, pending
        self._kind = simulation.scheduler.group_schedulers[api_group].group_kind
        namespace, _, name = key.partition("/")
        self._key = namespace, name
        self._wanted = [member] if member else [pod.key for pod in pending]

    def __call__(self, changes: Sequence[Change]) -> bool | None:
        """Return whether a rerun with the changes starts the gang, or None if there can be no such rerun."""
        if not self._pending or any("quota" in change.details for change in changes):
            return None
        try:
            key = self._kind.key, self._key, *(change.text for change in changes)
            outcome = self._reruns.outcome(key, self._edits(changes))
        except (LimitError, NotInInputError):
            return None
        return outcome is not None and any(map(outcome.nodes.get, self._wanted))

    def _edits(self, changes: Sequence[Change]) -> Edits:
        edits = Edits()

        def add(suggestions: Sequence[Suggestion], pod: PodInfo) -> None:
            part = edits_of(suggestions, self._object(pod), self._reruns, self._simulation.cluster)
            edits.of_input += part.of_input
            edits.later += part.later

        for pod in self._pending:
            if own := [one for change in changes if pod.uid in change.members for one in change.cluster]:
                add(own, pod)
        for change in changes:
            edits.later += [partial(_edit_queue, *item) for item in change.queues.items()]
            if "like" in change.details:  # Nodes are added to the input by their count.
                add([replace(change.cluster[0], details=change.details)], self._pending[0])
            elif not change.members:  # A claim's template is found through the claim's pod.
                claim = change.details.get("claim")
                add(change.cluster, max(self._pending, key=lambda one: claim in one.claim_names.values()))
        if any(change.group for change in changes):
            stored = self._simulation.scheduler.state.objects.get(self._kind.key, *self._key)
            group = changed_group(stored and self._kind.read(stored), changes)
            edits.later.append(partial(_set_fields, self._kind, self._key, {"spec": group.spec}))
        return edits

    def _object(self, pod: PodInfo) -> Pod:
        found: Pod | None = self._simulation.cluster.get(PODS, pod.namespace, pod.name)
        assert found is not None
        return found


def _edit_queue(name: str, edit: Callable[[Queue], Queue], world: World) -> None:
    stored = world.of(QUEUES.resource.type).get(("", name))
    queue = edit(Queue(metadata=ObjectMeta(name=name)) if stored is None else QUEUES.read(stored))
    _set_fields(QUEUES, ("", name), {"spec": queue.spec, "status": queue.status}, world)


def _set_fields(kind: Kind[Any], key: Key, fields: dict[str, Any], world: World) -> None:
    """Replace top-level fields of an object, which is created if only the simulation's controllers had made it."""
    stored = world.of(kind.resource.type).get(key)
    manifest = {"metadata": {"namespace": key[0], "name": key[1]}} if stored is None else manifest_of(stored)
    world.put(kind.stored(manifest | msgspec.json.decode(msgspec.json.encode(fields))))
