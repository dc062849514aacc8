"""Every pod that is not placed has a status and a reason."""

from __future__ import annotations

import pytest

from tests.simulate.volcano.gangs import (
    Json,
    group,
    groups,
    pod,
    simulated,
    statuses,
    with_meta,
)

LEAVING = with_meta(pod("old", cpu=4, nodeName="n"), deletionTimestamp="2026-01-01T00:00:00Z")


@pytest.mark.parametrize(
    ("objects", "status", "text"),
    [
        ([pod("p", "missing")], "Unschedulable", "missing"),
        ([pod("p", "g"), group("g", queue="nowhere")], "Unschedulable", "nowhere"),
        ([pod("p", "g"), group("g", 2)], "Unschedulable", "Not enough valid tasks"),
        ([pod("p", nodeSelector={"a": "b"})], "Unschedulable", "selector"),
        ([pod("p", schedulingGates=[{"name": "approval"}])], "Gated", "approval"),
        ([pod("p", "g"), group("g"), LEAVING], "Pipelined", "released on n"),
    ],
)
def test_reason(objects: list[Json], status: str, text: str) -> None:
    result = simulated(*objects)
    assert statuses(result) == {"p": status}
    assert text in result["default/p"].message
    assert [(each.placed, bool(each.message)) for each in groups(result).values() if each.pending] == [(0, True)]
