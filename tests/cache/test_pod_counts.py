"""Counts are right whether or not a vector is kept, and sparse ones keep none."""

import tracemalloc
from collections import Counter

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.cache.labels import LabelColumn
from scheduler.cache.pod_counts import DomainTally, PodCounter

ROWS = 80


def column_of(rows, domains):
    """Row 0 has no label."""
    column = LabelColumn("key", rows)
    for row in range(1, rows):
        column.set(row, f"domain-{row % domains}")
    return column


@pytest.mark.parametrize("domains", [3, ROWS])
@pytest.mark.parametrize("masked", [False, True])
@given(st.lists(st.lists(st.tuples(st.integers(0, ROWS - 1), st.booleans()), max_size=50), max_size=8))
def test_counts_and_sums_follow_any_history(domains, masked, batches):
    counter, column, pods = PodCounter(), column_of(ROWS, domains), []
    tally, mask = DomainTally(counter, column), np.arange(ROWS) % 4 != 1 if masked else None
    for batch in batches:
        for row, adding in batch:
            if adding or not pods:
                pods.append(row)
                counter.add(row, 1)
            else:
                counter.add(pods.pop(row % len(pods)), -1)
        assert (counter.by_row, counter.total) == (Counter(pods), len(pods))
        assert counter.per_node(ROWS).tolist() == [pods.count(row) for row in range(ROWS)]
        counted = [column.ids[row] for row in pods if row and (mask is None or mask[row])]
        assert tally.sums(ROWS, mask, 1).tolist() == [counted.count(each) for each in range(len(column.values))]


def test_a_kept_vector_follows_a_growing_table():
    counter = PodCounter()
    counter.add(1, 2)
    assert counter.per_node(2).tolist() == [0, 2]
    counter.add(3, 1)
    assert counter.per_node(2).tolist() == [0, 2]
    assert counter.per_node(5).tolist() == [0, 2, 0, 1, 0]


def retained_bytes(pods, changes=0):
    column = column_of(5000, 5000)
    tracemalloc.start()
    try:
        counter = PodCounter()
        tally = DomainTally(counter, column)
        for row in range(pods):
            counter.add(4999 - row, 1)
        for change in range(changes):
            counter.add(1000, -1 if change % 2 else 1)
        assert counter.per_node(5000).sum() == tally.sums(5000).sum() == pods
        return tracemalloc.get_traced_memory()[0]
    finally:
        tracemalloc.stop()


def test_a_few_pods_keep_no_vector_and_no_long_history():
    assert retained_bytes(5, changes=10_000) < 5000


def test_many_pods_keep_their_vectors():
    assert retained_bytes(1000) > 2 * 8 * 5000
