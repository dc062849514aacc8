"""The turns of allocate with HyperNodes. Source: volcano pkg/scheduler/actions/allocate/allocate.go.

Volcano places a group on trial in every HyperNode of a tier, and keeps the one that scores best. The scores can be
computed or bounded beforehand, so the trials here run from the best down, and usually only one is needed.
"""

from __future__ import annotations

from itertools import groupby, takewhile
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from scheduler.api.hypernodes import HARD
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.config.volcano.types import Switch
from scheduler.framework.status import unschedulable
from scheduler.volcano.actions.allocator import Allocator
from scheduler.volcano.actions.bounds import ScoreBounds
from scheduler.volcano.actions.domains import DomainChoice
from scheduler.volcano.actions.placing import Scope
from scheduler.volcano.actions.shortfall import Shortfall
from scheduler.volcano.actions.worksheet import Worksheet
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session.statement import Statement
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT, Domains

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.order import TaskQueue
    from scheduler.volcano.session.session import Session
    from scheduler.volcano.session.statement import Step
    from scheduler.volcano.topology.network import Network

_ROUNDING: Final = 1e-9


class _Trial(NamedTuple):
    score: float
    sheet: Worksheet
    steps: list[Step]


def outside(network: Network, domain: int) -> tuple[Rejection, ...]:
    """Return the rejection of the nodes that are not in a domain."""
    if domain == ROOT:
        return ()
    status = unschedulable(f"node(s) outside HyperNode {network.tree.names[domain]}").by(NETWORK_TOPOLOGY)
    return (Rejection(status, ~network.tree.mask(domain)),)


class HyperNodeAllocator(Allocator):
    """Places a group in the lowest tier that works, and there in the fullest domain. So it does with each sub-group."""

    def __init__(self, session: Session, network: Network) -> None:
        super().__init__(session)
        self._network, self._tree = network, network.tree
        self._choice = DomainChoice(session, network)
        self._bounds = ScoreBounds(session.tiers, network, self._choice)
        self._follows_nominations = not {"gangpreempt", "gangreclaim"}.isdisjoint(session.conf.actions)
        self._failed: set[int] = set()
        """The domains in which the only sub-group of the current turn failed."""

    def turn(self, job: Job) -> bool:
        """Also record why tasks remain pending after the job's last turn."""
        more = super().turn(job)
        notes = self._session.notes[job.key]
        if not (more or notes.deferred) and job in self._worksheets and not job.count(TaskStatus.PIPELINED):
            self._diagnose(job)
        return more

    def _begin(self, job: Job) -> None:
        super()._begin(job)
        if (sheet := self._worksheets.get(job)) is not None:
            for part in (None, *sheet.tasks):  # Trials must not count as placed pods.
                self._choice.location(sheet, part)

    def _has_limit(self, job: Job) -> bool:
        return self._network.limit(job) is not None

    def _why_unconfined(self, job: Job) -> str:
        for topology in job.topologies():
            name, limit = topology.highest_tier_name, self._network.hard_limit(topology)
            if topology.mode != HARD:
                continue
            if not self._network.confines:
                return f"the conf turns off {Switch.HYPER_NODE_GRADIENT}"
            if limit is None:
                return f'no HyperNode has the tier name "{name}"' if name else "it has no highestTierAllowed"
            if len(self._tree.names) == 1 and limit >= self._network.top:
                return "there are no HyperNodes"
        return ""

    def _place_tasks(self, statement: Statement, tasks: TaskQueue) -> None:
        job = statement.job
        if job.sub_groups is None or not job.tasks:
            super()._place_tasks(statement, tasks)
            return
        running = (task for task in job.tasks.values() if task not in self._session.notes[job.key].attempts)
        with self._network.anchored(next(iter(job.sub_groups)), self._network.location(running)) as anchor:
            self._placer.place(statement, tasks, Scope(on_placed=anchor.add))

    def _place_group(self, statement: Statement, sheet: Worksheet) -> Worksheet | None:
        self._failed.clear()
        for domains in self._candidates(sheet, None, ROOT) if sheet else ():
            if (rest := self._place_in_best(statement, sheet, domains)) is not None:
                return rest
        return None

    def _candidates(self, sheet: Worksheet, part: SubGroup | None, within: int) -> Iterator[Domains]:
        """Yield the domains to try, tier by tier. The one in which gang eviction has made room comes first."""
        if self._session.is_exhausted(sheet.job):
            return
        self._session.spend(sheet.job)
        allowed = self._choice.allowed(sheet, part, within)
        if self._follows_nominations and len(allowed) > 1:
            tasks = sheet.tasks[part] if part else sheet.queued_tasks()
            nominated = self._tree.around(task.pod.nominated_node_name for task in tasks)
            if nominated != NO_DOMAIN and nominated in allowed:
                yield np.array([nominated])
        yield from self._network.by_tier(self._choice.viable(sheet, part, allowed))

    def _place_in_best(self, statement: Statement, sheet: Worksheet, domains: Domains) -> Worksheet | None:
        """Place the job in the domain where its sub-groups score most. Return the remaining work, or None."""
        bounds = self._bounds.best_possible(sheet, domains, self._failed) if len(domains) > 1 else np.zeros(1)
        order = np.argsort(-bounds, kind="stable")
        best: _Trial | None = None
        for domain, to_beat in zip(domains[order].tolist(), [*bounds[order[1:]].tolist(), -np.inf], strict=True):
            with Statement(self._session, sheet.job) as attempt:
                score = self._fill_domain(attempt, rest := sheet.copy(), domain)
                if score is not None and (best is None or score > best.score):
                    if score >= to_beat - _ROUNDING:
                        statement.merge(attempt)
                        return rest
                    best = _Trial(score, rest, attempt.steps())
            stop = self._session.is_exhausted(sheet.job)
            if best is not None and (stop or best.score >= to_beat - _ROUNDING):
                self._session.notes[sheet.job.key].forget(sheet.queued_tasks())
                statement.replay(best.steps)
                return best.sheet
            if stop:
                break
        return None

    def _fill_domain(self, attempt: Statement, sheet: Worksheet, domain: int) -> float | None:
        """Place sub-groups in a domain until the job is ready. Return the sum of their scores, or None on failure."""
        scores = []

        def place(sub_group: SubGroup) -> bool:
            if (score := self._place_within(attempt, sheet, sub_group, domain)) is not None:
                scores.append(score)
            return score is not None

        sheet.locations[None] = self._tree.join(sheet.locations[None], domain)
        return sum(scores) if self._fill(attempt, sheet, place) else None

    def _place_within(self, statement: Statement, sheet: Worksheet, sub_group: SubGroup, within: int) -> float | None:
        """Place a sub-group in the best domain at or below `within`. Return its score, or None."""
        for domains in self._candidates(sheet, sub_group, within):
            scores, bonuses = self._choice.scores(sub_group)
            ranked = domains[np.lexsort((-bonuses[domains], -scores[domains]))].tolist()
            for score, equals in groupby(ranked, scores.item):
                untried = list(equals)[::-1]
                while untried and not self._session.is_exhausted(sheet.job):
                    domain = untried.pop()
                    # The bonus applies only if another domain with the same score works too.
                    rivals = takewhile(lambda _: not self._session.is_exhausted(sheet.job), untried)
                    tied = bool(bonuses[domain]) and any(self._works(sheet, sub_group, other) for other in rivals)
                    if self._place_in(statement, sheet, sub_group, domain):
                        return float(score + tied * bonuses[domain])
        return None

    def _works(self, sheet: Worksheet, sub_group: SubGroup, domain: int) -> bool:
        self._session.spend(sheet.job)
        with Statement(self._session, sheet.job) as trial:
            return self._place_in(trial, sheet.copy(), sub_group, domain)

    def _place_in(self, statement: Statement, sheet: Worksheet, sub_group: SubGroup, domain: int) -> bool:
        """Place a sub-group on a domain's nodes, and return whether that worked."""
        # With one sub-group, every first round starts from the same state, so a failure need not be repeated.
        repeatable = len(sheet.tasks) == 1 and not statement.has_operations
        if repeatable and domain in self._failed:
            return False
        location = self._choice.location(sheet, sub_group)
        with Statement(self._session, sheet.job) as attempt, self._network.anchored(sub_group, location) as anchor:
            rest = self._round(attempt, sheet, Scope(sub_group, outside(self._network, domain), anchor.add))
            if rest is None:
                self._failed.update([domain] if repeatable else ())
                return False
            statement.merge(attempt)
        sheet.tasks[sub_group], sheet.locations[sub_group] = rest, self._tree.join(location, domain)
        return True

    def _diagnose(self, job: Job) -> None:
        """Try the pending tasks in the domain that comes closest, to leave their fit errors and a hold."""
        session, sheet = self._session, Worksheet(self._session, job)
        if not sheet or all(self._network.limit(job, part) is None for part in (None, *sheet.tasks)):
            return
        sheet.locations = dict(self._worksheets[job].locations)
        tasks: Sequence[Task] = sheet.queued_tasks()
        session.notes[job.key].forget(tasks)
        shortfall = Shortfall(session, self._network, self._choice, sheet)
        if (domain := shortfall.closest(None, ROOT)) != NO_DOMAIN:
            with Statement(session, job) as trial:
                for sub_group in sheet.queued():
                    self._failed.clear()
                    if len(sheet.tasks) > 1 and self._place_within(trial, sheet, sub_group, domain) is not None:
                        continue
                    if (inner := shortfall.closest(sub_group, domain)) != NO_DOMAIN:
                        self._failed.clear()
                        self._works(sheet, sub_group, inner)
                    break  # The later sub-groups would count the room of this one's trial again.
        session.held(job, shortfall.hold())
