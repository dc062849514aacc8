"""Renders the reservations of a pod or a node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.explain.text.ages import until
from scheduler.explain.text.grid import Styled
from scheduler.framework.explain.reserved_nodes import holder_text, reserved_by
from scheduler.framework.explain.wording import listed

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import ReservationView

_CAUSES: Final = {
    "preemption": "which preempts pods there",
    "starvation": "which lost room to another scheduler's pods",
}
_NOT_IN_PLACE: Final = (
    "A reservation waits while too many nodes are reserved, or for another scheduler's pod of higher priority"
)


def reservation_parts(reservations: Iterable[ReservationView], now: str) -> list[Part]:
    """Render a line for each holder, cause and state, with the latest deadline of its nodes."""
    groups: dict[ReservationView, list[ReservationView]] = {}
    for one in reservations:
        groups.setdefault(replace(one, node="", until=""), []).append(one)
    return [Styled(_sentence(alike, now), "yellow") for alike in groups.values()]


def _sentence(alike: Sequence[ReservationView], now: str) -> str:
    first, nodes = alike[0], listed(sorted(one.node for one in alike))
    holder = holder_text(first.holder, is_gang=first.is_gang)
    verb = "are" if alike[1:] else "is"
    if not first.until:
        return f"{nodes} {verb} {reserved_by(first.scheduler)} for {holder}. The reservation ends by itself."
    holder += f", {_CAUSES.get(first.cause, first.cause)}"
    if not first.in_place:
        return f"{nodes} {verb} to be reserved for {holder}. {_NOT_IN_PLACE}."
    deadline = until(max(one.until for one in alike), now)
    return f"{nodes} {verb} reserved for {holder}. The reservation ends with the bind, or {deadline} at the latest."
