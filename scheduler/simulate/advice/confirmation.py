"""Confirms a pod's suggestions in reruns, and enlarges those that other pods or controllers would defeat."""

from __future__ import annotations

from collections import Counter
from functools import partial, reduce
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.client.kinds import PODS
from scheduler.explain.whynot.report import ungated
from scheduler.explain.whynot.suggestions import rollouts
from scheduler.explain.whynot.suggestions.nodes import several
from scheduler.explain.whynot.verifier import predicted
from scheduler.framework.explain.removal import REMOVALS, Application, is_sibling
from scheduler.framework.explain.suggestion import both
from scheduler.framework.explain.wording import count, listed, nothing
from scheduler.simulate.advice.edits import NotInInputError, edits_of, source_of
from scheduler.simulate.advice.reruns import LimitError, smallest
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.whatif.scale import KINDS
from scheduler.simulate.workloads import DEPLOYMENT

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.client.memory import MemoryCluster
    from scheduler.explain.views import Help, WhyNot
    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.simulate.advice.reruns import Outcome, Reruns
    from scheduler.simulate.workloads import Workload

_MAX_NEW_NODES: Final = 1000
_MAX_REFUTATIONS: Final = 2
_NOT_SIMULATED: Final = "suggestions that were not simulated only pass the filters: other pods may take the room"


class Confirmation:
    """The `Verifier.confirm` of one pod that a simulation left pending in `cluster` and `state`.

    `alike` are the pending pods with the same explanation, which further nodes should have room for too.
    """

    def __init__(
        self, reruns: Reruns, cluster: MemoryCluster, state: ClusterState, pod: PodInfo, alike: Sequence[PodInfo]
    ) -> None:
        self._reruns, self._cluster, self._state = reruns, cluster, state
        self._pod, self._alike = pod, alike
        workload = self._workload_of(pod)
        self._title = "" if workload is None else workload.title
        self._confirmed: list[tuple[Suggestion, Outcome]] = []
        self._refutations: dict[str, str] = {}
        self._at_limit = False

    def __call__(self, change: Suggestion, nodes: list[str]) -> Suggestion | None:
        """Return the smallest form of a change that places the pod in a rerun, or None if none does.

        A change that cannot be rerun at all is returned as the running scheduler would state it.
        """
        if not all(map(self._has_subject, change.singles)):
            return None
        outcomes: dict[int, Outcome | None] = {}
        try:
            size = self._smallest_size(change, nodes, outcomes)
        except (LimitError, NotInInputError) as exc:
            self._at_limit |= isinstance(exc, LimitError)
            if not any(outcomes.values()):
                return predicted(change, self._pod)
            size = min((size for size, one in outcomes.items() if self._places(one, [self._pod])), default=None)
        stated, outcome = self._sized(change, size or 1), outcomes[size or 1]
        if outcome is None or stated is None or (change.evicts and self._evicts_siblings(outcome)):
            return None
        if size is None:
            self._note_refutation(stated, nodes, outcome)
            return None
        if change.kind == "addNode" and self._places(outcome, self._alike):
            stated = several(change, size, len(self._alike))
        self._confirmed.append((stated, outcome))
        return replace(stated, simulated=True)

    def holds_for(self, pod: PodInfo) -> bool:
        """Return whether every confirmed change also places an equivalent pod."""
        return all(self._places(outcome, [pod]) for _, outcome in self._confirmed)

    def annotated(self, answer: WhyNot, pod: PodInfo) -> WhyNot:
        """Return the explanation for the pod or an equivalent one, with what the reruns have shown and left open."""
        failing = [change for change, outcome in self._confirmed if not self._places(outcome, [pod])]
        # An edit of a pod without a workload was rerun for that pod only.
        untried = {change.kind for change in failing if change.pod is not None and not self._title}
        refuted = {change.kind for change in failing} - untried
        helps = [
            replace(one, simulated=False) if _kind(one) in untried else one
            for one in answer.helps
            if _kind(one) not in refuted
        ]
        notes = [] if all(one.simulated for one in helps) else [_NOT_SIMULATED]
        if self._at_limit:
            notes.append(f"the limit of {count(self._reruns.limit, 'rerun')} was reached; raise it with --max-reruns")
        if refuted:
            notes.append("some changes that place an equivalent pod were not enlarged for this one")
        offered = {one.kind for one in helps}
        facts = [text for kind, text in self._refutations.items() if kind not in offered][:_MAX_REFUTATIONS]
        return replace(answer, helps=tuple(helps), facts=(*answer.facts, *facts), not_tried=(*answer.not_tried, *notes))

    def _smallest_size(self, change: Suggestion, nodes: list[str], outcomes: dict[int, Outcome | None]) -> int | None:
        """Return the smallest size of a change that is enough, and add the reruns to `outcomes` by size."""

        def is_enough(size: int, pods: Sequence[PodInfo] = (self._pod,)) -> bool:
            outcomes[size] = self._outcome(self._sized(change, size), nodes)
            return self._places(outcomes[size], pods)

        largest = max(map(self._largest, change.singles))
        if change.kind == "addNode" and not is_enough(1):
            return smallest(largest, partial(is_enough, pods=self._alike)) or smallest(largest, is_enough)
        return smallest(largest, is_enough)

    def _places(self, outcome: Outcome | None, pods: Sequence[PodInfo]) -> bool:
        return outcome is not None and all(outcome.places(pod.key, self._title) for pod in pods)

    def _outcome(self, change: Suggestion | None, nodes: list[str]) -> Outcome | None:
        if change is None:
            return None
        singles = (*change.singles, *([ungated(self._pod)] if self._pod.gates else []))
        edited = (self._title or self._pod.key) if any(one.pod for one in singles) else ""
        places = (*change.nodes, *(pod.node_name for pod in change.come if not change.new))
        key = change.kind, change.what(nodes), tuple(change.details.items()), places, edited
        return self._reruns.outcome(key, edits_of(singles, self._object(self._pod), self._reruns, self._cluster))

    def _largest(self, change: Suggestion) -> int:
        """Return the number of sizes that a single change comes in."""
        if change.kind == "addNode":
            return min(max(self._reruns.demand, len(self._alike)), _MAX_NEW_NODES)
        if change.kind == rollouts.MAX_UNAVAILABLE:
            return most_unavailable(self._rolling())
        return 2 if change.kind in REMOVALS else 1

    def _sized(self, change: Suggestion, size: int) -> Suggestion | None:
        """Return a change in one of its sizes, or None if a user could not make it."""
        singles = [self._single(one, min(size, self._largest(one))) for one in change.singles]
        return None if None in singles else reduce(both, filter(None, singles))

    def _single(self, change: Suggestion, size: int) -> Suggestion | None:
        if change.kind == "addNode":
            return several(change, size)
        if change.kind == rollouts.MAX_UNAVAILABLE:
            workload = self._rolling()
            return rollouts.max_unavailable(Application(*workload.key), size)
        if change.kind not in REMOVALS:
            return change
        if size > 1:
            return self._scaled_down(change)
        if not all(map(self._is_given, change.gone)):
            return None
        unknown = tuple(pod for pod in change.gone if self._workload_of(pod) is None)
        return replace(predicted(replace(change, gone=unknown), self._pod), gone=change.gone)

    def _scaled_down(self, change: Suggestion) -> Suggestion | None:
        """Return a removal that also scales down the pods' workloads, or None if that is not possible or needed."""
        owners = [self._workload_of(pod) for pod in change.gone]
        scalable = {one.key: one for one in owners if one is not None and one.kind in KINDS.values() and not one.role}
        lost = Counter(one.key for one in owners if one is not None)
        if not scalable or scalable.keys() != lost.keys():
            return None
        targets = [(one, max(one.replicas - lost[key], 0)) for key, one in scalable.items()]
        scale = ",".join(f"{one.kind.lower()}/{one.namespace}/{one.name}={number}" for one, number in targets)
        words = "scaling " + listed([f"{one.title} from {one.replicas} to {number}" for one, number in targets])
        given = tuple(filter(self._is_given, change.gone))
        cost = change.cost + 1
        if given == change.gone:
            details = {**change.details, "scale": scale}
            return replace(change, details=details, cost=cost, what=lambda nodes: f"{change.what(nodes)} and {words}")
        details = {"scale": scale}
        if given:  # Pods that the simulation created are not there to be removed.
            details["pods"] = ",".join(pod.key for pod in given)
            words = f"removing {listed([pod.key for pod in given])} and {words}"
        return replace(change, kind="scaleDown", details=details, cost=cost, what=lambda _: words, effect=nothing)

    def _note_refutation(self, change: Suggestion, nodes: list[str], outcome: Outcome) -> None:
        def is_new(key: str, node: str | None) -> bool:
            pod = self._cluster.get(PODS, *key.split("/"))
            return pod is None or pod.spec.node_name != node or any(key == gone.key for gone in change.gone)

        rooms = {*nodes, *(node for node in outcome.nodes.values() if node and node not in self._state.nodes)}
        takers = [key for key, node in outcome.nodes.items() if node in rooms and is_new(key, node)]
        if self._title in outcome.stuck:
            reason = "the rollout would not complete"
        elif takers:
            reason = f"the room would go to {listed(takers)}"
        else:
            reason = "another simulation with this change does not start it"
        self._refutations.setdefault(change.kind, f"Not enough: {change.sentence(nodes)}, but {reason}")

    def _evicts_siblings(self, outcome: Outcome) -> bool:
        return any(pod.key in outcome.victims and is_sibling(self._pod, pod) for pod in self._state.pods)

    def _rolling(self) -> Workload:
        """Return the pod's workload with the what-if changes. Raises NotInInputError."""
        key = source_of(self._object(self._pod), self._reruns).key
        workload = self._reruns.world.index(Ownership).workload(key)
        assert workload is not None
        return workload

    def _has_subject(self, change: Suggestion) -> bool:
        """Return False for a pod of an old revision, and for a node or pod that only the simulation has created."""
        if change.pod is not None and (workload := self._workload_of(self._pod)) is not None:
            world, pod = self._reruns.world, self._object(self._pod)
            return workload.key not in world.rollouts or controller_for(world, workload).is_current(pod)
        if change.kind == "labelNode":
            return all(("", name) in self._reruns.given.nodes for name in change.nodes)
        return change.kind != "movePods" or all(map(self._is_given, change.gone))

    def _is_given(self, pod: PodInfo) -> bool:
        return (pod.namespace, pod.name) in self._reruns.given.pods

    def _workload_of(self, pod: PodInfo) -> Workload | None:
        return self._reruns.world.index(Ownership).workload_of(self._object(pod))

    def _object(self, pod: PodInfo) -> Pod:
        found: Pod | None = self._cluster.get(PODS, pod.namespace, pod.name)
        assert found is not None
        return found


def _kind(suggestion: Help) -> str:
    """Return the kind under which a suggestion was confirmed. The removal of gates is added afterwards."""
    return suggestion.kind.removeprefix("removeGates+")


def most_unavailable(workload: Workload) -> int:
    """Return the highest maxUnavailable that is worth trying. A DaemonSet's pods do not wait for each other's room."""
    return workload.replicas if workload.kind == DEPLOYMENT else 1
