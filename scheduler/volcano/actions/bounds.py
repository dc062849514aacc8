"""Upper bounds on the score of a group in each domain, which spare the trials that cannot win."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.volcano.actions.screen import needs_of
from scheduler.volcano.model.job import requests_of
from scheduler.volcano.model.resource import EMPTY
from scheduler.volcano.topology.tree import NO_DOMAIN

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.volcano.actions.domains import DomainChoice
    from scheduler.volcano.actions.worksheet import Worksheet
    from scheduler.volcano.session.tiers import Tiers
    from scheduler.volcano.topology.network import Network
    from scheduler.volcano.topology.tree import Domains
    from scheduler.volcano.topology.usage import Amounts


class ScoreBounds:
    """A group's score in a domain is the sum of the scores of its sub-groups, each in a domain at or below it."""

    def __init__(self, tiers: Tiers, network: Network, choice: DomainChoice) -> None:
        self._tiers, self._network, self._tree, self._choice = tiers, network, network.tree, choice

    def best_possible(self, sheet: Worksheet, domains: Domains, failed: Collection[int]) -> Amounts:
        """Return a bound for each domain. `failed` are the domains that no sub-group will get."""
        job, choice, queued = sheet.job, self._choice, sheet.queued()
        assert job.sub_groups is not None
        ready = self._tiers.job_ready(job)  # Then the turn ends with the first sub-group that is placed.
        if not ready and job.sub_groups.policies:
            if any(len(sheet.tasks[each]) > choice.missing(job, each) for each in queued):
                return np.full(len(domains), np.inf)  # It may be placed in several rounds, and each one scores.
            if (bounds := self._for_equal_sub_groups(sheet, domains)) is not None:
                return bounds
        bounds, earlier = np.zeros(len(domains)), EMPTY
        spans = np.stack([domains, self._tree.ends[domains]], axis=1).ravel()
        for sub_group in queued:
            scores = np.add(*choice.scores(sub_group, earlier))
            if self._network.limit(job, sub_group) is None:
                best = scores[domains]
            else:
                viable = choice.viable(sheet, sub_group, choice.allowed(sheet, sub_group))
                reachable = np.zeros(len(scores) + 1)
                reachable[viable] = scores[viable]
                reachable[list(failed)] = 0
                best = np.maximum.reduceat(reachable, spans)[::2]
            bounds = np.maximum(bounds, best) if ready else bounds + best
            earlier = earlier if ready else earlier + requests_of(sheet.tasks[sub_group])
        return bounds

    def _for_equal_sub_groups(self, sheet: Worksheet, domains: Domains) -> Amounts | None:
        """Return tighter bounds for new, equal sub-groups that each go to one of some disjoint domains, or None.

        Each of those domains then has room for a known number of sub-groups, with a known score for each.
        """
        job, choice, network, queued = sheet.job, self._choice, self._network, sheet.queued()
        tasks, size = sheet.queued_tasks(), len(sheet.tasks[queued[0]])
        limit = network.limit(job, queued[0])
        kinds = {
            (network.limit(job, each), choice.location(sheet, each), len(each.tasks), choice.missing(job, each))
            for each in queued
        }
        if limit is None or kinds != {(limit, NO_DOMAIN, size, size)} or len(needs_of(tasks)) > 1:
            return None
        if not self._tree.are_disjoint(inner := choice.allowed(sheet, queued[0])):
            return None
        request, room = requests_of(tasks[:size]), choice.capacity(tasks)[inner] // size
        counts = range(1, int(room.max(initial=0)) + 1)
        scores = np.array([network.usage.fullness(request * count)[inner] * (room >= count) for count in counts])
        bounds = np.zeros(len(domains))
        for position, domain in enumerate(domains.tolist() if counts else ()):
            below = scores[:, (domain <= inner) & (inner < self._tree.ends[domain])]
            bounds[position] = np.sort(below, axis=None)[-len(queued) :].sum()
        return bounds * network.domain_scale
