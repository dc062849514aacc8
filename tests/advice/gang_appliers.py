"""Applies the suggestions for a gang, whose name in a `Step` is NAME.API_GROUP."""

from __future__ import annotations

import copy
from typing import TYPE_CHECKING

from tests.advice import appliers
from tests.gangs.explain.inputs import pod_group

if TYPE_CHECKING:
    from collections.abc import Callable

    from tests.advice.appliers import Applier
    from tests.advice.case import Case, Json, Step


def _for_gang(apply: Applier) -> Applier:
    """Repeat the applier of one pod's suggestion for each node that it names, or for each member like the named one."""

    def repeated(case: Case, step: Step) -> None:
        change = dict(step.change)
        nodes, first = change.pop("nodes", "").split(","), change.pop("member", "")
        names = [first]
        if step.kind == "removeGates":
            gated = (one for one in case.all("Pod") if "schedulingGates" in one["spec"])
            names = [name for one in gated if (name := one["metadata"]["name"]).startswith(_name(step))] or names
        elif (pod := case.find("Pod", first)) is not None:
            spec = copy.deepcopy(pod["spec"])
            alike = (one["metadata"]["name"] for one in case.all("Pod") if one["spec"] == spec)
            names = [name for name in alike if name.startswith(_name(step))]
        for name in names:
            for node in nodes:
                apply(case, step._replace(name=name, change=change, node=node))

    return repeated


def _name(step: Step) -> str:
    return step.name.partition(".")[0]


def _of_group(edit: Callable[[Json, dict[str, str]], object]) -> Applier:
    def apply(case: Case, step: Step) -> None:
        edit(case.get("PodGroup", _name(step))["spec"], step.change)

    return apply


def _create_group(case: Case, step: Step) -> None:
    change = dict(step.change)
    minimum = int(change.pop("minCount", "") or change.pop("minMember"))
    case.applied.append(pod_group(step.name.partition(".")[2], _name(step), minimum, **change))


def _raise_capability(case: Case, step: Step) -> None:
    change = dict(step.change)
    case.get("Queue", change.pop("queue"))["spec"]["capability"].update(change)


APPLIERS: dict[str, Applier] = {
    **{kind: _for_gang(apply) for kind, apply in appliers.APPLIERS.items()},
    "createPodGroup": _create_group,
    "lowerMinCount": _of_group(
        lambda spec, change: spec["schedulingPolicy"]["gang"].update(minCount=int(change["minCount"]))
    ),
    "lowerMinMember": _of_group(lambda spec, change: spec.update(minMember=int(change["minMember"]))),
    "dropMinResources": _of_group(lambda spec, _: spec.pop("minResources")),
    "dropTopology": _of_group(lambda spec, _: spec.pop("schedulingConstraints")),
    "raisePriority": _of_group(lambda spec, change: spec.update(change)),
    "raiseCapability": _raise_capability,
}
