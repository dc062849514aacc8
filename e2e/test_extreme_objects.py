"""Extreme objects that the real API server accepts: Berth keeps scheduling, and decides as kube-scheduler does."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any

import pytest

from e2e import berth
from e2e.controlplane import wait_until
from e2e.oracle.berth import decisions
from e2e.oracle.compare import Verdict, compare
from e2e.oracle.expected import decide, defaulted

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from e2e.controlplane import ControlPlane

#: The requests of each container, by pod name.
SAME_AS_KUBE_SCHEDULER = {
    "exponent": [{"memory": "1e30000"}, {"memory": "1Gi"}],
    "digits": [{"memory": "1" * 1100}],
    "more-digits": [{"memory": "1" * 20_000}],
    "largest": [{"memory": "8Ei"}],
    "names": [{f"example.com/r{number}": "1" for number in range(5000)}],
}
WRAPS_TO_NEGATIVE = {
    "sum": [{"memory": "4Ei"}, {"memory": "4Ei"}],
    "power": [{"memory": str(2**63)}],
    "minus": [{"memory": str(2**64 - 2**30)}],
}
REQUESTS = SAME_AS_KUBE_SCHEDULER | WRAPS_TO_NEGATIVE
START_TIMES = ("0000-06-01T00:00:00Z", "0000-01-01T00:00:00+10:00", "9999-12-31T23:00:00-10:00")
PLUGIN = """
from scheduler.framework.interface import PreEnqueuePlugin

class Faulty(PreEnqueuePlugin):
    name = "Faulty"

    def __init__(self, args, handle):
        pass

    def pre_enqueue(self, pod):
        if pod.name == "raises":
            raise RuntimeError("boom")
"""


def requesting(name: str, namespace: str, requests: list[dict[str, str]], **spec: Any) -> dict[str, Any]:
    containers = [
        {"name": f"c{number}", "image": "app", "resources": {"requests": amounts, "limits": amounts}}
        for number, amounts in enumerate(requests)
    ]
    return berth.pod(name, namespace, containers=containers, **spec)


@pytest.fixture
def faulty_config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """Enable the plugin above. `python -m` finds its package in the working directory."""
    (tmp_path / "faulty.py").write_text(PLUGIN)
    package = tmp_path / "faulty-1.dist-info"
    package.mkdir()
    (package / "METADATA").write_text("Name: faulty\nVersion: 1\n")
    (package / "entry_points.txt").write_text("[berth.plugins]\nFaulty = faulty:Faulty\n")
    monkeypatch.chdir(tmp_path)
    return berth.configuration(
        profiles=[{"schedulerName": "berth", "plugins": {"preEnqueue": {"enabled": [{"name": "Faulty"}]}}}],
        leaderElection={"leaderElect": True, "resourceName": "berth"},
    )


@pytest.mark.timeout(400)
@pytest.mark.usefixtures("rights")
def test_scheduling_continues_through_extreme_objects_and_a_restart(
    control_plane: ControlPlane, emptied: str, add_nodes: Callable[..., list[str]], faulty_config: dict[str, Any]
) -> None:
    api, pods = control_plane.api, f"/api/v1/namespaces/{emptied}/pods"
    full, _ = add_nodes(2)
    flag = "--authorization-always-allow-paths=/readyz,/metrics*,/explain/*"

    def placed(name: str) -> str:
        return str(api.get(f"{pods}/{name}")["spec"].get("nodeName", ""))

    def notes(name: str) -> list[str]:
        return [event["note"] for event in berth.events(control_plane, emptied, name)]

    def check(scheduler: berth.Berth, start: int) -> None:
        api.create(
            requesting(f"late-{start}", emptied, [{"memory": "1"}], nodeSelector={"kubernetes.io/hostname": full})
        )
        api.create(berth.pod(f"plain-{start}", emptied))
        wait_until("an ordinary pod is bound", lambda: placed(f"plain-{start}"), timeout=90)
        wait_until(
            "the full node rejects a pod", lambda: "Insufficient memory" in str(notes(f"late-{start}")), timeout=60
        )
        failed = 'running PreEnqueue plugin "Faulty": RuntimeError: boom'
        wait_until("each start records the plugin's error", lambda: notes("raises").count(failed) >= start, timeout=60)
        assert re.search(r'berth_plugin_errors_total{.*"Faulty".*} [1-9]', scheduler.get("/metrics")[1])
        assert "} +Inf\n" in scheduler.get("/metrics/resources")[1]
        evaluations = [f"pods/{emptied}/{name}/evaluation" for name in (*REQUESTS, "raises", f"late-{start}")]
        for path in ("nodes", "pending", "decisions", *evaluations):
            assert scheduler.get(f"/explain/v1/{path}")[0] == 200, path

    with berth.Berth(control_plane, flag, name="extreme", config=faulty_config) as scheduler:
        api.create(berth.pod("raises", emptied))
        for name, requests in REQUESTS.items():
            api.create(requesting(f"placed-{name}", emptied, requests, scheduler="another", nodeName=full))
        for name, requests in REQUESTS.items():
            api.create(requesting(f"foreign-{name}", emptied, requests, scheduler="another"))
            api.create(requesting(name, emptied, requests))
        for number, time in enumerate(START_TIMES):
            api.create(berth.pod(f"time-{number}", emptied, nodeName=full))
            api.patch(f"{pods}/time-{number}/status", {"status": {"startTime": time}})
        check(scheduler, 1)
    with berth.Berth(control_plane, flag, name="extreme", config=faulty_config) as scheduler:
        check(scheduler, 2)
        for name in REQUESTS:
            for prefix in ("", "foreign-", "placed-"):
                api.delete(f"{pods}/{prefix}{name}", grace=0)
        wait_until("the room is free again", lambda: placed("late-1") == placed("late-2") == full, timeout=60)
        assert "cannot be read" not in scheduler.log
        assert "Error scheduling" not in scheduler.log
        assert scheduler.stop() == 0


def both_decisions(pairs: list[tuple[list[dict[str, str]], list[dict[str, str]]]]) -> list[tuple[Any, Any]]:
    """Return the decisions of kube-scheduler and Berth for pairs of placed and pending requests on one 4 GiB node."""
    status = {"allocatable": {"cpu": "4", "memory": "4Gi", "pods": "10"}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": status}
    documents = [
        {
            "id": number,
            "objects": [node, requesting("placed", "default", placed, nodeName="n")],
            "pod": requesting("pending", "default", pending, scheduler="default-scheduler"),
        }
        for number, (placed, pending) in enumerate(pairs)
    ]
    cases = defaulted([json.dumps(document).encode() for document in documents])
    actual = dict(decisions(cases))
    return [(json.loads(line), actual[number]) for number, line in enumerate(decide(cases))]


@pytest.mark.usefixtures("oracle")
def test_decisions_equal_those_of_kube_scheduler() -> None:
    ordinary, extremes = [{"memory": "1Gi"}], SAME_AS_KUBE_SCHEDULER.values()
    pairs = [pair for extreme in extremes for pair in ((extreme, ordinary), (ordinary, extreme))]
    for expected, actual in both_decisions(pairs):
        comparison = compare(expected, actual)
        assert comparison.verdict is Verdict.AGREED, (expected["id"], comparison)


@pytest.mark.usefixtures("oracle")
def test_only_kube_scheduler_lets_a_negative_wrap_pass_the_filter() -> None:
    pairs = [([{"cpu": "1"}], extreme) for extreme in WRAPS_TO_NEGATIVE.values()]
    pairs.append((WRAPS_TO_NEGATIVE["minus"], [{"memory": "5Gi"}]))
    for expected, actual in both_decisions(pairs):
        assert not expected.get("infeasible")
        assert actual["infeasible"]["n"]["reasons"] == ["Insufficient memory"]
