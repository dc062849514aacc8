"""Capacity estimation: how many copies fit, where, and what limits them."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.api.objects import PriorityClass
from scheduler.simulate import capacity
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.capacity import Filling, fill
from scheduler.simulate.progress import unseen
from tests.builders import expression, node, pod, pod_term, term
from tests.simulate.simulating import simulation, weighted
from tests.simulate.whatif.worlds import read

if TYPE_CHECKING:
    from scheduler.api.meta import Model
    from scheduler.simulate.progress import Progress
    from tests.builders import NodeBuilder, PodBuilder

WEB = pod("web").cpu("1").memory("1Gi")
BIG = node("big").capacity(cpu="4", memory="64Gi")
SMALL = node("small").capacity(cpu="1", memory="64Gi")


def filled(
    copy: PodBuilder,
    *items: NodeBuilder | PodBuilder | Model,
    limit: int | None = None,
    at_least: int | None = None,
    progress: Progress = unseen,
    **options: Any,
) -> Filling:
    """Fill a cluster of these objects and return the result."""

    async def run() -> Filling:
        made = simulation(*items, **options)
        await made.run()
        return await fill(made, copy.build(), progress, limit=limit, at_least=at_least)

    return asyncio.run(run())


class TestCopyCount:
    def test_fills_all_free_resources(self) -> None:
        found = filled(WEB, BIG, SMALL)
        assert (found.copies, found.ended) == (5, True)
        assert found.where == {"big": 4, "small": 1}
        assert (found.nodes, found.fitted_at_first) == (2, 2)

    def test_running_and_pending_pods_take_room_first(self) -> None:
        assert filled(WEB, BIG, pod("a").cpu("1").on("big"), pod("b").cpu("1")).copies == 2

    def test_no_copy_fits(self) -> None:
        found = filled(WEB.cpu("5"), BIG, SMALL)
        assert (found.copies, found.ended, found.where, found.binds) == (0, True, {}, "")
        assert found.message == "0/2 nodes are available: 2 Insufficient cpu."

    def test_no_nodes(self) -> None:
        found = filled(WEB)
        assert (found.copies, found.nodes, found.reasons) == (0, 0, ())

    def test_pod_count_limits_copies_without_requests(self) -> None:
        found = filled(pod("web"), node("n").capacity(cpu="4", pods="7"))
        assert (found.copies, found.binds) == (7, "pods")

    @pytest.mark.parametrize("limit", [1, 3, 5])
    def test_stops_at_the_limit(self, limit: int) -> None:
        found = filled(WEB, BIG, SMALL, limit=limit)
        assert (found.copies, found.ended) == (limit, False)
        assert sum(found.where.values()) == limit

    def test_ends_normally_below_the_limit(self) -> None:
        assert filled(WEB, BIG, SMALL, limit=6).ended

    def test_copies_do_not_preempt(self) -> None:
        found = filled(WEB.priority(100), SMALL, pod("a").cpu("1").on("small"))
        assert found.copies == 0

    def test_topology_spread_limits_copies(self) -> None:
        zoned = [BIG.zone("a"), SMALL.zone("b")]
        spreading = WEB.label(app="web").spreads(
            "topology.kubernetes.io/zone", labelSelector={"matchLabels": {"app": "web"}}
        )
        found = filled(spreading, *zoned)
        assert found.where == {"big": 2, "small": 1}
        assert {reason.plugin for reason in found.reasons} == {"NodeResourcesFit", "PodTopologySpread"}

    def test_anti_affinity_limits_copies(self) -> None:
        apart = WEB.label(app="web").requires_pods(pod_term("kubernetes.io/hostname", {"app": "web"}), anti=True)
        found = filled(apart, BIG, node("other"))
        assert (found.where, found.binds) == ({"big": 1, "other": 1}, "")

    def test_host_ports_limit_copies(self) -> None:
        assert filled(WEB.host_port(80), BIG, SMALL.capacity(cpu="9", memory="9Gi")).where == {"big": 1, "small": 1}


class TestLimitingFactor:
    def test_names_the_resource_that_most_nodes_lack(self) -> None:
        found = filled(WEB, BIG, SMALL)
        assert found.binds == "cpu"
        cpu, memory, pods = (next(r for r in found.room if r.resource == name) for name in ("cpu", "memory", "pods"))
        assert (cpu.a_copy, cpu.free_before, cpu.free_after) == (1_000, 5_000, 0)
        assert (cpu.enough_for, cpu.short_on) == (5, 2)
        assert (memory.enough_for, memory.short_on) == (128, 0)
        assert (pods.a_copy, pods.enough_for) == (1, 220)

    def test_groups_nodes_by_rejection_reason(self) -> None:
        found = filled(WEB, BIG, SMALL.taint("gpu"))
        assert [(r.nodes, r.plugin, r.which) for r in found.reasons] == [
            (1, "NodeResourcesFit", ("big",)),
            (1, "TaintToleration", ("small",)),
        ]
        assert found.message == ("0/2 nodes are available: 1 Insufficient cpu, 1 node(s) had untolerated taint(s).")

    def test_reports_nodes_that_were_not_evaluated(self) -> None:
        only = WEB.requires_node(term(fields=[expression("metadata.name", "In", "big")]))
        found = filled(only, BIG, SMALL)
        assert found.copies == 4
        assert {reason.which for reason in found.reasons} == {("big",), ("small",)}


class TestCopiedPod:
    def test_resolves_the_priority_class_from_the_cluster(self) -> None:
        gold = read(
            {
                "apiVersion": "scheduling.k8s.io/v1",
                "kind": "PriorityClass",
                "metadata": {"name": "gold"},
                "value": 10,
            }
        )
        assert isinstance(gold, PriorityClass)
        assert filled(WEB.set("spec.priorityClassName", "gold"), BIG, gold).copies == 4
        with pytest.raises(AdmissionError, match="no PriorityClass with name gold"):
            filled(WEB.set("spec.priorityClassName", "gold"), BIG)

    def test_its_namespace_may_be_new(self) -> None:
        found = filled(WEB.namespace("new"), BIG)
        assert (found.pod, found.copies) == ("new/web", 4)

    def test_copies_a_running_pod(self) -> None:
        assert filled(WEB.on("small").set("status.phase", "Running"), BIG, SMALL).copies == 5

    def test_rejects_a_gated_pod(self) -> None:
        with pytest.raises(ValueError, match="the pod is gated"):
            filled(WEB.gate("example.com/wait"), BIG)

    def test_rejects_a_pod_of_another_scheduler(self) -> None:
        with pytest.raises(ValueError, match="the configuration has no profile for schedulerName other"):
            filled(WEB.scheduler("other"), BIG, config=weighted("NodeAffinity", 2), takes_all=False)


def test_reports_progress() -> None:
    told: list[tuple[str, int, int | None]] = []
    filled(WEB, BIG, SMALL, progress=lambda *step: told.append(step))
    assert told == [("filling", 4, 5), ("filling", 5, 5)]


class TestBound:
    SPREAD = WEB.label(app="web").spreads("kubernetes.io/hostname", labelSelector={"matchLabels": {"app": "web"}})
    HUGE = node("huge").capacity(cpu="1k", memory="1Ti", pods="1M").label({"kubernetes.io/hostname": "huge"})

    @pytest.mark.parametrize(
        ("options", "copies"),
        [({}, 4), ({"limit": 6}, 6), ({"at_least": 2}, 4), ({"at_least": 7}, 7), ({"limit": 99}, 9)],
    )
    def test_scheduled_copies_stop_at_the_bound(
        self, monkeypatch: pytest.MonkeyPatch, options: dict[str, Any], copies: int
    ) -> None:
        monkeypatch.setattr(capacity, "DEFAULT_FILL_PODS", 4)
        monkeypatch.setattr(capacity, "MAX_CREATED_PODS", 9)
        found = filled(self.SPREAD, self.HUGE, **options)
        assert (found.copies, found.ended) == (copies, False)

    def test_the_bound_is_on_pods(self) -> None:
        assert [capacity.most_scheduled(None, None, pods) for pods in (1, 8, 20_000)] == [10_000, 1_250, 1]
        assert capacity.most_scheduled(10**9, None, 8) == 62_500
