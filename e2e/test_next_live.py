"""Berth on the next release's API server, where it differs from kube-scheduler or has no counterpart in it."""

from __future__ import annotations

import dataclasses
import json
import re
import subprocess
import sys
from typing import TYPE_CHECKING, Any

import pytest

from e2e import berth, chart, tools
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.next import device_cases, stage
from e2e.next.case import Case
from e2e.test_feature_gates import gates_in_help, switchable_gates
from scheduler.assembly.skew import parse_release

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

pytestmark = [pytest.mark.timeout(900), pytest.mark.usefixtures("next_programs")]

NEXT = tools.NEXT_KUBERNETES
HOLDING = "DRAExtraNodeAllocatableResources"


def cpu_device(count: int) -> dict[str, Any]:
    return {"nodeAllocatableResources": {"cpu": {"mapping": {"deviceMultiplier": str(count)}}}}


def next_only(name: str) -> Case:
    """A pod that only the next release places, from objects that both releases store."""
    case = Case(name)
    case.node("a")
    case.pool("a", device_cases.shared(memory={"value": "8Gi"}))
    case.user("user", "a gpu-0(memory=1Gi)", device_cases.asking({f"{case.driver}/memory": "1Gi"}))
    return case


def simulate(*arguments: str) -> str:
    command = [sys.executable, "-m", "scheduler", "simulate", *arguments]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, cwd=berth.ROOT).stdout


def test_the_feature_gates_are_those_of_its_kube_scheduler():
    assert switchable_gates(parse_release(NEXT)) == gates_in_help(f"kube-scheduler-{NEXT}")


class TestOnOneServer:
    @pytest.fixture(scope="class")
    @staticmethod
    def cluster(helm: chart.Helm) -> Iterator[ControlPlane]:
        with stage.control_plane(helm, [], "DRANodeAllocatableResources") as running:
            yield running

    @pytest.fixture(autouse=True)
    def _cleared(self, cluster: ControlPlane) -> Iterator[None]:
        yield
        cluster.clear()

    def test_the_node_is_not_overcommitted(self, cluster: ControlPlane):
        case = Case("held")
        case.node("a", HOLDING)
        case.pool("a", cpu_device(3))
        case.user("holder", "a gpu-0")
        case.pod("too-large", "Unschedulable", size=2)
        stage.create(cluster, [case])
        stage.start_kube_scheduler(cluster)
        theirs = stage.play(cluster, [case])["held"]
        cluster.stop_component("kube-scheduler")
        assert stage.summaries(theirs) == case.right

        case.steps.clear()
        case.pod("as-large", "Unschedulable", size=2)
        case.pod("small", "a", size=1)
        with stage.running_berth(cluster):
            ours = stage.play(cluster, [case])["held"]
        assert stage.summaries(ours) == case.right
        assert ours["as-large"] == theirs["too-large"]

    def test_a_device_with_an_unsupported_field_is_withheld_and_the_field_is_named(self, cluster: ControlPlane):
        cpus, counted = Case("cpus"), Case("counted")
        cpus.node("a", HOLDING)
        cpus.pool("a", cpu_device(8))
        cpus.user("user", "")
        counted.node("a")
        counters = [{"name": "card", "counters": {"memory": {"value": "8Gi"}}}]
        counted.pool("a", slices=2, sharedCounters=counters)
        counted.objects[-1]["metadata"]["name"] = "counters"
        taken = [{"counterSet": "card", "counters": {"memory": {"valueFrom": {"capacityName": "memory"}}}}]
        counted.pool("a", {"consumesCounters": taken}, slices=2)
        counted.user("user", "")
        stage.create(cluster, [cpus, counted])
        with stage.running_berth(cluster):
            outcomes = stage.play(cluster, [cpus, counted])
        for name, field in (("cpus", "nodeAllocatableResources"), ("counted", "valueFrom")):
            assert field in outcomes[name]["user"].message
            assert outcomes[name]["user"].allocations == []

    def test_a_deferred_resize_is_reported_and_evicts_nothing(self, cluster: ControlPlane):
        case = Case("resize")
        case.node("a")
        case.running("low", "a", size=3)
        growing = case.running("growing", "a", size=2, priorityClassName="urgent")
        stage.create(cluster, [case])
        deferred = {"type": "PodResizePending", "status": "True", "reason": "Deferred"}
        with stage.running_berth(cluster) as scheduler:
            cluster.api.patch(f"{cluster.api.path(growing)}/status", {"status": {"conditions": [deferred]}})
            (event,) = wait_until("an event", lambda: berth.events(cluster, case.name), timeout=120)
            assert "Berth does not preempt for resizes" in scheduler.log
        told = (event["regarding"]["name"], event["type"], event["reason"])
        assert told == ("growing", "Warning", "ResizePreemptionUnsupported")
        assert stage.summaries(stage.read(cluster.api, case)) == case.right

    def test_a_simulation_and_its_snapshot_take_the_release_of_the_server(self, cluster: ControlPlane, tmp_path: Path):
        def placed(*arguments: str) -> bool:
            decisions = json.loads(simulate(*arguments, "-o", "json"))["decisions"]
            assert len(decisions) == 1
            return bool(decisions[0]["node"])

        case, snapshot = next_only("simulated"), str(tmp_path / "cluster.tar.zst")
        stage.create(cluster, [case])
        cluster.api.create_all(step.body for step in case.steps if step.body)
        live = ("--from-cluster", f"--kubeconfig={cluster.kubeconfig()}")
        simulate(*live, "--snapshot", snapshot)
        assert placed(*live)
        assert placed("-f", snapshot)
        assert not placed("-f", snapshot, f"--emulated-version={stage.CURRENT}")


def test_a_running_berth_follows_an_upgrade_of_the_server(helm: chart.Helm):
    """A cluster has other API servers while one restarts. This one has none, so the Lease must outlast the gap."""
    upgraded = Options(kubernetes=NEXT, start_timeout=300.0)
    before, after = next_only("before"), next_only("after")
    emulating = dataclasses.replace(upgraded, apiserver_arguments=(f"--emulated-version={stage.CURRENT}",))
    with ControlPlane(emulating) as cluster:
        stage.create(cluster, [before, after])
        helm("install", "berth", str(chart.CHART), "--namespace=kube-system", f"--kubeconfig={cluster.kubeconfig()}")
        config = chart.configuration(helm.render())
        config["leaderElection"] |= {"leaderElect": True, "leaseDuration": "400s", "renewDeadline": "300s"}
        with berth.Berth(cluster, "--scheduler-profiles", config=config) as scheduler:
            assert stage.summaries(stage.play(cluster, [before])["before"]) == {"user": "Unschedulable"}
            cluster.options = upgraded
            cluster.restart_apiserver()
            followed = f"Berth now decides as kube-scheduler v{NEXT}"
            wait_until("Berth to follow", lambda: followed in scheduler.log, timeout=240, interval=1)
            assert stage.summaries(stage.play(cluster, [after])["after"]) == after.right
            wait_until("the waiting pod", lambda: stage.summaries(stage.read(cluster.api, before)) == before.right)
            assert re.findall(r"^Traceback.*", scheduler.log, re.MULTILINE) == []
