"""Proposes changes to a group's pods and to nodes, by scaling the suggestions for one pod to the whole group."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, Final

from scheduler.api.objects import Pod
from scheduler.concurrency.suspension import checkpoint
from scheduler.explain.evaluate import MAX_CONSTRAINTS, count_constraints
from scheduler.explain.whynot.report import ungated
from scheduler.explain.whynot.search import generators
from scheduler.explain.whynot.suggestions.nodes import copy_of
from scheduler.explain.whynot.verifier import Verifier
from scheduler.framework.explain.explainers import isolated
from scheduler.framework.explain.kubectl import combined
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count, listed, quantity, resource_word, rounded_down
from scheduler.plugins.noderesources.suggest import lowered
from scheduler.volcano.explain.outcome import FITS, UNSCHEDULABLE
from scheduler.volcano.explain.queues import amounts
from scheduler.volcano.explain.trial import Candidate, Change

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.runtime.profile import Profile
    from scheduler.volcano.explain.outcome import Outcome

_MAX_OPTIONS: Final = 24
_MAX_EDITED_NODES: Final = 32
_MAX_NEW_NODES: Final = 256
_NODE_TYPES: Final = 3
_REQUEST_STEPS: Final = 20
"""Requests are lowered in twentieths, by half at most."""


def cluster_candidates(
    outcome: Outcome, state: ClusterState, profile: Profile, errors: dict[str, str]
) -> list[Candidate]:
    """Return candidates for the first member that found no room. Explainer failures are added to `errors`."""
    states = {task.uid: outcome.state_of(task)[0] for task in outcome.pending}
    task = min(outcome.pending, key=lambda t: (states[t.uid] != UNSCHEDULABLE, states[t.uid] == FITS), default=None)
    pod = task.pod if task else state.info(Pod())
    if count_constraints(pod) > MAX_CONSTRAINTS:
        errors["constraints"] = f"pod and node changes are not tried for more than {MAX_CONSTRAINTS} constraints"
        return []
    alike = [other.pod for other in outcome.pending if other.pod.shape.pod.spec == pod.shape.pod.spec]
    verifier = Verifier(state, profile, pod)
    verifier.errors = errors
    with state.what_if() as trial:
        for waiting in outcome.waiting.values():
            if waiting.node in state.nodes and waiting.pod.uid != pod.uid and state.pods.get(waiting.pod.uid) is None:
                trial.add(waiting.pod, waiting.node)
        survey = verifier.survey()
        options = [option for generate in generators(survey) for option in generate(survey) if option]
        options.sort(key=lambda option: option[0].cost)
        edits = [option for option in options if option[0].kind not in ("addNode", "lowerRequests")]
        found = [one for option in edits[:_MAX_OPTIONS] for one in _from_option(verifier, option, alike)]
        new_nodes = list(islice(_new_nodes(verifier, options), _NODE_TYPES))
    if gated := [other.pod for other in outcome.pending if other.gated]:
        found.insert(
            0, Candidate.fixed("removeGates", _for_pods("removing the scheduling gates", ungated(gated[0]), gated))
        )
    if task is not None:
        found += [_lower_request(name, amount, alike) for name, amount in amounts(task.request).items() if amount > 1]
    # Other waiting groups may take new nodes first.
    demand = sum(max(len(job.waiting), job.unready, 1) for job in outcome.session.jobs.values())
    return found + [_add_nodes(one, min(_MAX_NEW_NODES, max(2 * demand, 16))) for one in new_nodes]


def _from_option(verifier: Verifier, option: Option, alike: Sequence[PodInfo]) -> Iterator[Candidate]:
    """Turn a plugin's option into a candidate. A gang may need several of its node edits at once."""
    useful: list[tuple[str, Suggestion]] = []
    for one in option[:_MAX_EDITED_NODES]:
        checkpoint()
        with isolated(verifier.errors, *one.sources):
            # Removing a pod from its node would leave it in its queue's usage, so a dry run cannot verify that.
            if not one.gone:
                useful.append((one.what(list(one.nodes) or verifier.opened(one)), one))
    if not useful:
        return
    text, first = useful[0]

    def several(number: int) -> Change:
        texts, edits = zip(*useful[:number], strict=True)
        nodes = ",".join(name for edit in edits for name in edit.nodes)
        details = {key: value for key, value in first.details.items() if key != "node" or number == 1}
        commands = combined(edit.kubectl for edit in edits)
        return Change(listed(texts), details | ({"nodes": nodes} if nodes else {}), cluster=edits, kubectl=commands)

    if first.pod is not None:
        yield Candidate.fixed(first.kind, _for_pods(text, first, alike))
    else:
        yield Candidate(first.kind, text, several, len(useful))


def _for_pods(text: str, edit: Suggestion, pods: Sequence[PodInfo]) -> Change:
    whom = pods[0].name if len(pods) == 1 else f"{len(pods)} pods like {pods[0].name}" if pods else "its pods"
    commands = edit.kubectl if len(pods) == 1 else ()  # they name one pod
    members = frozenset(pod.uid for pod in pods)
    return Change(f"{text} ({whom})", edit.details, cluster=[edit], members=members, kubectl=commands)


def _lower_request(name: str, amount: int, pods: Sequence[PodInfo]) -> Candidate:
    def change(steps: int) -> Change:
        target = rounded_down(name, amount * (_REQUEST_STEPS - steps) // _REQUEST_STEPS)
        details = {name: quantity(name, target)}
        edit = Suggestion(
            kind="lowerRequests", details=details, what=listed, pod=lambda pod: lowered(pod, {name: target})
        )
        return _for_pods(
            f"requesting {details[name]} {resource_word(name)} instead of {quantity(name, amount)}", edit, pods
        )

    return Candidate("lowerRequests", name, change, _REQUEST_STEPS // 2)


def _new_nodes(verifier: Verifier, options: Sequence[Option]) -> Iterator[Suggestion]:
    """Yield one new node of each type on which the pod fits."""
    for option in options:
        checkpoint()
        fitting = (one for one in option if one.new and one.new[0].metadata.name in verifier.opened(one))
        yield from islice(fitting, 1)


def _add_nodes(one: Suggestion, largest: int) -> Candidate:
    def change(number: int) -> Change:
        text = one.what(()).replace("one more node", f"adding {count(number, 'node')}", 1)
        copies = [copy_of(one, index) for index in range(number)]
        return Change(text, {**one.details, "count": str(number)}, cluster=copies)

    return Candidate("addNode", one.what(()), change, largest)
