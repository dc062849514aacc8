"""Interned values, and the reuse of their ids."""

from __future__ import annotations

import random

import numpy as np

from scheduler.cache.nodes import DistinctColumn
from scheduler.framework.vector.by_value import ByValue


def test_ids_are_reused_without_affecting_rows_or_cached_rules():
    rng = random.Random(1)
    column, expected = DistinctColumn(20, 0), [0] * 20
    rules = {period: ByValue(lambda value: value, np.int64) for period in (1, 7, 500)}
    for step in range(3000):
        row, value = rng.randrange(20), rng.randrange(400)
        others = np.delete(column.ids, row)
        column.set(row, value)
        expected[row] = value
        assert (np.delete(column.ids, row) == others).all()
        assert len(set(column.ids.tolist())) == len(set(expected))
        for period, rule in rules.items():
            if step % period == 0:
                assert rule.gather(column, slice(20)).tolist() == expected
    assert len(column.index) <= len(column.values) < 110
