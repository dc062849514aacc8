"""Formats extender responses as kube-scheduler-simulator does (simulator/scheduler/extender/resultstore).

Responses are keyed by extender URL and follow k8s.io/kube-scheduler/extender/v1/types.go, with scores multiplied by the
extender's weight and by ten. Passing nodes are listed by name, as a nodeCacheCapable extender lists them. Failed calls
are omitted.
"""

from __future__ import annotations

from collections.abc import Mapping  # noqa: TC003 - msgspec resolves annotations at run time
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.client.extender.interface import VictimUIDs  # noqa: TC001 - likewise
from scheduler.framework.extenders import Refused  # noqa: TC001 - likewise
from scheduler.framework.plugin_metrics import BIND
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from scheduler.explain.views import Decision
    from scheduler.framework.extenders import ExtenderCalls

FILTER: Final = "extender-filter-result"
PRIORITIZE: Final = "extender-prioritize-result"
PREEMPT: Final = "extender-preempt-result"
EXTENDER_BIND: Final = "extender-bind-result"
KEYS: Final = (FILTER, PRIORITIZE, PREEMPT, EXTENDER_BIND)

_OK: Final = str(Code.SUCCESS)


class ExtenderResponses(msgspec.Struct, frozen=True):
    """The extender responses that an attempt's record does not contain, by extender name."""

    refused: Mapping[str, Refused] = {}
    preempted: Mapping[str, Mapping[str, VictimUIDs]] = {}

    @property
    def size(self) -> int:
        """The number of node and pod names stored."""
        refused = sum(len(one.failed) + len(one.unresolvable) for one in self.refused.values())
        victims = (victims for nodes in self.preempted.values() for victims in nodes.values())
        return refused + sum(1 + len(one.uids) for one in victims)


NOTHING: Final = ExtenderResponses()


def heard(calls: ExtenderCalls) -> ExtenderResponses:
    """Return the responses to store from an attempt's extender calls."""
    return ExtenderResponses(calls.refused, calls.preempted) if calls.refused or calls.preempted else NOTHING


class ExtenderResults:
    """Builds the extender annotation values for one decision. `names` are the names of the profile's extenders."""

    def __init__(self, decision: Decision, names: Collection[str], heard: ExtenderResponses) -> None:
        self._responses = heard
        self._columns = [column for column in decision.feasible.columns if column.plugin in names]
        self._indexes = {name: index for index, name in enumerate(decision.feasible.names)}
        bound = [step for step in decision.steps if step.point == BIND and step.code == _OK]
        self._bound = [step.plugin for step in bound if step.plugin in names]

    def __bool__(self) -> bool:
        """Return whether any extender responded."""
        return bool(self._responses.refused or self._responses.preempted or self._columns or self._bound)

    def of_node(self, name: str) -> Iterator[object]:
        """Yield the fragments that one node adds to the values, per extender. A node that passed is just its name."""
        for refused in self._responses.refused.values():
            reasons = [failures[name] for failures in (refused.failed, refused.unresolvable) if name in failures]
            yield {name: "".join(reasons)} if reasons else name
        if name in self._indexes:
            for column in self._columns:
                yield {"Host": name, "Score": column.weighted[self._indexes[name]]}
        for nodes in self._responses.preempted.values():
            if name in nodes:
                yield {name: _victims(nodes[name])}

    def values(self, nodes: Collection[str]) -> dict[str, object]:
        """Return the values by annotation key, restricted to `nodes`; empty if no extender responded."""
        if not self:
            return {}
        chosen = set(nodes)
        scored = [name for name in self._indexes if name in chosen]
        return {
            FILTER: self._filtered(chosen),
            PRIORITIZE: {
                column.plugin: [{"Host": name, "Score": column.weighted[self._indexes[name]]} for name in scored]
                for column in self._columns
            },
            PREEMPT: {
                extender: {
                    "NodeNameToMetaVictims": {name: _victims(one) for name, one in found.items() if name in chosen}
                }
                for extender, found in self._responses.preempted.items()
            },
            EXTENDER_BIND: {extender: {"Error": ""} for extender in self._bound},
        }

    def _filtered(self, chosen: Collection[str]) -> dict[str, Any]:
        """Reconstruct the nodes each extender passed: the feasible ones, plus those later extenders rejected."""
        found: dict[str, Any] = {}
        passed = [name for name in self._indexes if name in chosen]
        for extender, refused in reversed(list(self._responses.refused.items())):
            failed = {name: reason for name, reason in refused.failed.items() if name in chosen}
            unresolvable = {name: reason for name, reason in refused.unresolvable.items() if name in chosen}
            found[extender] = {
                "Nodes": None,
                "NodeNames": passed,
                "FailedNodes": failed,
                "FailedAndUnresolvableNodes": unresolvable,
                "Error": "",
            }
            passed = [*passed, *sorted({*failed, *unresolvable}.difference(passed))]
        return found


def _victims(victims: VictimUIDs) -> dict[str, Any]:
    return {"Pods": [{"UID": uid} for uid in victims.uids], "NumPDBViolations": victims.pdb_violations}
