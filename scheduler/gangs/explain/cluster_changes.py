"""Proposes changes to a group's pods and to nodes, by scaling the suggestions for one pod to the whole group."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.owners import controller_of
from scheduler.api.resource_names import CPU
from scheduler.concurrency.suspension import checkpoint
from scheduler.explain.evaluate import MAX_CONSTRAINTS, count_constraints
from scheduler.explain.whynot.report import ungated
from scheduler.explain.whynot.search import generators
from scheduler.explain.whynot.suggestions.nodes import copy_of
from scheduler.framework.explain.explainers import isolated
from scheduler.framework.explain.kubectl import combined
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count, listed, quantity, resource_word
from scheduler.gangs.explain.changes import Candidate, Change
from scheduler.gangs.explain.misfit import running, surveyed
from scheduler.plugins.noderesources.suggest import lowered

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.explain.whynot.verifier import Verifier
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.runtime.profile import Profile
    from scheduler.gangs.explain.misfit import Misfit

_MAX_OPTIONS: Final = 24
_MAX_EDITED_NODES: Final = 32
_MAX_NEW_NODES: Final = 256
_NODE_TYPES: Final = 3
_MAX_DOMAINS: Final = 3
_REQUEST_STEPS: Final = 64
"""Requests are lowered by half at most, in up to this many steps of a round size."""


def misfit_candidates(misfit: Misfit, state: ClusterState, profile: Profile, errors: dict[str, str]) -> list[Candidate]:
    """Return candidates for the first member that found no room. Explainer failures are added to `errors`."""
    pod = misfit.pod
    if count_constraints(pod) > MAX_CONSTRAINTS:
        errors["constraints"] = f"pod and node changes are not tried for more than {MAX_CONSTRAINTS} constraints"
        return []
    alike = [other for other in misfit.pending if other.shape.pod.spec == pod.shape.pod.spec]
    found: list[Candidate] = []
    with running(state, misfit.daemons), surveyed(state, profile, misfit) as (verifier, survey):
        options = [option for generate in generators(survey) for option in generate(survey) if option]
        options.sort(key=lambda option: option[0].cost)
        for option in [one for one in options if one[0].kind not in ("addNode", "lowerRequests")][:_MAX_OPTIONS]:
            for part in _by_domain(option, state, misfit.topology_key):
                found += _from_option(verifier, part, alike)
        new_nodes = list(islice(_new_nodes(verifier, options), _NODE_TYPES))
        errors.update(verifier.errors)
    if gated := [other for other in misfit.pending if other.gates]:
        change = for_pods("removing the scheduling gates", ungated(gated[0]), gated)
        found.insert(0, Candidate.fixed("removeGates", change))
    found += [_lower_request(name, amount, alike) for name, amount in misfit.requests.items() if amount > 1]
    largest = min(_MAX_NEW_NODES, max(2 * misfit.demand, 16))
    return found + [_add_nodes(one, largest, misfit, state) for one in new_nodes]


def _by_domain(option: Option, state: ClusterState, topology_key: str) -> list[Option]:
    """Split an option's node edits by topology domain, and return those of the domains that have the most."""
    parts: dict[str | None, list[Suggestion]] = {}
    for one in option:
        row = state.nodes.rows.get(next(iter(one.nodes), ""))
        domain = None if row is None else state.nodes.node(row).metadata.labels.get(topology_key)
        parts.setdefault(domain, []).append(one)
    return [tuple(part) for part in sorted(parts.values(), key=len, reverse=True)[:_MAX_DOMAINS]]


def _from_option(verifier: Verifier, option: Option, alike: Sequence[PodInfo]) -> Iterator[Candidate]:
    """Turn a plugin's option into a candidate: its first node edits together, or else one of its alternatives."""
    verified: list[tuple[bool, str, Suggestion]] = []
    for one in option[:_MAX_EDITED_NODES]:
        checkpoint()
        with isolated(verifier.errors, *one.sources):
            # Removing a pod from its node would leave it in its queue's usage, so a dry run cannot verify that.
            if not one.gone:
                opened = verifier.opened(one)
                verified.append((set(one.nodes).isdisjoint(opened), one.what(list(one.nodes) or opened), one))
    useful = [(text, one) for _, text, one in sorted(verified, key=lambda entry: entry[0])]
    if not useful:
        return
    text, first = useful[0]

    def several(number: int) -> Change:
        texts, edits = zip(*useful[:number], strict=True)
        nodes = ",".join(name for edit in edits for name in edit.nodes)
        details = {key: value for key, value in first.details.items() if key != "node" or number == 1}
        commands = combined(edit.kubectl for edit in edits)
        return Change(listed(texts), details | ({"nodes": nodes} if nodes else {}), cluster=edits, kubectl=commands)

    def alternative(number: int) -> Change:
        text, edit = useful[number - 1]
        if edit.pod is not None:
            return for_pods(text, edit, alike)
        edit = _for_claims(edit, verifier.pod, alike, verifier.state)
        if nodes := [pod.node_name for pod in edit.come]:  # A pod to start first helps only where it was tried.
            return Change(f"{text} (on {listed(nodes)})", {**edit.details, "nodes": ",".join(nodes)}, cluster=[edit])
        return Change(text, edit.details, cluster=[edit], kubectl=edit.kubectl)

    sized = several if first.nodes and first.pod is None else alternative
    yield Candidate(first.kind, text, sized, len(useful), frozenset() if first.pod is None else first.sources)


def _for_claims(edit: Suggestion, pod: PodInfo, alike: Sequence[PodInfo], state: ClusterState) -> Suggestion:
    """Extend the edit of a claim that a template generated for `pod` to the claims of the members like it."""
    if "template" not in edit.details:
        return edit
    entries = {name: entry for entry, name in pod.claim_names.items()}
    objects = []
    for kind, item in edit.objects:
        names = (other.claim_names.get(entries.get(item.metadata.name, "")) for other in alike)
        claims = filter(None, (state.objects.get(kind, pod.namespace, name) for name in names if name))
        objects += [(kind, replace(claim, spec=item.spec)) for claim in claims]
    return replace(edit, objects=tuple(objects) or edit.objects)


def for_pods(text: str, edit: Suggestion, pods: Sequence[PodInfo]) -> Change:
    """Return the change that edits these members. Its detail `member` names the first of them."""
    whom = pods[0].name if len(pods) == 1 else f"{len(pods)} pods like {pods[0].name}" if pods else "its pods"
    # The commands name one pod, and a controller's pod may have that name only in a simulation.
    commands = edit.kubectl if len(pods) == 1 and controller_of(pods[0].shape.pod.metadata) is None else ()
    details = {**edit.details, "member": pods[0].name} if pods else edit.details
    members = frozenset(pod.uid for pod in pods)
    return Change(f"{text} ({whom})", details, cluster=[edit], members=members, kubectl=commands)


def _lower_request(name: str, amount: int, pods: Sequence[PodInfo]) -> Candidate:
    unit = 1
    while amount // 2 > unit * _REQUEST_STEPS:
        unit *= 10 if name == CPU else 2
    units = -(-amount // unit)

    def change(steps: int) -> Change:
        target = (units - steps) * unit
        details = {name: quantity(name, target)}
        edit = Suggestion(
            kind="lowerRequests", details=details, what=listed, pod=lambda pod: lowered(pod, {name: target})
        )
        return for_pods(
            f"requesting {details[name]} {resource_word(name)} instead of {quantity(name, amount)}", edit, pods
        )

    return Candidate("lowerRequests", f"{name} of {pods[0].name}", change, units // 2)


def _new_nodes(verifier: Verifier, options: Sequence[Option]) -> Iterator[Suggestion]:
    """Yield one new node of each type on which the pod fits."""
    for option in options:
        checkpoint()
        fitting = (one for one in option if one.new and one.new[0].metadata.name in verifier.opened(one))
        yield from islice(fitting, 1)


def _add_nodes(one: Suggestion, largest: int, misfit: Misfit, state: ClusterState) -> Candidate:
    node, topology_key = one.new[0].metadata, misfit.topology_key
    daemons = [pod for pod in misfit.daemons if pod.node_name == one.details["like"]]
    domain = node.labels.get(topology_key, node.name)
    what = one.what(()) + ("" if domain in (node.name, one.details.get("zone")) else f" in {topology_key}={domain}")

    def change(number: int) -> Change:
        text = what.replace("one more node", f"adding {count(number, 'node')}", 1)
        with running(state, daemons):
            copies = [copy_of(one, index) for index in range(number)]
        return Change(text, {**one.details, "count": str(number)}, cluster=copies)

    return Candidate("addNode", what, change, largest)
