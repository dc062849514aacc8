"""Observations in buckets, compiled and by the twin."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.kernels import histogram
from scheduler.kernels.compiled import compiled
from scheduler.kernels.histogram import PlainHistogramSeries

BOTH = pytest.mark.parametrize(
    "kind", [pytest.param(compiled and compiled.HistogramSeries, marks=pytest.mark.compiled), PlainHistogramSeries]
)
BOUNDS = (0.5, 1.0, 4.0)


@pytest.mark.compiled
def test_the_compiled_one_is_taken_where_there_is_one():
    assert histogram.HistogramSeries is compiled.HistogramSeries


@BOTH
@pytest.mark.parametrize(
    ("value", "counts"),
    [(0.0, [1, 0, 0, 0]), (0.5, [1, 0, 0, 0]), (0.6, [0, 1, 0, 0]), (4, [0, 0, 1, 0]), (4.1, [0, 0, 0, 1])],
)
def test_a_bucket_holds_what_its_bound_is_not_below(kind, value, counts):
    series = kind(BOUNDS)
    series.observe(value)
    assert (series.counts, series.sum, series.count, series.bounds) == (counts, value, 1, BOUNDS)


@BOTH
def test_one_value_may_be_observed_several_times(kind):
    series = kind(BOUNDS)
    series.observe(2.0, 3)
    assert (series.counts, series.sum, series.count) == ([0, 0, 3, 0], 6.0, 3)


@BOTH
def test_without_bounds_there_is_one_bucket(kind):
    series = kind(())
    series.observe(7.0)
    assert series.counts == [1]


@BOTH
def test_what_is_given_out_is_a_copy(kind):
    series = kind(BOUNDS)
    series.counts[0] = 5
    assert series.count == 0


@BOTH
@pytest.mark.parametrize("arguments", [(), ("a",), (1.0, "a"), (1.0, 2, 3)])
def test_anything_but_numbers_is_an_error(kind, arguments):
    with pytest.raises(TypeError):
        kind(BOUNDS).observe(*arguments)


@given(
    st.lists(st.floats(0, 100, allow_nan=False), max_size=8, unique=True).map(sorted).map(tuple),
    st.lists(st.tuples(st.floats(0, 200, allow_nan=False), st.integers(0, 1000))),
)
@pytest.mark.compiled
def test_both_come_to_the_same(bounds, observed):
    mine, twin = compiled.HistogramSeries(bounds), PlainHistogramSeries(bounds)
    for value, times in observed:
        mine.observe(value, times)
        twin.observe(value, times)
    assert (mine.counts, mine.sum, mine.count) == (twin.counts, twin.sum, twin.count)
