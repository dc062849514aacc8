"""The timings of the full path. test_algorithm.py and test_extenders.py cover its decisions."""

import pytest

from scheduler.client.extender.interface import ExtenderError
from scheduler.framework.status import Code, error, unschedulable
from tests.builders import node, pod
from tests.cycle.rig import Rig
from tests.framework.stubs import Filter, Score, StubExtender


@pytest.mark.parametrize(
    ("result", "extenders", "code"),
    [
        ({"a": unschedulable("no")}, [], Code.SUCCESS),
        (ValueError("broken"), [], Code.ERROR),
        ({"a": error("broken")}, [], Code.ERROR),
        ({}, [StubExtender(filter=ExtenderError("broken"))], Code.ERROR),
    ],
)
async def test_filter_has_one_timing_that_covers_the_work_before_and_after_sampling(result, extenders, code):
    rig = Rig(Filter("F", result), Score("S"), extenders=extenders)
    rig.put(node("a"), node("b"), pod("p"))
    await rig.run()
    assert [timing[:2] for timing in rig.decisions[0].timings] == [("PreFilter", Code.SUCCESS), ("Filter", code)]
