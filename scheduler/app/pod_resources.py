"""Reconstructs pods from their cached records for /metrics/resources."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, overload

from msgspec.structs import replace

from scheduler.api.objects import ObjectMeta
from scheduler.metrics.resources import pod_resource_metrics

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler


class PodResources:
    """All non-terminal pods: assigned, pending, and pending for other schedulers.

    The informer handler `pod` stores the last group here, because nothing else needs it.
    """

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._others: dict[str, PodInfo] = {}
        self._finished: set[str] = set()  # Only a Volcano profile watches these.

    def pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle a pod addition, update or deletion."""
        if new is None:
            assert old is not None
            self._others.pop(old.metadata.uid, None)
            self._finished.discard(old.metadata.uid)
        elif new.status.phase in ("Succeeded", "Failed"):
            self._others.pop(new.metadata.uid, None)
            self._finished.add(new.metadata.uid)
        elif new.spec.node_name or new.spec.scheduler_name in self._scheduler.profiles:
            self._others.pop(new.metadata.uid, None)
        else:
            with suppress(Exception):  # EventHandlers reads the same pod, and reports the error
                self._others[new.metadata.uid] = self._scheduler.state.info(new)

    @property
    def others(self) -> frozenset[str]:
        """The UIDs of the pods that are finished, or wait for a Volcano profile or another scheduler."""
        return frozenset(self._others) | self._finished

    def text(self) -> Iterator[bytes]:
        """Return the response in chunks, from one snapshot of the pods."""
        scheduler = self._scheduler
        placed = self._others | {pod.uid: pod for pod in scheduler.unscheduled}
        placed.update((pod.uid, pod) for pod in scheduler.state.pods)
        return pod_resource_metrics(_Pods(list(placed.values())))


class _Pods(Sequence["Pod"]):
    """Pods with the fields that the metrics need, reconstructed from their records on access."""

    def __init__(self, records: list[PodInfo]) -> None:
        self._records = records

    def __len__(self) -> int:
        return len(self._records)

    @overload
    def __getitem__(self, index: int) -> Pod: ...

    @overload
    def __getitem__(self, index: slice) -> list[Pod]: ...

    def __getitem__(self, index: int | slice) -> Pod | list[Pod]:
        if isinstance(index, slice):
            return [_restored(record) for record in self._records[index]]
        return _restored(self._records[index])


def _restored(record: PodInfo) -> Pod:
    pod = record.shape.pod
    spec = replace(pod.spec, node_name=record.node_name, scheduler_name=record.scheduler_name, priority=record.priority)
    meta = ObjectMeta(namespace=record.namespace, name=record.name, uid=record.uid)
    return replace(pod, metadata=meta, spec=spec, status=replace(pod.status, phase=record.phase))
