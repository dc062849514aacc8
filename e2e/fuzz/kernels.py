"""Fuzz target for the C kernels: extreme numbers, invalid rows and unusual array layouts, checked against Python."""

from __future__ import annotations

import random
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from e2e.fuzz.formulas import lacks, score
from scheduler.api.int64 import wrap64
from scheduler.kernels.compiled import compiled
from scheduler.kernels.histogram import PlainHistogramSeries

if TYPE_CHECKING:
    from collections.abc import Callable

_EDGES: Final = (-(2**63), -1, 255, 256, 2**31, 2**53 // 100, 2**53 - 1, 2**53, 2**62, 2**63 - 1)


class _Arguments(random.Random):
    """Generates the arguments of one call. The fuzzer's input is the seed."""

    def __init__(self, data: bytes) -> None:
        super().__init__(data)
        self.size = self.choice((1, 2, 3, 9, 17))
        self._odd = self.choice((0, 0.02, 0.3))

    def number(self, below: int = 200) -> int:
        return self.choice(_EDGES) if self.random() < self._odd else self.randrange(below)

    def array(self, *shape: int, below: int = 200) -> Any:
        array = np.array([self.number(below) for _ in range(int(np.prod(shape)))], np.int64).reshape(shape)
        if self.random() >= self._odd:
            return array
        unaligned = np.frombuffer(bytearray(b"\0" + array.tobytes()), np.int64, offset=1).reshape(shape)
        swapped = array.astype(array.dtype.newbyteorder())
        return self.choice((unaligned, swapped, array[::-1], array[1:].copy(), array.astype(np.uint8)))

    def rows(self) -> Any:
        return self.array(self.randrange(self.size + 1), below=self.size)


def kernels(data: bytes) -> None:
    """Call one kernel. It must reject its arguments with an exception, or return what Python computes."""
    assert compiled is not None, "the C kernels are not built"
    given = _Arguments(data)
    check = given.choice((_formula, _formula, _known, _add_up, _leaders, _distinct, _narrowed, _histogram))
    with suppress(_RejectedError):
        check(compiled, given)


class _RejectedError(Exception):
    """A kernel rejected its arguments. The same exceptions from the reference code are findings."""


def _call(kernel: Callable[..., Any], *arguments: Any) -> Any:
    try:
        result = kernel(*arguments)
    except (TypeError, IndexError, ValueError, OverflowError) as exc:
        raise _RejectedError from exc
    if result is False:
        raise _RejectedError
    return result


def _formula(module: Any, given: _Arguments) -> None:
    kind, count = given.choice(("room", "least", "most", "balance")), given.choice((0, 1, 2, 2, 6, 8, 9))
    indices, amounts, weights = ([given.number(below) for _ in range(count)] for below in (3, 50, 100))
    nonzero = given.random() < 0.5
    formula = _call(module.Formula, kind, indices, amounts, weights, nonzero)
    columns = tuple(given.array(*height, given.size) for height in ((3,), (3,), (2,), (), ()))
    chosen = given.choice((given.rows(), given.number(given.size + 2)))
    found = _call(formula.of, columns, chosen)
    rows = range(chosen) if isinstance(chosen, int) else chosen.tolist()
    expected = [
        lacks(columns, row, indices, amounts)
        if kind == "room"
        else score(columns, row, kind, indices, amounts, weights, nonzero)
        for row in rows
    ]
    assert None in expected if found is None else found.tolist() == expected
    assert [formula.at(columns, row) for row in rows] == expected
    _call(formula.at, columns, given.number(given.size + 2))


def _known(module: Any, given: _Arguments) -> None:
    vector, rows = given.array(given.size, below=2), given.rows()
    part = given.array(len(rows), below=2).astype(vector.dtype)
    found = _call(module.known, vector, rows, part)
    assert (part if found is None else found).tolist() == vector[rows].tolist()


def _add_up(module: Any, given: _Arguments) -> None:
    total, rows = given.array(given.size), given.choice((None, np.unique(given.rows())))
    vectors = [given.array(given.size) for _ in range(given.randint(1, 3))]
    weights, expected = [given.number() for _ in vectors], total.tolist()
    _call(module.add_up, total, rows, vectors, weights)
    for row in range(len(total)) if rows is None else rows.tolist():
        expected[row] = wrap64(sum(vector.item(row) * weight for vector, weight in zip(vectors, weights, strict=True)))
    assert total.tolist() == expected


def _leaders(module: Any, given: _Arguments) -> None:
    totals, rows = given.array(given.size, below=4), given.rows()
    top, found = _call(module.leaders, totals, rows)
    assert top == max(totals[rows].tolist(), default=-(2**63))
    assert found.tolist() == [row for row in rows.tolist() if totals[row] == top]


def _distinct(module: Any, given: _Arguments) -> None:
    rows, values = (given.array(3 * given.size, below=40).tolist() for _ in range(2))
    first, mask = given.number(given.size), given.number()
    found = _call(module.distinct, rows, values, first, mask)
    expected = {row for row, value in zip(rows[first:], values[first:], strict=True) if value & mask}
    assert sorted(found.tolist()) == sorted(expected)


def _narrowed(module: Any, given: _Arguments) -> None:
    vector = given.array(given.size, below=given.choice((1, 256, 300)))
    found = _call(module.narrowed, vector)
    assert ((vector < 0) | (vector > 255)).any() if found is None else (vector == found).all()


def _histogram(module: Any, given: _Arguments) -> None:
    bounds = tuple(sorted(float(given.number()) for _ in range(given.size - 1)))
    series, reference = module.HistogramSeries(bounds), PlainHistogramSeries(bounds)
    for _ in range(given.size):
        observation = given.choice((float(given.number()), float("nan"), float("inf"))), given.number()
        series.observe(*observation)
        reference.observe(*observation)
    assert (series.counts, series.count) == (list(map(wrap64, reference.counts)), wrap64(reference.count))
