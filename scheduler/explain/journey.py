"""Renders a pod's queue state, its queue history and the steps of an attempt."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.explain.text.ages import age, took, until
from scheduler.explain.text.grid import Grid, Styled

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.explain.text.grid import Cell, Part
    from scheduler.explain.views import PodView, QueueEvent, Step

_MAX_EVENTS: Final = 15
_EVENT_TEXTS: Final = {
    "Added": "added",
    "Gated": "gated by {plugin}",
    "Activated": "activated",
    "Popped": "tried",
    "Failed": "found no node",
    "Woken": "requeued by {event}",
    "Kept": "not requeued by {event}",
    "BackoffOver": "backoff expired",
    "Flushed": "requeued after the unschedulable timeout",
    "Bound": "bound",
    "Deleted": "deleted",
}
_STATE_TEXTS: Final = {
    "active": "in the active queue",
    "backoff": "in backoff",
    "unschedulable": "unschedulable",
    "gated": "gated",
    "inFlight": "being scheduled",
    "waitingOnPermit": "waiting at Permit",
    "binding": "being bound",
}


def describe_state(view: PodView, now: str) -> str:
    """Describe a pod's current state in one sentence."""
    if view.state == "Scheduled":
        return f"{view.pod} is on {view.node}"
    if view.state != "Pending":
        return f"{view.pod}: unknown to this scheduler"
    if view.yields_to:
        return (
            f"{view.pod} is pending and yielding to {view.yields_to}, whose pending pods could take the same room or "
            f"devices on {view.node}; the bind waits until they settle, for at most --yield-timeout"
        )
    text = f"{view.pod} is pending and {_STATE_TEXTS.get(view.queue, 'waiting')}"
    if view.added:
        text += f", for {age(view.added, now)}"
    if view.attempts:
        text += f", after {view.attempts} attempt{'' if view.attempts == 1 else 's'}"
    if view.waits_for:
        text += f"; events for {', '.join(view.waits_for)} requeue it"
    if view.next_try and view.queue != "active":
        text += f"; next automatic retry {until(view.next_try, now)}"
    return text


def history(events: Sequence[QueueEvent], now: str) -> list[Part]:
    """Render a pod's most recent queue events, oldest first."""
    if not events:
        return []
    omitted = len(events) - _MAX_EVENTS
    rows = [
        (age(event.until or event.time, now), _describe_event(event), event.queue) for event in events[-_MAX_EVENTS:]
    ]
    parts: list[Part] = [Styled("\nIn the queue", "bold"), Grid(("AGO", "EVENT", "QUEUE"), rows, frozenset((0,)))]
    if omitted > 0:
        parts.insert(1, Styled(f"{omitted} earlier events omitted", "dim"))
    return parts


def steps(taken: Sequence[Step]) -> list[Part]:
    """Render the steps of an attempt with their durations, including the binding cycle."""
    if not taken:
        return []
    rows: list[Sequence[Cell]] = []
    for step in taken:
        failed = step.code not in ("Success", "Skip")
        outcome = f"{step.code}: {step.error}" if step.error else step.code
        rows.append((step.point, step.plugin, took(step.seconds), Styled(outcome, "red" if failed else "")))
    return [Styled("\nSteps", "bold"), Grid(("STEP", "PLUGIN", "TOOK", "OUTCOME"), rows, frozenset((2,)))]


def _describe_event(event: QueueEvent) -> str:
    text = _EVENT_TEXTS.get(event.what, event.what).format(
        plugin=event.plugin or "a plugin", event=event.event or "an event"
    )
    about = [event.object] if event.object else []
    if event.plugin and "{plugin}" not in _EVENT_TEXTS.get(event.what, ""):
        about.append(f"hint from {event.plugin}")
    if about:
        text += f" ({', '.join(about)})"
    return f"{text}, {event.count} times" if event.count > 1 else text
