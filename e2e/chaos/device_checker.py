"""The checks of devices and claims. Each claim of the workload asks for one whole device."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.chaos.history import Claim, Pod, Pool

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.chaos.history import Record

DOUBLE_ALLOCATION = "device allocated twice"
MISSING_DEVICE = "bound without device"


class DeviceReplay:
    """The claims and their pods at one point of a history."""

    def __init__(self) -> None:
        self._devices: set[str] = set()
        self._claims: dict[str, Claim] = {}
        self._bound: dict[str, Pod] = {}

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        """Advance by one record, and yield (check, detail) for each violation."""
        match record:
            case Pool():
                self._devices.update(record.devices)
            case Claim():
                yield from self._claim(record)
            case Pod(deleted=True):
                self._bound.pop(record.name, None)
            case Pod() if record.driver and record.node and record.name not in self._bound:
                self._bound[record.name] = record
                yield from self._check_bound(record)

    def can_serve(self, pod: Pod) -> bool:
        """Return whether a pending pod needs no device, already has one, or could get a free one."""
        claim = self._claims.get(pod.claim)
        if not pod.driver or (claim is not None and claim.devices):
            return True
        free = self._devices.difference(*(each.devices for each in self._claims.values()))
        return any(device.startswith(f"{pod.driver}/") for device in free)

    def _claim(self, claim: Claim) -> Iterator[tuple[str, str]]:
        old = self._claims.pop(claim.name, None)
        if not claim.deleted:
            new = set(claim.devices).difference(old.devices if old else ())
            for other in self._claims.values():
                for device in new.intersection(other.devices):
                    yield DOUBLE_ALLOCATION, f"{claim.name} got {device}, which {other.name} has"
            self._claims[claim.name] = claim
        for pod in self._bound.values():
            if pod.claim == claim.name:
                yield from self._check_bound(pod)

    def _check_bound(self, pod: Pod) -> Iterator[tuple[str, str]]:
        claim = self._claims.get(pod.claim)
        if claim is None or not claim.devices:
            yield MISSING_DEVICE, f"{pod.name} is bound, and its claim {pod.claim!r} is not allocated"
        elif pod.name not in claim.reserved_for:
            yield MISSING_DEVICE, f"{pod.name} is bound, and its claim {pod.claim!r} is not reserved for it"
