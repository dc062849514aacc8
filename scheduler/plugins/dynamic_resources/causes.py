"""Finds the causes of a device shortage whose removal would help, by searching again without them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.devices import DeviceToleration
from scheduler.devices.requests import Cause
from scheduler.plugins.dynamic_resources.analysis import Probe
from scheduler.plugins.dynamic_resources.budget import SearchTimeoutError
from scheduler.plugins.dynamic_resources.plugin import NAME

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.api.devices import DeviceRequest, ExactDeviceRequest, ResourceClaim
    from scheduler.framework.explain.survey import Survey
    from scheduler.plugins.dynamic_resources.analysis import Shortage, Shortfall

_REMOVABLE: Final = (Cause.IN_USE, Cause.TAINT, Cause.CONSTRAINT, Cause.CAPACITY, Cause.SELECTOR)
"""The causes that a search can ignore. If several would each be enough, the earliest is named."""
_TAKEN_BY_OTHERS: Final = (Cause.IN_USE, Cause.COUNTER, Cause.CAPACITY, Cause.UNSUPPORTED)
_LASTING: Final = (Cause.UNSUPPORTED, Cause.NODE_FEATURE, Cause.COUNTER)
_MEMO: Final = f"{NAME}/causes"


def causes_of(survey: Survey, shortage: Shortage) -> tuple[Cause, ...]:
    """Return causes that the nodes would serve the pod without, none to spare. Empty if they have too few devices."""
    first = shortage.shortfalls[0]
    if first.relevant < max(first.needed, 1):
        return ()
    known: dict[int, tuple[Cause, ...]] = survey.cycle.data.setdefault(_MEMO, {})
    row = int(shortage.rows[0])
    if row not in known:
        try:
            known[row] = _searched(Probe(survey, row), first)
        except SearchTimeoutError:
            known[row] = (first.cause or Cause.TAKEN,)
    return known[row]


def _searched(probe: Probe, shortfall: Shortfall) -> tuple[Cause, ...]:
    def fits_without(causes: Collection[Cause]) -> bool:
        claims = [_relaxed(claim, causes) for claim in probe.claims]
        return probe.fits(probe.holders() if Cause.IN_USE in causes else (), claims)

    seen = shortfall.causes
    needed = next(
        ([cause] for cause in sorted(_REMOVABLE, key=lambda one: one not in seen) if fits_without([cause])), []
    )
    if not needed:
        if not fits_without(_REMOVABLE):
            return (next((cause for cause in _LASTING if cause in seen), Cause.TAKEN),)
        needed = list(_REMOVABLE)
        for cause in reversed(_REMOVABLE):
            if fits_without(rest := [one for one in needed if one is not cause]):
                needed = rest
    # Other claims can also take counters and capacity, and leave the devices themselves free.
    taken = next((cause for cause in _TAKEN_BY_OTHERS if cause in seen), Cause.IN_USE)
    return tuple(dict.fromkeys(taken if cause is Cause.IN_USE else cause for cause in needed))


def _relaxed(claim: ResourceClaim, causes: Collection[Cause]) -> ResourceClaim:
    """Return a claim to which these causes do not apply."""

    def exact(spec: ExactDeviceRequest) -> ExactDeviceRequest:
        return replace(
            spec,
            selectors=() if Cause.SELECTOR in causes else spec.selectors,
            tolerations=(DeviceToleration(operator="Exists"),) if Cause.TAINT in causes else spec.tolerations,
            capacity=None if Cause.CAPACITY in causes else spec.capacity,
        )

    def request(old: DeviceRequest) -> DeviceRequest:
        return replace(
            old, exactly=old.exactly and exact(old.exactly), first_available=tuple(map(exact, old.first_available))
        )

    devices = claim.spec.devices
    constraints = () if Cause.CONSTRAINT in causes else devices.constraints
    devices = replace(devices, requests=tuple(map(request, devices.requests)), constraints=constraints)
    return replace(claim, spec=replace(claim.spec, devices=devices))
