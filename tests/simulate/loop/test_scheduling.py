"""Every pod gets its turn, and gangs that never start are pending."""

import asyncio

import pytest

from scheduler import sdk
from scheduler.simulate.loop import scheduling
from scheduler.simulate.volcano.simulation import VolcanoSimulation
from tests.simulate.loop.clusters import manifest, new_pod, node, pod_spec, running, stored, workload

GANGS = "--feature-gates=GenericWorkload=true"
CONFIG = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}


def profile(plugin, **points):
    return CONFIG | {"profiles": [{"plugins": {"multiPoint": {"enabled": [{"name": plugin}], **points}}}]}


def test_an_oversized_gang_does_not_starve_the_pods_behind_it(simulate):
    config = profile("Coscheduling", disabled=[{"name": "PrioritySort"}])
    group = stored("scheduling.x-k8s.io/v1alpha1", "PodGroup", "train", {"minMember": 8})
    member = {"labels": {"scheduling.x-k8s.io/pod-group": "train"}}
    gang = [new_pod(f"train-{i}", member, priority=9, nodeSelector={"kubernetes.io/hostname": "a"}) for i in range(8)]
    end = simulate([node("a"), node("b", 1), config], apply=[group, *gang, new_pod("web", cpu=0.5)])
    assert end.rows.pop("web")["status"] == "Scheduled"
    assert [row["status"] for row in end.rows.values()] == ["Unschedulable"] * 8
    assert "it would retry these pods without end" in end.messages("Unsettled")
    assert "1 Insufficient cpu" in end.messages("Unsettled")


@pytest.mark.parametrize(("minimum", "fate"), [(2, "a"), (4, "Unschedulable"), (None, "Unschedulable")])
def test_a_gang_that_never_gets_its_members_is_pending(simulate, minimum, fate):
    policy = {"schedulingPolicy": {"gang": {"minCount": minimum}}}
    groups = [stored("scheduling.k8s.io/v1beta1", "PodGroup", "train", policy)] if minimum else []
    job = manifest("Job", "train", 2, schedulingGroup={"podGroupName": "train"})
    end = simulate([node("a")], GANGS, apply=[*groups, job])
    assert (list(end.fates.values()), end.fails) == ([fate] * 2, fate != "a")


@pytest.mark.parametrize("owned", [False, True])
def test_a_pod_that_is_placed_and_then_reclaimed_does_not_run(simulate, owned):
    config = profile("CapacityScheduling")
    config["profiles"][0]["plugins"]["postFilter"] = {
        "enabled": [{"name": "CapacityScheduling"}],
        "disabled": [{"name": "*"}],
    }
    share = {"min": {"cpu": "2"}, "max": {"cpu": "4"}}
    quotas = [
        stored("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", name, share, metadata={"namespace": name})
        for name in ("default", "other")
    ]
    borrower = (
        manifest("Deployment", "borrower", cpu=4, priority=9) if owned else new_pod("borrower", cpu=4, priority=9)
    )
    end = simulate([node("a"), config, *quotas], apply=[borrower, new_pod("owner", {"namespace": "other"}, cpu=2)])
    assert end.fates.pop("other/owner") == "a"
    assert (list(end.fates.values()), end.fails) == (["Unschedulable" if owned else "Lost"], True)


def slow_plugin(seconds):
    class Slow(sdk.PreBindPlugin):
        name = "Slow"

        async def pre_bind(self, cycle, node):
            await asyncio.sleep(seconds)

    return {"Slow": lambda _args, _handle: Slow()}


def test_a_slow_binding_cycle_is_awaited():
    result = sdk.simulate([node("a"), new_pod("p")], plugins=slow_plugin(0.5))
    assert (result["default/p"].node, result.findings) == ("a", ())


def test_a_binding_cycle_that_hangs_is_a_failure(monkeypatch):
    monkeypatch.setattr(scheduling, "_BINDING_SECONDS", 0.05)
    result = sdk.simulate([node("a"), new_pod("p")], plugins=slow_plugin(3600))
    assert (result["default/p"].node, [each.kind for each in result.findings]) == (None, ["Unsettled"])


@pytest.mark.parametrize(("seconds", "on"), [(0.01, "a"), (3600, None)])
def test_an_out_of_tree_permit_plugin_gets_real_time_to_allow_a_pod(monkeypatch, seconds, on):
    monkeypatch.setattr(scheduling, "_PERMIT_SECONDS", 30 if on else 0.01)

    class Approval(sdk.PermitPlugin):
        name = "Approval"

        def __init__(self, _args, handle):
            self.handle = handle

        def permit(self, cycle, node):
            asyncio.get_running_loop().call_later(seconds, self.allow)
            return sdk.Status(sdk.Code.WAIT), 600.0

        def allow(self):
            for pod in list(self.handle.waiting):
                pod.allow(self.name)

    assert sdk.simulate([node("a"), new_pod("p")], plugins={"Approval": Approval})["default/p"].node == on


class TestVolcano:
    @pytest.fixture
    def conf(self, tmp_path):
        path = tmp_path / "scheduler.conf"
        plugins = "[{name: priority}, {name: gang, enablePreemptable: false}, {name: predicates}]"
        path.write_text(f'actions: "enqueue, allocate, preempt"\ntiers: [{{plugins: {plugins}}}]')
        return f"--volcano-conf={path}"

    @pytest.mark.parametrize(("room", "fate"), [(4, "b"), (0, "Unschedulable")])
    def test_a_victim_is_recreated(self, simulate, conf, room, fate):
        high = stored("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
        selector = {"nodeSelector": {"kubernetes.io/hostname": "a"}}
        urgent = new_pod("urgent", cpu=4, priorityClassName="high", schedulerName="volcano", **selector)
        dump = [node("a"), node("b", room), high, *workload("Deployment", "web", "a", schedulerName="volcano")]
        assert simulate(dump, conf, apply=[urgent]).fates == {"urgent": "a", "web-0": fate}

    @pytest.mark.parametrize(("cpu", "fails"), [(1, False), (9, True)])
    def test_rollouts_are_simulated(self, simulate, conf, cpu, fails):
        dump = [node("a"), *workload("Deployment", "web", "aa", schedulerName="volcano")]
        end = simulate(
            dump, conf, apply=[manifest("Deployment", "web", 2, cpu=cpu, image="new", schedulerName="volcano")]
        )
        assert (end.fails, end.available, bool(end.messages("StuckRollout"))) == (fails, {"web": 2}, fails)
        assert list(end.fates.values()) == (["Unschedulable"] if fails else ["a", "a"])

    @pytest.mark.parametrize(("policy", "available"), [("Parallel", 2), ("OrderedReady", 0)])
    def test_a_gang_needs_a_stateful_set_that_creates_its_pods_together(self, simulate, conf, policy, available):
        db = manifest("StatefulSet", "db", 2, {"podManagementPolicy": policy}, schedulerName="volcano")
        db["metadata"]["annotations"] = {"scheduling.volcano.sh/group-min-member": "2"}
        end = simulate([node("a")], conf, apply=[db])
        assert (end.available, end.fails) == ({"db": available}, not available)

    @pytest.mark.parametrize(
        ("of_job", "of_task", "reported", "fails"),
        [
            ([{"event": "PodEvicted", "action": "AbortJob"}], [], True, True),
            ([], [{"events": ["PodFailed", "PodEvicted"], "action": "TerminateJob"}], True, True),
            ([{"event": "*", "action": "AbortJob"}], [{"event": "PodEvicted", "action": "RestartJob"}], True, False),
            ([{"event": "TaskCompleted", "action": "CompleteJob"}], [], False, False),
        ],
    )
    def test_an_eviction_that_ends_a_job_fails_the_drain(self, simulate, conf, of_job, of_task, reported, fails):
        version = "batch.volcano.sh/v1alpha1"
        task = {"name": "w", "replicas": 1, "template": {"spec": pod_spec()}, "policies": of_task}
        job = stored(version, "Job", "train", {"tasks": [task], "policies": of_job})
        metadata = {
            "ownerReferences": [{"apiVersion": version, "kind": "Job", "name": "train", "controller": True}],
            "annotations": {"scheduling.k8s.io/group-name": "train-uid-train", "volcano.sh/task-spec": "w"},
        }
        dump = [node("a"), node("b"), job, running("train-w-0", "a", metadata=metadata, schedulerName="volcano")]
        end = simulate(dump, conf, "--drain=a")
        assert (end.fails, "triggers" in end.messages("NotSimulated")) == (fails, reported)
        assert not simulate(dump, conf, "--drain=b").findings

    def test_phases_that_never_settle_are_a_failure(self, simulate, conf, monkeypatch):
        monkeypatch.setattr(VolcanoSimulation, "_write_status", lambda _self: True)
        end = simulate([node("a")], conf, apply=[new_pod("web", schedulerName="volcano")])
        assert (end.fates, "limit of 10 idle sessions" in end.messages("Unsettled")) == ({"web": "a"}, True)
