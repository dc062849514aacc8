"""The domains that a session may use for each group and sub-group.

Source: volcano pkg/scheduler/plugins/network-topology-aware and framework/session.go.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.hypernodes import HARD, SOFT
from scheduler.config.volcano.types import Switch
from scheduler.framework.runtime.scoring import MAX_NODE_SCORE
from scheduler.volcano.model.task import ALLOCATED_STATUSES, TaskStatus
from scheduler.volcano.topology.anchor import Anchor
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT, Domains
from scheduler.volcano.topology.usage import DomainUsage

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.api.hypernodes import NetworkTopology
    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.columns import NodeColumns
    from scheduler.volcano.topology.source import HyperNodeSource


class Network:
    """A session's view of the HyperNodes. `anchor` is set while allocate places a sub-group that has a topology.

    A *limit* is the highest tier that a group or sub-group may span. Its *location* is the domain of its placed pods.
    """

    def __init__(self, source: HyperNodeSource, nodes: NodeColumns, option: PluginOption) -> None:
        self.tree = source.tree()
        self.usage = DomainUsage(self.tree, nodes, option.arguments)
        self.faults = [*source.unreadable, *self.tree.faults]
        self.scale = float(MAX_NODE_SCORE * option.arguments.get_int("weight", 1))
        self.domain_scale = self.scale * option.enabled(Switch.HYPER_NODE_ORDER)
        self.confines = option.enabled(Switch.HYPER_NODE_GRADIENT)
        self.anchor: Anchor | None = None
        self.top: int = self.tree.tiers.item(ROOT)
        self._complete = not source.unreadable
        self._rows = nodes.table.rows

    def limit(self, job: Job, sub_group: SubGroup | None = None) -> int | None:
        """Return the limit of a job or one of its sub-groups, or None if it is placed without regard to tiers."""
        assert job.sub_groups is not None
        topology = sub_group.topology if sub_group else job.sub_groups.topology
        if topology is None or topology.mode not in (HARD, SOFT):
            return None
        if topology.mode == HARD:
            return self.hard_limit(topology)
        inherited = self.limit(job) if sub_group else None
        return self.top if inherited is None else inherited

    def location(self, tasks: Iterable[Task], *, pipelined: bool = False) -> int:
        """Return the lowest domain around the tasks that hold resources, and the `pipelined` ones, or NO_DOMAIN."""
        statuses = (*ALLOCATED_STATUSES, TaskStatus.PIPELINED) if pipelined else ALLOCATED_STATUSES
        return self.tree.around(task.node for task in tasks if task.status in statuses)

    def allowed(self, limit: int | None, location: int, within: int = ROOT) -> Domains:
        """Return the domains at or below `within` that keep a limit, given the location."""
        tree = self.tree
        if limit is None or not self.confines:
            return np.array([within])
        if location != NO_DOMAIN:
            highest = NO_DOMAIN
            for domain in tree.lineage(location):
                if tree.tiers[domain] > limit:
                    break
                highest = domain
            if highest == NO_DOMAIN or tree.join(highest, within) not in (highest, within):
                return np.zeros(0, np.intp)
            within = max(highest, within)
        domains = np.arange(within, tree.ends[within])
        return domains[(tree.tiers[domains] <= limit) & (tree.sizes[domains] > 0)]

    def by_tier(self, domains: Domains) -> Iterator[Domains]:
        """Yield the domains of each tier, upwards."""
        tiers = self.tree.tiers[domains]
        return (domains[tiers == tier] for tier in sorted(set(tiers.tolist())))

    def keeps_limits(self, job: Job) -> bool:
        """Return whether the job's placed and pipelined tasks are within its limit and those of its sub-groups."""
        for sub_group in (None, *job.sub_groups) if job.sub_groups and self.confines else ():
            domain = self.location((sub_group or job).tasks.values(), pipelined=True)
            limit = self.limit(job, sub_group)
            if limit is not None and domain != NO_DOMAIN and self.tree.tiers[domain] > limit:
                return False
        return True

    @contextmanager
    def anchored(self, sub_group: SubGroup, location: int) -> Iterator[Anchor]:
        """Make node scores prefer the neighborhood of a sub-group's tasks."""
        self.anchor = Anchor(self.tree, self._rows, sub_group.tasks.values(), location)
        try:
            yield self.anchor
        finally:
            self.anchor = None

    def hard_limit(self, topology: NetworkTopology) -> int | None:
        """Return the limit of a hard topology, or None if it has none or names an unknown tier."""
        limit, name = topology.highest_tier_allowed, topology.highest_tier_name
        if limit is None:
            limit = self.tree.tier_names.get(name)
        if self._complete:
            return limit
        # An unreadable HyperNode may have the tier's name, or be above all others and so raise the root.
        return min(limit, self.top - 1) if limit is not None else -1 if name else None
