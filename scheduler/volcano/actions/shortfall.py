"""Says which HyperNode comes closest to taking a group, and what it lacks."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.framework.explain.wording import count, listed, quantity, resource_word
from scheduler.volcano.model.job import requests_of
from scheduler.volcano.model.resource import EMPTY, Resource, api_amounts
from scheduler.volcano.model.result import TOPOLOGY, Hold
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.actions.domains import DomainChoice
    from scheduler.volcano.actions.worksheet import Worksheet
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session
    from scheduler.volcano.topology.network import Network


class _Miss(NamedTuple):
    """The closest domain for a job or sub-group, and what it lacked before the trial."""

    part: SubGroup | None
    tasks: Sequence[Task]
    domain: int
    within: int
    lacks: Resource = EMPTY
    """Of the tasks' requests."""
    lacks_required: Resource = EMPTY
    """Of `DomainChoice.required_room`."""


class Shortfall:
    """Chooses the domains for a diagnostic trial: first the job's, then one for each sub-group that finds none."""

    def __init__(self, session: Session, network: Network, choice: DomainChoice, sheet: Worksheet) -> None:
        self._network, self._tree, self._choice, self._sheet = network, network.tree, choice, sheet
        self._notes = session.notes[sheet.job.key]
        self._misses: list[_Miss] = []

    def closest(self, part: SubGroup | None, within: int) -> int:
        """Return the closest domain for the job or a sub-group, or NO_DOMAIN if its limit allows none."""
        sheet, usage = self._sheet, self._network.usage
        tasks = sheet.tasks[part] if part else sheet.queued_tasks()
        if not len(allowed := self._choice.allowed(sheet, part, within)):
            self._misses.append(_Miss(part, tasks, NO_DOMAIN, within))
            return NO_DOMAIN
        domain, required = self._choice.closest(tasks, allowed), self._choice.required_room(sheet, part)
        lacks = usage.shortage(requests_of(tasks), domain), usage.shortage(required, domain)
        self._misses.append(_Miss(part, tasks, domain, within, *lacks))
        return domain

    def hold(self) -> Hold | None:
        """Return the hold after the trial, or None if the topology is not what keeps the tasks pending."""
        job, whole, first = self._sheet.job, self._misses[0], self._misses[:2][-1]
        assert job.sub_groups is not None
        own_limit = job.sub_groups.policies and self._network.limit(job, first.part) is not None
        miss = first if own_limit else first._replace(part=None) if not job.sub_groups.policies else whole
        limit = self._network.limit(job, miss.part)
        if limit is None:
            return None
        if miss.domain == NO_DOMAIN:
            return self._hold(self._without_domain(miss, limit), NO_DOMAIN)
        if any(task in self._notes.fit_errors for task in miss.tasks):
            return None if miss.domain == ROOT else self._hold(self._too_small(miss, limit), miss.domain)
        for each, what in ((whole, "spec.minResources"), (first, "all pending members, even those above the minimum")):
            if not each.lacks_required.is_empty() and all(
                hold.stage != "allocate" for hold in self._notes.holds.values()
            ):
                message = f"a network topology needs room for {what}, and {self._name(each.domain)} lacks"
                return self._hold(f"{message} {_amounts(each.lacks_required)}", each.domain)
        return None

    def _too_small(self, miss: _Miss, limit: int) -> str:
        placed = sum(task in self._notes.attempts for task in miss.tasks)
        within = f" in {self._name(miss.within)}" if miss.part and miss.within != ROOT else ""
        located = self._choice.location(self._sheet, miss.part) != NO_DOMAIN
        which = "beside its placed members, the closest" if located else "the closest"
        text = (
            f"no HyperNode up to tier {limit}{within} has room for {_subject(miss.part)}; {which} is "
            f"{self._name(miss.domain)}, which takes {placed} of {count(len(miss.tasks), 'pending member')}"
        )
        return text if miss.lacks.is_empty() else f"{text} and lacks {_amounts(miss.lacks)}"

    def _without_domain(self, miss: _Miss, limit: int) -> str:
        subject, location = _subject(miss.part), self._choice.location(self._sheet, miss.part)
        if limit < 0:
            return f"no readable HyperNode has the tier name of {subject}"
        if location == NO_DOMAIN:
            within = "" if miss.within == ROOT else f" in {self._name(miss.within)}"
            return f"{subject} may span up to tier {limit}, and no such HyperNode{within} has nodes"
        if self._tree.tiers[location] > limit:
            return f"{subject} may span up to tier {limit}, but its placed members already span {self._name(location)}"
        return f"the placed members of {subject} are outside {self._name(miss.within)}"

    def _name(self, domain: int) -> str:
        return (
            "the whole cluster" if domain == ROOT else f"{self._tree.names[domain]} (tier {self._tree.tiers[domain]})"
        )

    def _hold(self, message: str, domain: int) -> Hold:
        if faults := self._network.faults:
            more = f" (and {len(faults) - 1} more)" if faults[1:] else ""
            message += f". The HyperNode tree is broken: {faults[0]}{more}"
        name, nodes = (self._tree.names[domain], self._tree.node_names(domain)) if domain > ROOT else ("", frozenset())
        return Hold(message, limit=TOPOLOGY, plugin=NETWORK_TOPOLOGY, stage=TOPOLOGY, domain=name, nodes=nodes)


def _subject(part: SubGroup | None) -> str:
    if part is None:
        return "the group"
    return "the pods outside the sub-groups" if part.policy is None else f"sub-group {part.name}"


def _amounts(resource: Resource) -> str:
    return listed([f"{quantity(name, amount)} {resource_word(name)}" for name, amount in api_amounts(resource).items()])
