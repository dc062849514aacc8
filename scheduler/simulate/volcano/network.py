"""Describes the HyperNodes of a simulation, for its findings and for plans. The conf must list their plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.hypernodes import HARD
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.config.volcano.types import Switch
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.volcano.model.task import ALLOCATED_STATUSES
from scheduler.volcano.topology.source import HyperNodeSource
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.cache.nodes import NodeTable
    from scheduler.volcano.engine import Engine
    from scheduler.volcano.model.job import Job


def network_findings(engine: Engine, originals: Mapping[str, str]) -> Iterator[Finding]:
    """Yield the faults of the tree, and the added nodes that miss the HyperNode of their node in `originals`."""
    source = _source(engine)
    tree = source.tree()
    for fault in (*source.unreadable, *tree.faults):
        yield Finding(FindingKind.NOTE, "HyperNodes", f"the tree is broken: {fault}")
    outside: dict[str, list[str]] = {}
    for name, original in originals.items():
        if tree.around([name]) == ROOT and (domain := tree.around([original])) not in (ROOT, NO_DOMAIN):
            outside.setdefault(tree.names[domain], []).append(name)
    for hyper_node, names in outside.items():
        message = f"in no HyperNode, because the selectors of HyperNode {hyper_node} match only the original"
        yield Finding(FindingKind.NOT_SIMULATED, f"Node {abbreviated(names)}", message)


def job_domains(engine: Engine, table: NodeTable, job: Job) -> dict[str, str] | None:
    """Return, for each node that a job with a hard topology may use, the highest HyperNode that it may span there.

    Return None if the job is not confined, or if HyperNodes of one tier share a node.
    """
    tree, option = _source(engine).tree(), engine.conf.plugin(NETWORK_TOPOLOGY)
    topology = job.sub_groups.topology if job.sub_groups else None
    if topology is None or topology.mode != HARD or not (option and option.enabled(Switch.HYPER_NODE_GRADIENT)):
        return None
    limit = topology.highest_tier_allowed
    if limit is None and (limit := tree.tier_names.get(topology.highest_tier_name)) is None:
        return None
    highest = np.full(len(tree.cells), NO_DOMAIN)
    for tier, by_cell in tree.by_tier.items():
        if tier <= limit:
            domains = by_cell[tree.cells]
            if tree.sizes[tree.tiers == tier].sum() != np.count_nonzero(domains != NO_DOMAIN):
                return None
            highest = np.where(domains == NO_DOMAIN, highest, domains)
    found = {name: tree.names[highest[row]] for name, row in table.rows.items() if highest[row] != NO_DOMAIN}
    used = {found[task.node] for task in job.tasks.values() if task.status in ALLOCATED_STATUSES and task.node in found}
    return {name: domain for name, domain in found.items() if not used or domain in used}


def _source(engine: Engine) -> HyperNodeSource:
    source = engine.profile.plugins[NETWORK_TOPOLOGY]
    assert isinstance(source, HyperNodeSource)
    return source
