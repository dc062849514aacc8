"""Advances all rollouts of a world between scheduling rounds, and reports how each ended."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.simulate.admission.resource_claims import retry_claims
from scheduler.simulate.devices.claims import creation_failure
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.rollout.daemon_set import DaemonSetRollout
from scheduler.simulate.rollout.deployment import DeploymentRollout
from scheduler.simulate.rollout.mirror import Mirror
from scheduler.simulate.rollout.stateful_set import StatefulSetRollout
from scheduler.simulate.workloads import DAEMON_SET, DEPLOYMENT, STATEFUL_SET
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Mapping

    from scheduler.api.objects import Pod
    from scheduler.simulate.decisions import Decisions
    from scheduler.simulate.rollout.base import Rollout
    from scheduler.simulate.rollout.mirror import JournaledCluster
    from scheduler.simulate.workloads import Workload, WorkloadKey
    from scheduler.simulate.world import Key, World

_KINDS: Final[Mapping[str, Callable[[World, Workload], Rollout]]] = {
    DEPLOYMENT: DeploymentRollout,
    STATEFUL_SET: StatefulSetRollout,
    DAEMON_SET: DaemonSetRollout,
}


class RolloutRunner:
    """Runs rollouts on the world of `mirror`, or else on a copy of `world`, which stays unchanged."""

    def __init__(
        self,
        world: World,
        cluster: JournaledCluster,
        decisions: Decisions,
        profiles: Container[str],
        adopted: Callable[[Any], Any],
        *,
        mirror: Mirror | None = None,
    ) -> None:
        self._mirror = mirror or Mirror(world.copy(), cluster, adopted)
        self.world = self._mirror.world
        self.blocked: Callable[[Key], str] = lambda _key: ""
        """Returns why a pod that has a node cannot start, if that is known."""
        self._known_findings = set(world.findings)
        self._decisions = decisions
        self._rollouts: dict[WorkloadKey, Rollout] = {}
        for workload in world.rollouts.values():
            name = adopted(workload.template).spec.scheduler_name
            if name in profiles:
                self._rollouts[workload.key] = _KINDS[workload.kind](self.world, workload)
            else:
                message = f"its rollout needs the scheduler {name}, for which there is no profile"
                self.world.findings.append(Finding(FindingKind.NOT_SIMULATED, workload.title, message, hides_pods=True))
        self._active = list(self._rollouts.values())

    def step(self) -> bool:
        """Advance the rollouts by one step. Return False if none can advance.

        Idle rollouts are checked again only when the others stop, which may have freed room or preempted pods.
        """
        self._mirror.pull()
        self._active = [*filter(self._advance, self._active)] or [*filter(self._advance, self._rollouts.values())]
        return retry_claims(self.world) or bool(self._active)

    def findings(self) -> list[Finding]:
        """Return the outcome of each rollout, and the findings that admission added during the rollouts."""
        found = (finding for finding in self.world.findings if finding not in self._known_findings)
        return [*found, *map(self._outcome, self._rollouts.values())]

    def replace(self, key: WorkloadKey, pod: Pod) -> bool:
        """Have the workload's rollout replace an evicted pod. Return False if it has no rollout."""
        if key in self._rollouts:
            self._rollouts[key].replace(pod)
        return key in self._rollouts

    def abandon(self, key: WorkloadKey) -> None:
        """Stop the workload's rollout, if it has one."""
        rollout = self._rollouts.pop(key, None)
        self._active = [each for each in self._active if each is not rollout]

    def _advance(self, rollout: Rollout) -> bool:
        changed = rollout.step()
        while rollout.deleted:
            self._decisions.forget(rollout.deleted.pop())
        return changed

    def _outcome(self, rollout: Rollout) -> Finding:
        title, new = rollout.workload.title, rollout.new
        if rollout.is_complete:
            return Finding(FindingKind.NOTE, title, f"the rollout completes ({rollout.limits})")
        kind, cause = self._cause(rollout)
        wanted = f"{rollout.wanted} pod{'' if rollout.wanted == 1 else 's'}"
        state = f"{new.available} of {wanted} done, {len(rollout.old)} old left"
        message = f"the rollout stops with {state} ({rollout.limits}): {cause}"
        return Finding(kind, title, message, max(rollout.wanted - new.available, 1))

    def _cause(self, rollout: Rollout) -> tuple[FindingKind, str]:
        blocking = [*rollout.new.unavailable.values(), *rollout.old.unavailable.values()]
        if rollout.rejection or not blocking:
            return FindingKind.STUCK_ROLLOUT, f"a new pod is rejected: {rollout.rejection}"
        pod = min(blocking, key=lambda each: not each.spec.node_name and key_of(each) not in self._decisions.last)
        name, decision = pod.metadata.name, self._decisions.last.get(key_of(pod))
        if pod.spec.scheduling_gates:
            return FindingKind.NOT_SIMULATED, f"{name} has a scheduling gate"
        if (failure := creation_failure(pod)) is not None:
            return FindingKind.STUCK_ROLLOUT, f"{name} gets no claim from {failure.reason}: {failure.message}"
        if reason := self.blocked(key_of(pod)):
            return FindingKind.STUCK_ROLLOUT, f"{name} cannot start: {reason}"
        if pod.spec.node_name:
            return FindingKind.STUCK_ROLLOUT, f"{name} is not ready"
        return FindingKind.STUCK_ROLLOUT, f"{name} is pending" + (f": {decision.message}" if decision else "")
