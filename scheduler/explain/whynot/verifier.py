"""Tries a change by applying it to the cluster state, running the filters and undoing it."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from functools import reduce
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.framework.explain.removal import without_replacements
from scheduler.framework.explain.suggestion import both
from scheduler.framework.explain.survey import Survey
from scheduler.framework.explain.trials import with_objects

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.suggestion import Option, Suggestion
    from scheduler.framework.runtime.profile import Profile

    Confirm = Callable[[Suggestion, list[str]], Suggestion | None]


class Verifier:
    """Tries changes for one pod, with filter caches separate from those of real decisions.

    `tried` counts the changes tried. `errors` collects the explainer failures of all its surveys. `confirm` gets each
    change that passes the filters, with the existing nodes that it opens. It returns the change as it must be stated to
    hold after controllers and other pending pods have reacted, or None if it does not hold.
    """

    def __init__(self, state: ClusterState, profile: Profile, pod: PodInfo, confirm: Confirm | None = None) -> None:
        self.confirm = confirm or (lambda change, _nodes: predicted(change, pod))
        self.state = state
        self.profile = profile.aside()
        self.pod = pod
        self.tried = 0
        self.errors: dict[str, str] = {}

    def survey(self) -> Survey:
        """Run all filters on the current state."""
        return self._survey(self.pod)

    def _survey(self, pod: PodInfo) -> Survey:
        survey = Survey(self.state, self.profile, pod)
        survey.errors = self.errors
        survey.refine()
        return survey

    def opened(self, change: Suggestion) -> list[str]:
        """Apply a change, return the names of the feasible nodes, and undo it."""
        self.tried += 1
        with self._changed(change) as pod:
            return [] if pod is None else Survey(self.state, self.profile, pod).names

    def behind(self, change: Suggestion, generators: Sequence[Callable[[Survey], Iterator[Option]]]) -> list[Option]:
        """Apply a change, return the further options that arise, and undo it."""
        with self._changed(change) as pod:
            if pod is None:
                return []
            survey = self._survey(pod)
            return [option for generator in generators for option in generator(survey) if option]

    @contextmanager
    def _changed(self, change: Suggestion) -> Iterator[PodInfo | None]:
        """Temporarily apply a change. Yield the edited pod, or None if a node that the change edits is gone."""
        with applied(self.state, change) as possible:
            yield edited(self.pod, change, self.state) if possible else None


def predicted(change: Suggestion, pod: PodInfo) -> Suggestion:
    """Return a change as it must be stated when no simulation shows how controllers react to it."""
    return reduce(both, (without_replacements(one, pod) for one in change.singles))


@contextmanager
def applied(state: ClusterState, change: Suggestion) -> Iterator[bool]:
    """Temporarily apply a change to the cluster. Yield False, and change nothing, if one of its nodes is gone."""
    if not all(name in state.nodes for name in change.nodes):
        yield False
        return
    with ExitStack() as stack:
        nodes = stack.enter_context(state.what_if_nodes())
        stack.enter_context(with_objects(state, change.objects))
        for name, edit in change.nodes.items():
            nodes.set(edit(state.nodes.node(state.nodes.rows[name])))
        for node in change.new:
            nodes.set(node)
        pods = stack.enter_context(state.what_if())
        for pod in change.gone:
            current = state.pods.get(pod.uid)
            if current is not None:
                pods.remove(current)
        for pod in change.come:
            if state.pods.get(pod.uid) is None:  # Two edits of one node can attract the same DaemonSet.
                pods.add(pod, pod.node_name)
        yield True


def edited(pod: PodInfo, change: Suggestion, state: ClusterState) -> PodInfo:
    """Return the pod's cached record with the change's edits applied."""
    if change.pod is None:
        return pod
    info = state.info(change.pod(whole(pod)))
    return replace(
        pod, shape=info.shape, usage=info.usage, priority=info.priority, preemption_policy=info.preemption_policy
    )


def whole(pod: PodInfo) -> Pod:
    """Rebuild a Pod from its cached record, with the fields that scheduling reads and no status."""
    known = pod.shape.pod
    metadata = replace(known.metadata, name=pod.name, uid=pod.uid, resource_version=pod.resource_version)
    spec = replace(known.spec, priority=pod.priority, preemption_policy=pod.preemption_policy)
    return replace(known, metadata=metadata, spec=spec)
