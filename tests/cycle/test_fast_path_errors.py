"""Exceptions in the fast paths are never silent."""

import pytest

from scheduler.cycle import self_check
from scheduler.cycle.fastpath.pinned_plan import PinnedPlan
from scheduler.cycle.fastpath.plan import FastPlan
from tests.builders import expression, node, pod, term
from tests.cycle.rig import Rig


@pytest.mark.parametrize("checked", [None, self_check.check])
@pytest.mark.parametrize(("path", "method"), [(FastPlan, "select"), (PinnedPlan, "filter")])
async def test_an_exception_is_logged_and_counted_and_fails_the_self_check(monkeypatch, caplog, path, method, checked):
    monkeypatch.setattr(path, method, lambda *_: 1 / 0)
    rig = Rig(checked=checked)
    rig.put(*map(node, "abcd"))
    for name in "abcd":
        pinned = pod(name).requires_node(term(fields=[expression("metadata.name", "In", name)]))
        rig.put(pinned if path is PinnedPlan else pod(name))
        await rig.run()
    assert rig.metrics.fast_path_errors.labels().value == caplog.text.count("The fast path failed") > 0
    assert bool(rig.metrics.fast_path_fallbacks.labels("error").value) == (checked is None)
    assert bool(rig.node_of("d")) == (checked is None)
    assert set(rig.notes()) == ({"ZeroDivisionError: division by zero"} if checked else set())
