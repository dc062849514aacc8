"""Volcano input is never silently treated as plain pods."""

from __future__ import annotations

import pytest

from scheduler.sdk import simulate
from tests.simulate.volcano.gangs import (
    Json,
    group,
    job,
    node,
    pod,
    queue,
    simulated,
    task,
)


@pytest.mark.parametrize("item", [group("g"), queue("q"), job(task()), pod("p"), pod("p", "g", schedulerName="x")])
def test_volcano_input_without_a_conf_warns(item: Json) -> None:
    with pytest.warns(UserWarning, match="there is no --volcano-conf"):
        simulate([node(), item])


def test_a_member_of_another_scheduler_warns() -> None:
    with pytest.warns(UserWarning, match="ignored for pods with schedulerName x"):
        simulated(group("g"), pod("p", "g", schedulerName="x"))


@pytest.mark.filterwarnings("error::UserWarning")
def test_running_members_and_plain_pods_do_not_warn() -> None:
    assert list(simulate([node(), pod("old", "g", nodeName="n"), pod("p", schedulerName="x")])) == ["default/p"]
