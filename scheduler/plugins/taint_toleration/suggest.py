"""Suggests adding tolerations, removing taints, and recovering nodes."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.objects import Toleration
from scheduler.api.tolerations import FILTERED_EFFECTS, tolerated_by_any
from scheduler.framework.explain.kubectl import Command, command, patch
from scheduler.framework.explain.node_health import CONDITION_PREFIXES, CORDON, without_taints
from scheduler.framework.explain.reserved_nodes import reserved_against
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.wording import any_of, listed, nothing, open_, opens, taint_text
from scheduler.framework.names import NODE_UNSCHEDULABLE, TAINT_TOLERATION

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.objects import Pod, Taint
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.explain.suggestion import Text
    from scheduler.framework.explain.survey import Survey

_TOLERATE: Final = 20
_HEAL: Final = 30
_REMOVE: Final = 58
"""More than evicting a pod: a taint keeps off others as well, and may have been set for that."""
_TRIED: Final = 5


def taint_options(survey: Survey) -> Iterator[Option]:
    """For each set of untolerated taints, suggest tolerating or removing them, or that the node recovers.

    Reserved nodes are left out: a pod must not take the room that another is owed.
    """
    table = survey.state.nodes
    rows = survey.rows(TAINT_TOLERATION)
    rows = rows[~reserved_against(survey)[rows]]
    tolerations = survey.pod.shape.pod.spec.tolerations
    ids = table.taints.ids[rows]
    seen = set()
    for identifier in dict.fromkeys(ids.tolist()):
        taints: Any = table.taints.values[identifier]
        against = tuple(t for t in taints if t.effect in FILTERED_EFFECTS and not tolerated_by_any(t, tolerations))
        if not against or against in seen or all(taint.key == CORDON.key for taint in against):
            continue
        seen.add(against)
        conditions = tuple(taint for taint in against if taint.key.startswith(CONDITION_PREFIXES))
        names = [table.name(row) for row in rows[ids == identifier][:_TRIED].tolist()]
        if conditions:
            yield tuple(_healed(name, conditions) for name in names)
        else:
            yield (_tolerate(survey.pod, against),)
            yield tuple(_removed(name, against) for name in names)


def _tolerate(pending: PodInfo, taints: Sequence[Taint]) -> Suggestion:
    more = tuple(
        Toleration(key=taint.key, operator="Equal" if taint.value else "Exists", value=taint.value, effect=taint.effect)
        for taint in taints
    )
    texts = [taint_text(taint) for taint in taints]
    words = f"a toleration for {texts[0]}" if len(texts) == 1 else f"tolerations for {listed(texts, most=5)}"

    def edit(pod: Pod) -> Pod:
        return replace(pod, spec=replace(pod.spec, tolerations=(*pod.spec.tolerations, *more)))

    return Suggestion(
        kind="tolerate",
        details={"taints": ",".join(texts)},
        cost=_TOLERATE * len(texts),
        what=lambda _: words,
        effect=opens if len(texts) == 1 else open_,
        solves=frozenset((TAINT_TOLERATION,)),
        pod=edit,
        kubectl=[_append_tolerations(pending, more)],
    )


def _append_tolerations(pod: PodInfo, tolerations: Sequence[Toleration]) -> Command:
    """Return a JSON patch command. A merge patch would replace the list, which the API server forbids."""
    values = [{field: value for field, value in msgspec.to_builtins(one).items() if value} for one in tolerations]
    if pod.shape.pod.spec.tolerations:
        body = [{"op": "add", "path": "/spec/tolerations/-", "value": value} for value in values]
    else:
        body = [{"op": "add", "path": "/spec/tolerations", "value": values}]
    return patch("pod", pod.name, body, namespace=pod.namespace)


def _healed(name: str, taints: Sequence[Taint]) -> Suggestion:
    texts = listed([taint_text(taint) for taint in taints])
    return _untainted(
        name,
        taints,
        _HEAL,
        lambda nodes: f"{any_of(nodes or [name])} becoming healthy again (no longer tainted {texts})",
    )


def _removed(name: str, taints: Sequence[Taint]) -> Suggestion:
    texts = [taint_text(taint) for taint in taints]
    words = f"the taint{'' if len(texts) == 1 else 's'} {listed(texts, most=5)}"
    removal = _untainted(name, taints, _REMOVE, lambda nodes: f"removing {words} from {any_of(nodes or [name])}")
    return replace(removal, kubectl=[command("taint", "node", name, *(f"{one.key}:{one.effect}-" for one in taints))])


def _untainted(name: str, taints: Sequence[Taint], cost: int, what: Text) -> Suggestion:
    gone = frozenset(taint.key for taint in taints)
    return Suggestion(
        kind="removeTaint",
        details={"taints": ",".join(taint_text(taint) for taint in taints)},
        cost=cost,
        what=what,
        effect=nothing,
        solves=frozenset((TAINT_TOLERATION, NODE_UNSCHEDULABLE)),
        nodes={name: partial(without_taints, gone)},
    )
