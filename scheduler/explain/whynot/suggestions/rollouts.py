"""Suggests an update strategy that ends old pods first, when they keep a new revision's pod off its nodes."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.explain.whynot.nearest import nearest_siblings
from scheduler.framework.explain.explainers import collect
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.kubectl import patch
from scheduler.framework.explain.removal import Application, application_of
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.wording import count

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.explain.kubectl import Command
    from scheduler.framework.explain.survey import Survey

MAX_UNAVAILABLE: Final = "maxUnavailable"
RECREATE: Final = "recreate"
_UNAVAILABLE_COST: Final = 8
_RECREATE_COST: Final = 44
_MAX_NODES: Final = 4
_MAX_OLD_PODS: Final = 4
_REVISION_LABELS: Final = {"Deployment": "pod-template-hash", "DaemonSet": "controller-revision-hash"}


def options(survey: Survey) -> Iterator[Option]:
    """Suggest a higher maxUnavailable, and Recreate for a Deployment, if the pod's application has old pods."""
    owner = application_of(survey.pod)
    if owner is None or owner.kind not in _REVISION_LABELS:
        return
    by_node = (_older(pods, survey.pod, _REVISION_LABELS[owner.kind]) for _, pods in nearest_siblings(survey))
    old = list(islice(filter(None, by_node), _MAX_NODES))
    if not old:
        return
    if owner.kind == "DaemonSet":
        yield (_ending(survey, max_unavailable(owner, 1), old[0]),)
        return
    sets = (pods[:number] for number in range(1, _MAX_OLD_PODS + 1) for pods in old if len(pods) >= number)
    yield tuple(_ending(survey, _raised(owner, len(pods)), pods) for pods in sets)
    yield (_ending(survey, recreate(owner), [pod for pods in old for pod in pods]),)


def _older(siblings: Sequence[PodInfo], pod: PodInfo, label: str) -> list[PodInfo]:
    others = (one for one in siblings if one.shape.labels.get(label) != pod.shape.labels.get(label))
    return [one for one in others if one.created <= pod.created and not one.terminating]


def _ending(survey: Survey, change: Suggestion, pods: Sequence[PodInfo]) -> Suggestion:
    objects = collect(survey, FilterExplainer, lambda explainer: explainer.released_objects(survey, pods))
    return replace(change, gone=tuple(pods), objects=tuple(objects), solves=frozenset(survey.codes))


def _raised(owner: Application, number: int) -> Suggestion:
    """Return the suggestion relative to the present value, which the scheduler does not know."""
    words = f"raising maxUnavailable of {owner} by {number}, so that it ends {count(number, 'old pod')} first,"
    details = {"workload": str(owner), "by": str(number)}
    return Suggestion(kind=MAX_UNAVAILABLE, details=details, cost=_UNAVAILABLE_COST, what=lambda _: words)


def max_unavailable(owner: Application, number: int) -> Suggestion:
    """Return the suggestion to set maxUnavailable. A DaemonSet uses it only without maxSurge."""
    values = {**({"maxSurge": 0} if owner.kind == "DaemonSet" else {}), MAX_UNAVAILABLE: number}
    fields = " and ".join(f"{field}: {value}" for field, value in values.items())
    return Suggestion(
        kind=MAX_UNAVAILABLE,
        details={"workload": str(owner), **{field: str(value) for field, value in values.items()}},
        cost=_UNAVAILABLE_COST,
        what=lambda _: f"{fields} in {owner}, so that old pods end first,",
        kubectl=[_set_strategy(owner, {"rollingUpdate": values})],
    )


def recreate(owner: Application) -> Suggestion:
    """Return the suggestion to give a Deployment the strategy Recreate."""
    return Suggestion(
        kind=RECREATE,
        details={"workload": str(owner)},
        cost=_RECREATE_COST,
        what=lambda _: f"the strategy Recreate in {owner}, which stops all its pods during a rollout,",
        kubectl=[_set_strategy(owner, {"type": "Recreate", "rollingUpdate": None})],
    )


def _set_strategy(owner: Application, strategy: dict[str, Any]) -> Command:
    field = "updateStrategy" if owner.kind == "DaemonSet" else "strategy"
    return patch(owner.kind.lower(), owner.name, {"spec": {field: strategy}}, namespace=owner.namespace)
