"""Renders queues and the explanation of a pod group."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.explain.text.grid import Grid, Styled
from scheduler.explain.text.whynot import suggestion_lines
from scheduler.framework.explain.wording import count, listed, quantity

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import GroupExplanation, GroupPlacement, Members, QueueList, QueueView


def queue_parts(view: QueueList) -> list[Part]:
    """Render all queues, with a row for each resource."""
    if not view.queues:
        return [Styled("There are no queues.")]
    parts: list[Part] = [_queue_grid(view.queues)]
    if waiting := next((key for queue in view.queues for key in queue.waiting), ""):
        parts.append(Styled(f"\nberth explain podgroup {waiting}   says why it waits", "dim"))
    return parts


def group_parts(view: GroupExplanation) -> list[Part]:
    """Render a group's verdict, blockers, domains, members, queue and suggestions."""
    parts: list[Part] = [Styled(f"{view.sentence}.", "bold")]
    parts += [Styled(f"{one.plugin}: {one.sentence}" if one.plugin else one.sentence) for one in view.blockers]
    parts += [Styled(f"{fact.removesuffix('.')}.") for fact in view.facts]
    if view.domains:
        parts += [Styled(""), *_domain_parts(view)]
    if view.members:
        rows = [_member_row(members) for members in view.members]
        parts += [Styled(""), Grid(("PODS", "STATE", "NAMES", "REASON"), rows, frozenset((0,)))]
    if view.queue is not None:
        parts += [Styled(""), _queue_grid([view.queue])]
    goal = f"place {view.member.rpartition('/')[2]}" if view.member else "admit it"
    if view.helps:
        parts.append(Styled(f"\n{'Any one of these' if view.helps[1:] else 'This'} would {goal}", "bold"))
        parts += suggestion_lines(view.helps)
    elif view.tried:
        parts.append(Styled(f"\nNone of the changes tried would {goal} ({count(view.tried, 'dry run')})", "yellow"))
    return parts + [Styled(f"  ({note})", "dim") for note in view.not_tried]


def placement_parts(view: GroupPlacement, asked: Sequence[str] = ()) -> list[Part]:
    """Render the recorded scores of a member's node and the next best ones."""
    parts: list[Part] = [Styled(f"{count(view.feasible, 'node')} fit when it was placed")]
    if scores := list(view.scores.values()):
        rows = [(plugin, *(f"{node.get(plugin, 0):g}" for node in scores)) for plugin in scores[0]]
        rows.append(("total", *(f"{sum(node.values()):g}" for node in scores)))
        parts.append(Grid(("PLUGIN", *view.scores), rows, frozenset(range(1, len(scores) + 1))))
    parts += [Styled(note, "yellow") for note in view.notes]
    missing = [name for name in asked if name != view.node and name not in view.scores]
    return parts + [
        Styled(f"{name} was not among the best nodes, whose scores are recorded", "yellow") for name in missing
    ]


def _domain_parts(view: GroupExplanation) -> list[Part]:
    rows = [(one.name, str(one.nodes), f"{one.fit} of {view.min_member}", one.reason or "-") for one in view.domains]
    parts: list[Part] = [Grid((view.topology_key, "NODES", "FIT", "NEXT MEMBER"), rows, frozenset((1, 2)))]
    more = view.domain_count - len(rows)
    return [*parts, Styled(f"and {more} more, in which no more fit", "dim")] if more else parts


def _member_row(members: Members) -> tuple[str, ...]:
    names = [pod.rpartition("/")[2] for pod in members.pods[:3]]
    more = members.count - len(names)
    return str(members.count), members.state, listed([*names, f"{more} more"] if more else names), members.reason or "-"


def _queue_grid(queues: Sequence[QueueView]) -> Grid:
    amounts = ("DESERVED", "ALLOCATED", "PENDING", "CAPABILITY")
    rows = [row for queue in queues for row in _queue_rows(queue)]
    return Grid(
        ("QUEUE", "STATE", "WEIGHT", "SHARE", "RESOURCE", *amounts, "GROUPS"), rows, frozenset((2, 3, 5, 6, 7, 8))
    )


def _queue_rows(queue: QueueView) -> Iterator[tuple[str, ...]]:
    name = f"{queue.name} (in {queue.parent})" if queue.parent else queue.name
    head = (name, queue.state, str(queue.weight or "-"), "-" if queue.share is None else f"{queue.share:.0%}")
    groups = ", ".join(f"{number} {phase}" for phase, number in queue.groups.items()) or "-"
    for resource in sorted({*(queue.deserved or ()), *queue.allocated, *queue.pending, *queue.capability}) or ["cpu"]:
        amounts = (
            None if queue.deserved is None else queue.deserved.get(resource, 0),
            queue.allocated.get(resource, 0),
            queue.pending.get(resource, 0),
            queue.capability.get(resource),
        )
        yield *head, resource, *("-" if amount is None else quantity(resource, amount) for amount in amounts), groups
        head, groups = ("", "", "", ""), ""
