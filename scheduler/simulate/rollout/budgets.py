"""Evaluates disruption budgets, and finds those that would have blocked evictions that were made without asking.

`kubectl drain` retries evictions, so a budget blocks only if it is still exhausted once the replacements run.
Sources: pkg/controller/disruption/disruption.go and pkg/registry/core/pod/storage/eviction.go.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import Pod, PodDisruptionBudget
from scheduler.api.owners import controller_of
from scheduler.api.selectors import SelectorError, compile_label_selector
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.rollout.availability import is_available, scaled
from scheduler.simulate.workloads import DAEMON_SET, DEPLOYMENT, JOB
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from scheduler.api.selectors import Label, Selector
    from scheduler.simulate.workloads import Workload, WorkloadKey
    from scheduler.simulate.world import Key, World

NOT_SCALABLE: Final = "maxUnavailable and percentages need pods of a scalable controller"


class BudgetIndex:
    """A world's disruption budgets, by namespace and a label that they require."""

    def __init__(self, world: World) -> None:
        self._index: dict[tuple[str, Label | None], list[tuple[PodDisruptionBudget, Selector]]] = defaultdict(list)
        for (namespace, _), source in world.of(PodDisruptionBudget).items():
            try:
                selector = compile_label_selector(source.spec.selector)
            except SelectorError:
                continue  # The eviction API also skips such a budget.
            self._index[namespace, selector.label].append((source, selector))

    def selecting(self, pod: Pod) -> list[PodDisruptionBudget]:
        """Return the budgets that select the pod."""
        namespace, labels = pod.metadata.namespace or "default", pod.metadata.labels
        found = (each for label in (None, *labels.items()) for each in self._index.get((namespace, label), ()))
        return [source for source, selector in found if selector.matches(labels)]

    def protects(self, pod: Pod) -> bool:
        """Return whether a budget has to allow the pod's eviction. Pods in the phase Pending are evicted regardless."""
        return pod.status.phase != "Pending" and not is_terminating(pod) and bool(self.selecting(pod))


@dataclass
class Budget:
    """A disruption budget with the numbers that its controller computes.

    `required` is None if the controller cannot compute it. `problem` says why its limit is invalid, in which case it
    allows every eviction. `assumed` are the custom kinds that are assumed to have a scale subresource.
    """

    source: PodDisruptionBudget
    required: int | None
    healthy: int
    problem: str = ""
    assumed: Sequence[str] = ()

    @classmethod
    def of(cls, source: PodDisruptionBudget, pods: list[Pod], workloads: Mapping[WorkloadKey, Workload]) -> Budget:
        """Evaluate a budget, given the live pods that it selects."""
        healthy = sum(map(is_available, pods))
        try:
            required = required_pods(source, pods, workloads)
        except ValueError as exc:
            return cls(source, -1, healthy, problem=str(exc))
        return cls(source, required, healthy, assumed=() if required is None else assumed_scalable(source, pods))

    @property
    def title(self) -> str:
        """The budget's display name."""
        return f"PodDisruptionBudget {'/'.join(key_of(self.source))}"

    @property
    def shortage(self) -> str:
        """The reason to give if it refuses an eviction."""
        if self.required is None:
            return NOT_SCALABLE
        return f"it requires {self.required} available and has {self.healthy}"

    def allows(self, pod: Pod) -> bool:
        """Return whether the eviction API would evict one of its pods now."""
        if not is_available(pod) and self.source.spec.unhealthy_pod_eviction_policy == "AlwaysAllow":
            return True
        if self.required is None:
            return False
        return self.healthy > self.required or (not is_available(pod) and self.healthy >= self.required > 0)

    def doubts(self) -> Iterator[Finding]:
        """Yield a finding for an invalid limit, and for each assumption."""
        if self.problem:
            yield Finding(FindingKind.NOT_SIMULATED, self.title, f"it is invalid: {self.problem}")
        for kind in self.assumed:
            message = f"{kind} is assumed to have a scale subresource; without one, the budget blocks the drain"
            yield Finding(FindingKind.NOT_SIMULATED, self.title, message)


class Budgets:
    """A world's budgets, whose numbers of healthy pods follow its changes. Get it with `world.index(Budgets)`."""

    def __init__(self, world: World) -> None:
        self._index = BudgetIndex(world)
        sources = world.of(PodDisruptionBudget)
        selected: dict[Key, list[Pod]] = {key: [] for key in sources}
        for pod in filter(is_live, world.pods.values()) if sources else ():
            for source in self._index.selecting(pod):
                selected[key_of(source)].append(pod)
        workloads = {workload.key: workload for workload in world.workloads}
        self._budgets = {key: Budget.of(source, selected[key], workloads) for key, source in sources.items()}

    def selecting(self, pod: Pod) -> list[Budget]:
        """Return the budgets that select the pod."""
        return [self._budgets[key_of(source)] for source in self._index.selecting(pod)] if self._budgets else []

    def guarding(self, pod: Pod) -> list[Budget]:
        """Return the budgets that are asked before the pod is evicted."""
        return self.selecting(pod) if self._budgets and self._index.protects(pod) else []

    def changed(self, old: Any, new: Any) -> None:
        """Update the numbers of healthy pods."""
        for pod, sign in ((old, -1), (new, 1)) if self._budgets else ():
            if isinstance(pod, Pod) and is_live(pod) and is_available(pod):
                for budget in self.selecting(pod):
                    budget.healthy += sign


def is_live(pod: Pod) -> bool:
    """Return whether a pod is neither finished nor terminating."""
    return not (is_terminal(pod) or is_terminating(pod))


@dataclass
class _Affected:
    """A budget's pods, as they would be without the drain.

    `lost` counts healthy evicted pods without a running replacement. `shared` are those that another budget selects.
    """

    source: PodDisruptionBudget
    pods: list[Pod] = field(default_factory=list)
    evicted: list[Pod] = field(default_factory=list)
    shared: list[Pod] = field(default_factory=list)
    lost: int = 0


def blocked_drains(world: World, final_pods: Iterable[Pod]) -> Iterator[Finding]:
    """Yield a finding for each budget that rejects an eviction of `world.evicted`, given the pods after scheduling."""
    workloads = {workload.key: workload for workload in world.workloads}
    for affected in _affected(world, {key_of(pod): pod for pod in final_pods}):
        budget = Budget.of(affected.source, affected.pods, workloads)
        count, reason = _blocked(affected, budget)
        if budget.problem and not affected.shared:
            yield from budget.doubts()
        elif count:
            yield blocking_budget(budget.title, count, reason)


def blocking_budget(subject: str, count: int, reason: str) -> Finding:
    """Return the finding on a budget that refuses the eviction of `count` pods."""
    message = f"blocks the eviction of {count} pod{'' if count == 1 else 's'}: {reason}"
    return Finding(FindingKind.BLOCKED_DRAIN, subject, message, count)


def _affected(world: World, final: Mapping[Key, Pod]) -> list[_Affected]:
    """Return the budgets that select an evicted pod. Pods in the phase Pending are evicted without a check."""
    index, found = BudgetIndex(world), {key: _Affected(each) for key, each in world.of(PodDisruptionBudget).items()}
    evicted = {key_of(pod): pod for pod in world.evicted if pod.status.phase != "Pending"}
    for key, pod in {**final, **evicted}.items():
        if not is_live(pod):
            continue
        budgets = [found[key_of(source)] for source in index.selecting(pod)]
        rolled_out = key not in final and key in world.pods and key not in world.waits_for
        for budget in budgets:
            if not rolled_out:  # Otherwise its successor is counted, under another name.
                budget.pods.append(pod)
            if key in evicted:
                (budget.evicted if len(budgets) == 1 else budget.shared).append(pod)
                replaced = controller_of(pod.metadata) is not None and key in final and is_available(final[key])
                budget.lost += is_available(pod) and not (replaced or rolled_out)
    return [budget for budget in found.values() if budget.evicted or budget.shared]


def _blocked(affected: _Affected, budget: Budget) -> tuple[int, str]:
    """Return the number of rejected evictions and the reason."""
    if affected.shared:
        return len(affected.shared), f"{affected.shared[0].metadata.name} has more than one budget"
    allowed = 0 if budget.required is None else budget.healthy - budget.required
    if allowed > 0:
        reason = f"it allows {allowed} to be unavailable, and {affected.lost} would have no running replacement"
        return max(affected.lost - allowed, 0), reason
    return sum(not budget.allows(pod) for pod in affected.evicted), budget.shortage


def required_pods(
    budget: PodDisruptionBudget, pods: list[Pod], workloads: Mapping[WorkloadKey, Workload]
) -> int | None:
    """Return how many of a budget's pods must stay available, or None if the disruption controller cannot compute it.

    Raises ValueError for an invalid limit.
    """
    spec = budget.spec
    limit = spec.min_available if spec.max_unavailable is None else spec.max_unavailable
    if limit is None:  # Older snapshots have only the status.
        return sum(map(is_available, pods)) - budget.status.disruptions_allowed
    if isinstance(spec.min_available, int):
        return scaled(limit, 0)
    # The status of a stored budget shows whether the disruption controller found a custom resource's scale.
    has_failed = budget.metadata.creation_timestamp and not budget.status.expected_pods and _custom_kinds(pods)
    expected = 0 if has_failed else _expected(pods, workloads)
    amount = scaled(limit, expected)
    if not expected:
        return None
    return amount if spec.max_unavailable is None else max(expected - amount, 0)


def assumed_scalable(budget: PodDisruptionBudget, pods: list[Pod]) -> list[str]:
    """Return the custom kinds whose scale subresource a new budget needs. The input does not show if they have one."""
    needs_scale = budget.spec.max_unavailable is not None or isinstance(budget.spec.min_available, str)
    return _custom_kinds(pods) if needs_scale and not budget.metadata.creation_timestamp else []


def _custom_kinds(pods: Iterable[Pod]) -> list[str]:
    owners = filter(None, (controller_of(pod.metadata) for pod in pods))
    return sorted({owner.kind for owner in owners if "." in owner.api_version})


def _expected(pods: Iterable[Pod], workloads: Mapping[WorkloadKey, Workload]) -> int:
    """Return the total scale of the pods' controllers. A controller that is not in the input counts with its pods."""
    counts: Counter[WorkloadKey] = Counter()
    for pod in pods:
        if (owner := controller_of(pod.metadata)) is None:
            continue
        if owner.kind in (DAEMON_SET, JOB, "Node", "Pod"):
            return 0
        namespace, revision = key_of(pod)[0], pod.metadata.labels.get("pod-template-hash")
        deployment = (DEPLOYMENT, namespace, owner.name.removesuffix(f"-{revision}"))
        counts[deployment if revision and deployment in workloads else (owner.kind, namespace, owner.name)] += 1
    return sum(workloads[key].replicas if key in workloads else count for key, count in counts.items())
