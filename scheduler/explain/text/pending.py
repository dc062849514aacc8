"""Renders pending pods, grouped by cause and shape."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.explain.text.ages import age, until
from scheduler.explain.text.grid import Grid, Styled

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import Pending, PendingGroup

_WIDE_HEADINGS: Final = ("SCHEDULER", "STATE", "NAMES")
_QUEUE_TEXTS: Final = {
    "active": "active",
    "backoff": "in backoff",
    "unschedulable": "unschedulable",
    "gated": "gated",
    "waitingOnPermit": "waiting at Permit",
    "inFlight": "being scheduled",
    "binding": "being bound",
    "untried": "without a report",
}


def of_namespace(pending: Pending, namespace: str) -> Pending:
    """Return the view restricted to one namespace. A group's pods share a shape, and therefore a namespace."""
    groups = tuple(group for group in pending.groups if group.example.partition("/")[0] == namespace)
    return with_groups(pending, groups)


def with_groups(pending: Pending, groups: tuple[PendingGroup, ...]) -> Pending:
    """Return the view with only these groups, and their totals."""
    queues: dict[str, int] = {}
    for group in groups:
        for queue, count in group.queues.items():
            queues[queue] = queues.get(queue, 0) + count
    return replace(pending, groups=groups, total=sum(group.count for group in groups), queues=queues)


def waiting(pending: Pending, *, wide: bool = False) -> list[Part]:
    """Render a line for each group, and then the causes. `wide` adds its queues and pod names."""
    missing = [Styled(pending.incomplete, "yellow")] if pending.incomplete else []
    if not pending.groups:
        return [Styled("None of Berth's pods are waiting." if missing else "No pods are waiting.", "green"), *missing]
    pods = "pod is" if pending.total == 1 else "pods are"
    parts: list[Part] = [Styled(f"{pending.total} {pods} waiting: {_queues(pending.queues)}", "bold")]
    # The scheduler's name is shown whenever it might not be Berth.
    extra = len(_WIDE_HEADINGS) if wide else int(any(group.source for group in pending.groups))
    rows = [
        (
            str(group.count),
            _group_label(group),
            age(group.oldest, pending.time),
            "-" if group.source else str(group.attempts),
            until(group.next_try, pending.time) or "-",
            ", ".join(group.plugins) or "-",
            *(group.profile, _queues(group.queues), _pod_names(group))[:extra],
        )
        for group in pending.groups
    ]
    headings = ("PODS", "OWNER", "OLDEST", "ATTEMPTS", "NEXT RETRY", "BLOCKED BY", *_WIDE_HEADINGS[:extra])
    parts.append(Grid(headings, rows, frozenset((0, 3))))
    parts.append(Styled("\nWhy", "bold"))
    for group in pending.groups:
        parts.append(Styled(f"{_group_label(group)}: {group.cause}"))
        if remark := _local_result(group):
            parts.append(Styled(f"  evaluated locally: {remark}", "yellow"))
        parts += [Styled(f"  {fact}.") for fact in group.facts]
    if assumptions := _assumptions(pending.groups):
        parts += [Styled(""), *assumptions]
    example = pending.groups[0].example.partition("/")
    return [*parts, *missing, Styled(f"\nberth explain pod -n {example[0]} {example[2]}   says what would help", "dim")]


def _local_result(group: PendingGroup) -> str:
    """Return the result of a group's local evaluation, or "" if it adds nothing to the reported cause."""
    if not group.assumed_profile or (group.evaluated and group.cause.startswith(group.evaluated)):
        return ""
    return group.evaluated or "a node has room for one such pod"


def _assumptions(groups: Iterable[PendingGroup]) -> list[Part]:
    """Render a line for each scheduler whose pods were read from the API server, with the profile assumed for it."""
    by_scheduler: dict[str, list[str]] = {}
    for group in groups:
        if group.source:
            by_scheduler.setdefault(group.profile, []).append(group.assumed_profile)
    parts: list[Part] = []
    for name, profiles in by_scheduler.items():
        text = f"The causes for {name} are from its pods' status."
        if assumed := next(filter(None, profiles), ""):
            text += f" BLOCKED BY assumes {assumed}{'' if all(profiles) else ', and is missing for some pods'}."
        parts.append(Styled(text, "dim"))
    return parts


def _queues(counts: Mapping[str, int]) -> str:
    return ", ".join(f"{count} {_QUEUE_TEXTS.get(queue, queue)}" for queue, count in counts.items() if count)


def _pod_names(group: PendingGroup) -> str:
    names = [key.partition("/")[2] for key in group.pods or (group.example,)]
    return ",".join(names) + (f" and {group.count - len(names)} more" if group.count > len(names) else "")


def _group_label(group: PendingGroup) -> str:
    """Return a group's label: its owner, or the name of an example pod if it has no owner."""
    namespace, _, name = group.example.partition("/")
    more = f" and {group.count - 1} more" if group.count > 1 and not group.owner else ""
    return f"{namespace}/{group.owner or name}{more}"
