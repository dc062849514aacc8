"""A Volcano profile beside an ordinary one."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.api.volcano import GROUP_NAME, QUEUE_GATE
from scheduler.client.errors import ApiError
from scheduler.client.memory import MemoryCluster
from scheduler.sdk import simulate
from tests.simulate.volcano.gangs import (
    CONF,
    group,
    job,
    manifest,
    node,
    pod,
    queue,
    simulated,
    statuses,
    task,
    with_meta,
)

if TYPE_CHECKING:
    from pathlib import Path


@pytest.mark.parametrize(("cpu", "status"), [(2, "Scheduled"), (3, "Unschedulable")])
def test_a_whole_gang_or_none_fits_beside_a_plain_pod(cpu: int, status: str) -> None:
    result = simulated(group("g", 2), pod("a", "g"), pod("b", "g"), pod("plain", cpu=cpu, schedulerName="any"))
    assert statuses(result) == {"plain": "Scheduled", "a": status, "b": status}


def test_the_queue_gate_is_removed_within_the_capability() -> None:
    gated = [pod(name, schedulingGates=[{"name": QUEUE_GATE}]) for name in "abc"]
    gated = [with_meta(each, annotations={GROUP_NAME: "g", QUEUE_GATE: "true"}) for each in gated]
    result = simulated(queue("q", capability={"cpu": 2}), group("g", queue="q"), *gated)
    assert sorted(statuses(result).values()) == ["Gated", "Scheduled", "Scheduled"]


def test_a_plain_pod_is_retried_after_a_session() -> None:
    term = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"volcano.sh/job-name": "j"}}}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    objects = [with_meta(node(), labels={"zone": "a"}), job(task()), pod("p", schedulerName="any", affinity=affinity)]
    assert statuses(simulate(objects, volcano_conf=CONF)) == {"p": "Scheduled", "j-t-0": "Scheduled"}


def test_a_pod_can_be_placed_and_then_preempted(tmp_path: Path) -> None:
    conf = tmp_path / "conf"
    conf.write_text('{actions: "enqueue, allocate, preempt", tiers: [{plugins: [{name: priority}]}]}')
    high = manifest("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
    result = simulated(high, pod("low", cpu=4), job(task(), priorityClassName="high"), volcano_conf=conf)
    assert statuses(result) == {"low": "Lost", "j-t-0": "Scheduled"}
    assert result.volcano is not None
    assert [(each.pod, each.node, each.action) for each in result.volcano.evictions] == [
        ("default/low", "n", "preempt")
    ]


def test_the_seed_breaks_ties_reproducibly() -> None:
    objects = [*(node(f"n{number}") for number in range(9)), job(task("t", 6))]
    first, again, other = (simulated(*objects, seed=seed) for seed in (1, 1, 2))
    assert (first, first.volcano) == (again, again.volcano)
    assert first != other


def test_a_bind_that_always_fails_ends_with_its_error(monkeypatch: pytest.MonkeyPatch) -> None:
    def deny(*_arguments: object) -> None:
        raise ApiError(403, "Forbidden", "denied")

    monkeypatch.setattr(MemoryCluster, "bind", deny)
    decision = simulated(pod("p"))["default/p"]
    assert decision.status == "Error"
    assert "denied" in decision.message


def test_another_scheduler_name() -> None:
    result = simulated(job(task(), schedulerName="batch"), volcano_scheduler_name="batch")
    assert statuses(result) == {"j-t-0": "Scheduled"}


def test_equal_groups_go_by_name() -> None:
    result = simulated(group("b"), pod("p", "b", 4), group("a"), pod("q", "a", 4))
    assert statuses(result) == {"p": "Unschedulable", "q": "Scheduled"}


def test_self_check_is_refused() -> None:
    with pytest.raises(ValueError, match="self_check cannot be used"):
        simulated(self_check=True)
