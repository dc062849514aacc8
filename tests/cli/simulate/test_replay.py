"""`berth simulate --replay`: comparisons, outputs, checks, devices, quotas and gangs."""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from tests.cli.runs import small_cluster

if TYPE_CHECKING:
    from tests.cli.runs import Run

EXAMPLE = Path(__file__).parents[3] / "docs/examples/replay"
GPUS = ("-f", str(EXAMPLE / "nodes.yaml"), "--replay", str(EXAMPLE / "jobs.csv"))
SPREAD, PACK = (("--config", str(EXAMPLE / name)) for name in ("spread.yaml", "pack.yaml"))
NODE = "{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: 4, memory: 8Gi, pods: 20}}}"
COSCHEDULING = """
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
- plugins: {multiPoint: {enabled: [{name: Coscheduling}]}, queueSort: {disabled: [{name: PrioritySort}]}}
  pluginConfig: [{name: Coscheduling, args: {permitWaitingTimeSeconds: 45, podGroupRejectPercentage: 100}}]
"""
VOLCANO = "actions: enqueue, allocate\ntiers: [{plugins: [{name: gang}, {name: predicates}]}]"
DEVICES = """
---
{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: gpu}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1}
spec:
  {driver: gpu.example.com, nodeName: n1, pool: {name: n1, generation: 1, resourceSliceCount: 1},
   devices: [{name: g0, allowMultipleAllocations: true, capacity: {memory: {value: 10Gi}}}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: part}
spec: {spec: {devices: {requests: [{name: g, exactly: {deviceClassName: gpu, capacity: {requests: {memory: 4Gi}}}}]}}}
"""


def replays(run: Run, *arguments: str) -> list[dict[str, Any]]:
    assert run(*arguments, "-o", "json") == 0, run.err
    found: list[dict[str, Any]] = json.loads(run.out)["replays"]
    return found


def replay(run: Run, cluster: str, workload: str, *arguments: str) -> dict[str, Any]:
    return replays(run, "-f", run.write("c.yaml", cluster), "--replay", run.write("w", workload), *arguments)[0]


def pod(name: str, arrival: int, duration: int, cpu: int, labels: str = "", notes: str = "", spec: str = "") -> str:
    return (
        f"\n---\n{{apiVersion: v1, kind: Pod, metadata: {{name: {name}, labels: {{{labels}}}, annotations: "
        f"{{berth.dev/arrival: {arrival}s, berth.dev/duration: {duration}s, {notes}}}}}, "
        f"spec: {{containers: [{{name: c, resources: {{requests: {{cpu: {cpu}}}}}}}], {spec}}}}}"
    )


def test_any_number_of_configurations_are_compared(run: Run) -> None:
    spread, pack, again = replays(run, *GPUS, *SPREAD, *PACK, *SPREAD, "--self-check")
    assert (spread["waiting"]["max"], pack["waiting"]["max"]) == (27000, 0)
    assert again == spread
    assert spread["measures"]["allocated"]["nvidia.com/gpu"]["peak"] == 0.5  # not the pods that start after the period
    stranded = [each["measures"]["stranded"]["nvidia.com/gpu"]["mean"] for each in (pack, spread)]
    assert stranded[0] < stranded[1] / 5


@pytest.mark.parametrize("output", ["table", "wide", "yaml", "compact-json", "html"])
def test_every_output_has_the_measures_of_each_side(run: Run, output: str) -> None:
    assert run(*GPUS, *SPREAD, *PACK, "-o", output) == 0
    assert all(text in run.out for text in ("spread.yaml", "pack.yaml", "stranded", "nvidia.com/gpu"))


def test_changes_and_settings_apply_first(run: Run) -> None:
    before, after = replays(run, *GPUS, "--without-node", "gpu-1", "--compare")
    assert (before["measures"]["nodes"], after["measures"]["nodes"]) == (4, 3)
    least = "profiles[0].pluginConfig[NodeResourcesFit].args.scoringStrategy.type=LeastAllocated"
    assert replays(run, *GPUS, *PACK, "--set", least)[0]["waiting"]["max"] > 0


@pytest.mark.parametrize("flags", [("--fill", "x"), ("--expect", "x"), ("--jsonl",), ("--fail-on", "moved")])
def test_flags_that_make_no_sense_are_refused(run: Run, flags: tuple[str, ...]) -> None:
    assert run(*GPUS, *flags) == 2
    assert "cannot be used with --replay" in run.err


@pytest.mark.parametrize(("row", "failing"), [("1,5,1,0", ""), ("1,5,9,0", "pending"), ("1,5,4,9", "preemption")])
def test_fail_on(run: Run, row: str, failing: str) -> None:
    workload = run.write("w.csv", f"arrival,duration,cpu,priority\n0,60,2,0\n{row}\n")
    status = run("-f", run.write("c.yaml", NODE), "--replay", workload, "--fail-on=pending", "--fail-on=preemption")
    assert (status, run.err.count(" failed: ")) == (bool(failing), bool(failing))
    assert not failing or f"--fail-on {failing} failed" in run.err


def test_a_victim_from_the_cluster_is_left_to_its_controller(run: Run) -> None:
    result = replay(run, small_cluster(1), "arrival,duration,cpu,priority\n0,60,4,5\n100,1,0,0\n")
    assert result["preemptions"] == 1
    assert result["measures"]["allocated"]["cpu"]["series"][-1] == 0.75


def test_an_exported_pod_does_not_count_twice(run: Run) -> None:
    exported = small_cluster(0).replace("name: web-5d-1,", "name: web-5d-1, creationTimestamp: '2026-01-01T00:00:00Z',")
    assert replay(run, small_cluster(1), exported)["waiting"]["neverStarted"] == 0


def test_devices_are_released_on_departure(run: Run) -> None:
    result = replay(run, NODE + DEVICES, "arrival,duration,claim,count\n0,100,part,3\n")
    assert (result["finished"], result["waiting"]["max"], result["end"]) == (3, 100, 200)
    measures, name = result["measures"], "devices of gpu.example.com"
    assert (measures["allocated"][name]["mean"], measures["stranded"][name]["mean"]) == (0.8, 0.2)


@pytest.mark.parametrize("limit", ["pods", "count/resourceclaims.resource.k8s.io"])
def test_a_pod_over_quota_waits_for_a_departure(run: Run, limit: str) -> None:
    quota = f"\n---\n{{apiVersion: v1, kind: ResourceQuota, metadata: {{name: q}}, spec: {{hard: {{{limit}: 1}}}}}}"
    result = replay(run, NODE + DEVICES + quota, "arrival,duration,claim,count\n0,100,part,3\n")
    assert (result["finished"], result["waiting"]["max"]) == (3, 200)


def gang(run: Run, kind: str) -> tuple[str, dict[str, str], tuple[str, ...]]:
    """Return a PodGroup of two, the fields of its members, and the flags that it needs."""
    version, spec, fields, flags = {
        "kubernetes": (
            "scheduling.k8s.io/v1beta1",
            "schedulingPolicy: {gang: {minCount: 2}}",
            {"spec": "schedulingGroup: {podGroupName: g}"},
            ("--feature-gates", "GenericWorkload=true"),
        ),
        "coscheduling": (
            "scheduling.x-k8s.io/v1alpha1",
            "minMember: 2",
            {"labels": "scheduling.x-k8s.io/pod-group: g"},
            ("--config", run.write("config.yaml", COSCHEDULING)),
        ),
        "volcano": (
            "scheduling.volcano.sh/v1beta1",
            "minMember: 2",
            {"notes": "scheduling.k8s.io/group-name: g"},
            ("--volcano-conf", run.write("volcano.conf", VOLCANO)),
        ),
    }[kind]
    return f"{{apiVersion: {version}, kind: PodGroup, metadata: {{name: g}}, spec: {{{spec}}}}}", fields, flags


@pytest.mark.parametrize("kind", ["kubernetes", "coscheduling", "volcano"])
def test_a_gang_starts_together_after_a_departure(run: Run, kind: str) -> None:
    group, fields, flags = gang(run, kind)
    workload = group + pod("first", 0, 1000, 2) + pod("a", 10, 50, 2, **fields) + pod("b", 10, 50, 2, **fields)
    result = replay(run, NODE, workload, *flags)
    assert result["finished"] == 3
    assert 990 <= result["waiting"]["median"] == result["waiting"]["max"] <= 1010
    assert replay(run, NODE, workload)["waiting"]["median"] == 0
    assert "they are ignored without" in run.out


@pytest.mark.parametrize("kind", ["kubernetes", "coscheduling", "volcano"])
def test_a_gang_that_never_fits_ends_the_replay(run: Run, kind: str) -> None:
    group, fields, flags = gang(run, kind)
    result = replay(run, NODE, group + pod("a", 0, 50, 3, **fields) + pod("b", 0, 50, 3, **fields), *flags)
    assert result["waiting"]["neverStarted"] == 2
    assert all(each["message"] for each in result["neverStarted"])


def test_a_member_at_permit_holds_its_node_until_the_timeout(run: Run) -> None:
    group, fields, flags = gang(run, "coscheduling")
    workload = group + pod("a", 0, 50, 3, **fields) + pod("b", 0, 50, 3, **fields) + pod("other", 5, 10, 2)
    assert replay(run, NODE, workload, *flags)["end"] == 45 + 10


def test_a_misspelt_field_of_a_pod_is_reported(run: Run) -> None:
    replay(run, NODE, pod("a", 0, 50, 1, spec="nodeSelecter: {a: b}"))
    assert "nodeSelecter" in run.err


def test_a_victim_of_volcano_runs_again(run: Run) -> None:
    conf = "actions: enqueue, allocate, preempt\ntiers: [{plugins: [{name: priority}, {name: predicates}]}]"
    urgent = "\n---\n{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 9}"
    workload = "arrival,duration,cpu,priority\n0,100,4,\n30,50,4,urgent\n"
    result = replay(run, NODE + urgent, workload, "--volcano-conf", run.write("volcano.conf", conf))
    assert (result["preemptions"], result["finished"], result["end"]) == (1, 2, 180)


def test_columns_select_nodes_and_tolerate_taints(run: Run) -> None:
    node = NODE.replace("n1}", "n1, labels: {gpu: a100}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}")
    rows = 'a,0,"gpu in (a100,h100)",gpu:NoSchedule\nb,0,gpu=t4,gpu\nc,0,gpu=a100,\n'
    result = replay(run, node, f"name,arrival,node selector,tolerations\n{rows}")
    assert [each["pod"] for each in result["neverStarted"]] == ["default/b", "default/c"]


def test_pods_of_the_same_name_all_run(run: Run) -> None:
    assert replay(run, NODE, pod("a", 0, 50, 1) + pod("a", 10, 50, 1) + pod("a", 90, 5, 1))["finished"] == 3
