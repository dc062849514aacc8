"""Scores nodes for a Guaranteed pod (scheduler-plugins pkg/noderesourcetopology/score.go and its strategies)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.contrib.node_resource_topology.least_numa import least_numa_scores
from scheduler.sdk import MAX_NODE_SCORE

if TYPE_CHECKING:
    from scheduler.contrib.node_resource_topology.args import ScoringStrategy
    from scheduler.contrib.node_resource_topology.columns import Columns, Ints, Rows
    from scheduler.contrib.node_resource_topology.demand import Demand, Requests


def scores(columns: Columns, rows: Rows, demand: Demand, strategy: ScoringStrategy) -> Ints:
    """Return 0..100 for each row. Only LeastNUMANodes scores nodes whose policy is not single-numa-node."""
    result = np.zeros(len(rows), np.int64)
    by_count = strategy.type == "LeastNUMANodes"
    scored, pod_scope = (columns.usable if by_count else columns.single)[rows], columns.pod_scope[rows]
    for scope, chosen in (("pod", scored & pod_scope), ("container", scored & ~pod_scope)):
        some, parts = rows[chosen], [part.requests for part in demand.parts(scope)]
        if not (len(some) and parts):
            continue
        if by_count:
            result[chosen] = least_numa_scores(columns, some, parts)
        else:
            result[chosen] = sum(_lowest_cell(columns, some, part, strategy) for part in parts) // len(parts)
    return result


def _lowest_cell(columns: Columns, rows: Rows, requests: Requests, strategy: ScoringStrategy) -> Ints:
    """Return the lowest score of each node's cells, ignoring zeros."""
    if not requests:
        return np.zeros(len(rows), np.int64)
    free = [np.maximum(columns.available(resource, rows), 0) for resource, _ in requests]
    if strategy.type == "BalancedAllocation":
        by_cell = _balanced(requests, free)
    else:
        by_cell = _allocated(requests, free, strategy)
    counted = (by_cell > 0) & (np.arange(columns.width)[:, None] < columns.cell_count[rows])
    return np.where(counted.any(axis=0), np.where(counted, by_cell, MAX_NODE_SCORE).min(axis=0), 0)


def _whole_units(resource: str, amount: int, free: Ints) -> tuple[int, Ints]:
    """The formulas round CPU up to whole cores."""
    return ((amount + 999) // 1000, (free + 999) // 1000) if resource == "cpu" else (amount, free)


def _allocated(requests: Requests, free: list[Ints], strategy: ScoringStrategy) -> Ints:
    weights = {each.name: max(each.weight, 1) for each in strategy.resources}
    total = np.zeros_like(free[0])
    for (resource, amount), cells in zip(requests, free, strict=True):
        asked, units = _whole_units(resource, amount, cells)
        share = asked if strategy.type == "MostAllocated" else units - asked
        score = share * MAX_NODE_SCORE // np.maximum(units, 1)
        total += np.where(cells >= amount, score, 0) * weights.get(resource, 1)
    return total // sum(weights.get(resource, 1) for resource, _ in requests)


def _balanced(requests: Requests, free: list[Ints]) -> Ints:
    pairs = [_whole_units(*request, cells) for request, cells in zip(requests, free, strict=True)]
    fractions = [np.where(units > 0, asked / np.maximum(units, 1), 1.0) for asked, units in pairs]
    count = len(fractions)
    mean = sum(fractions) / count
    deviations = [fraction - mean for fraction in fractions]
    # The sample variance with gonum's correction term, since the score is truncated.
    variance = (sum(each * each for each in deviations) - sum(deviations) ** 2 / count) / max(count - 1, 1)
    return np.where(np.max(fractions, axis=0) > 1, 0, (1 - variance) * MAX_NODE_SCORE).astype(np.int64)
