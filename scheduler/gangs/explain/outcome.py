"""Reads what a dry run did with a gang that waits in the queue."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

from scheduler.explain.groups import ADMITTED, FITS, GATED, NOT_TRIED, PIPELINED, PLACED, SCHEDULED, UNSCHEDULABLE
from scheduler.explain.views import GroupDomain
from scheduler.framework.explain.wording import count
from scheduler.gangs.explain.dry_run import Trial
from scheduler.gangs.explain.members import member_views
from scheduler.gangs.explain.misfit import Misfit

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.explain.views import Blocker, Members

_MAX_DOMAINS: Final = 5


@dataclass(frozen=True, kw_only=True)
class QueuedGang:
    """A gang and its PodGroup, which is None if it does not exist.

    `minimum` is as written, and `needed` what is left of it after the members that have succeeded. `holding` members
    have a node but wait at Permit. `pending` members are in the order of their attempts.
    """

    key: str
    group: Any | None
    minimum: int
    needed: int
    placed: Sequence[PodInfo]
    pending: Sequence[PodInfo]
    holding: Sequence[PodInfo] = ()
    topology_key: str = ""


def in_order(members: Iterable[PodInfo]) -> list[PodInfo]:
    """Sort the members of a gang that waits at Permit by priority and name."""
    return sorted(members, key=lambda pod: (-pod.priority, pod.name))


class GangOutcome:
    """A gang's `trials`, the best first, and the rules that block it. `ahead` other pods were placed before it."""

    def __init__(self, gang: QueuedGang, trials: Sequence[Trial], blockers: Sequence[Blocker], ahead: int = 0) -> None:
        self.gang = gang
        self.trials = trials
        self.best = trials[0] if trials else Trial()
        self.blockers = tuple(blockers)
        self.ahead = ahead
        self.binds = self.best.complete and not blockers
        """Whether the members that found a node would be bound."""
        self._with_node = len(gang.placed) + len(gang.holding)
        self.fit = self._with_node + len(self.best.nodes)

    def places(self, pod: PodInfo) -> bool:
        """Return whether a pending or holding member would be bound."""
        return self.binds and (pod.uid in self.best.nodes or any(one.uid == pod.uid for one in self.gang.holding))

    def verdict(self) -> str:
        """Return Scheduled, Admitted, Pipelined or Unschedulable."""
        gang = self.gang
        if gang.group is not None and len(gang.placed) >= gang.needed and (gang.placed or gang.needed < gang.minimum):
            return SCHEDULED
        return UNSCHEDULABLE if not self.binds else PIPELINED if self.best.victims else ADMITTED

    def sentence(self) -> str:
        """Summarize the verdict."""
        gang, best, verdict = self.gang, self.best, self.verdict()
        domain = "" if best.domain is None else f" in {gang.topology_key}={best.domain}"
        if verdict == SCHEDULED:
            more = f", {len(gang.pending)} more pending" if gang.pending else ""
            placed = count(len(gang.placed), "member")
            return f"{gang.key} is scheduled{domain}: {placed} placed, {gang.needed} needed{more}"
        if verdict == ADMITTED:
            return f"{gang.key} can start now{domain}"
        if verdict == PIPELINED:
            return f"{gang.key} can start{domain} by preempting {count(len(best.victims), 'pod')}"
        needs = f"{gang.key} cannot start: it needs {count(gang.needed, 'member')}"
        if gang.group is None or not best.failures or self.fit >= gang.needed:
            return f"{gang.key} cannot start"
        if best.domain is None:
            return f"{needs}, and {self.fit} found room"
        which = f"{best.domain}, where it has members," if gang.placed else f"the best, {best.domain},"
        return f"{needs} with the same {gang.topology_key}, and {which} has room for {self.fit}"

    def state_of(self, pod: PodInfo) -> tuple[str, str]:
        """Return a pending member's state, as in `Members`, and the reason for it."""
        if pod.gates:
            return GATED, f"waiting for scheduling gates: {', '.join(pod.gates)}"
        if pod.uid in self.best.failures:
            return UNSCHEDULABLE, self.best.failures[pod.uid]
        if pod.uid not in self.best.nodes:
            return NOT_TRIED, ""
        return (PIPELINED, "fits after preemption") if self.best.victims else (FITS, "")

    def prospect(self, pod: PodInfo) -> tuple[str, str, str]:
        """Return a pending or holding member's result, its node and a phrase that describes them."""
        held = next((one.node_name for one in self.gang.holding if one.uid == pod.uid), "")
        node = held or self.best.nodes.get(pod.uid, "")
        if self.places(pod) and not self.best.victims:
            return SCHEDULED, node, f"would go to {node}"
        if self.places(pod):
            return UNSCHEDULABLE, "", f"would go to {node} after preemption"
        state, reason = self.state_of(pod)
        if node and state != GATED:
            return UNSCHEDULABLE, "", f"{'holds' if held else 'fits on'} {node}, but waits for the rest of its group"
        reason = reason or "; ".join(one.sentence for one in self.blockers) or "not tried"
        return GATED if state == GATED else UNSCHEDULABLE, "", f"is pending: {reason}"

    def members(self) -> tuple[Members, ...]:
        """Group the members by state and reason."""
        gang = self.gang
        return member_views(
            [
                *((pod.key, PLACED, "") for pod in gang.placed),
                *((pod.key, FITS, "holds its node at Permit") for pod in gang.holding),
                *((pod.key, *self.state_of(pod)) for pod in gang.pending),
            ]
        )

    def domains(self) -> tuple[GroupDomain, ...]:
        """Return the best topology domains, unless the gang is bound in one."""
        return tuple(
            GroupDomain(
                name=one.domain,
                nodes=one.size,
                fit=self._with_node + len(one.nodes),
                reason=next(iter(one.failures.values()), ""),
            )
            for one in self.trials[:_MAX_DOMAINS]
            if one.domain is not None and not self.best.complete
        )

    def misfit(self, member: PodInfo | None = None) -> Misfit | None:
        """Return `member` if it found no room, else the first member that did not. None if nothing is pending."""
        gang, best = self.gang, self.best
        if not gang.pending:
            return None
        uid = member.uid if member is not None else ""
        pod = min(gang.pending, key=lambda one: (one.uid not in best.failures, one.uid != uid))
        peers = [(one, best.nodes[one.uid]) for one in gang.pending if one.uid in best.nodes and one is not pod]
        unbound = in_order([*gang.holding, *gang.pending]) if gang.holding else gang.pending
        return Misfit(pod, unbound, peers, pod.usage.requests, len(gang.pending), gang.topology_key, best.domain)
