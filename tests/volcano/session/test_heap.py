"""The heap yields items in order."""

import operator

from hypothesis import given
from hypothesis import strategies as st

from scheduler.volcano.session.heap import Heap


@given(st.lists(st.integers()))
def test_draining_sorts(items: list[int]) -> None:
    assert list(Heap(operator.lt, items).drain()) == sorted(items)


def test_an_item_can_be_pushed_while_draining() -> None:
    heap = Heap(operator.lt, [3, 1])
    items = heap.drain()
    heap.push(next(items) + 1)
    assert list(items) == [2, 3]
