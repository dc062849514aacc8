"""Gangs and queues on the real API server, under the chart's roles. The cluster has two nodes with 2 CPUs each."""

import itertools
import json

import pytest

from e2e.berth import Berth, configuration, events, overcommitted, pod
from e2e.chart import CHART
from e2e.controlplane import ControlPlane, HollowKubelet
from e2e.volcano import CRDS, DEFAULT_CONF, QUEUES, Workloads, eventually, grant_roles, install_crds, start, write_conf
from scheduler import sdk
from scheduler.api.volcano import API_VERSION, COOLDOWN_TIME, GROUP_MIN_MEMBER, QUEUE_NAME, TOPOLOGY_MODE, TOPOLOGY_TIER

RBAC = "rbac.authorization.k8s.io"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
JOB_VERSION = "batch.volcano.sh/v1alpha1"
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def volcano_cluster(helm):
    with ControlPlane() as cluster, HollowKubelet(cluster.api):
        grant_roles(cluster, helm)
        create(cluster, "scheduling.k8s.io/v1", "PriorityClass", "high", value=1000)
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "system:monitoring"}
        account = {"kind": "ServiceAccount", "namespace": "default", "name": "default"}
        create(cluster, f"{RBAC}/v1", "ClusterRoleBinding", "scraper", roleRef=role, subjects=[account])
        install_crds(cluster, CHART / "crds" / "schedulerprofiles.yaml")
        cluster.add_nodes(2, cpu="2")
        yield cluster


@pytest.fixture
def work(volcano_cluster):
    install_crds(volcano_cluster, CRDS)
    work = Workloads(volcano_cluster, volcano_cluster.create_namespace(f"gangs-{next(NUMBERS)}"))
    yield work
    surplus = overcommitted(volcano_cluster)
    work.api.delete(work.pods, grace=0)
    work.api.delete(work.groups)
    assert not surplus


def create(cluster, version, kind, name, **fields):
    return cluster.api.create({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields})


def assert_clean_exit(berth):
    assert berth.stop() == 0
    assert not [line for line in berth.log.splitlines() if "forbidden" in line or "Traceback" in line]


@pytest.fixture(scope="class")
def berth(volcano_cluster):
    install_crds(volcano_cluster, CRDS)
    with start(volcano_cluster, "shared") as berth:
        yield berth
        assert_clean_exit(berth)


@pytest.mark.usefixtures("berth")
class TestOneProcess:
    def test_gang_binds_only_when_an_ordinary_pod_makes_room(self, work):
        work.api.create(pod("plain", work.namespace, cpu="1"))
        eventually("the ordinary pod is bound", lambda: work.bound("plain"))
        work.gang("gang", 4)
        message = "1/4 tasks in gang unschedulable: pod group is not ready, 4 Pending, 4 minAvailable"
        work.wait_for_condition(f"{work.groups}/gang", message)
        # Pods created in the same second are ordered by UID, so any of them can be the one without a place.
        eventually("three would fit", lambda: str(work.api.list(work.pods)).count("once minAvailable is") == 3)
        work.wait_for_event("gang", "Unschedulable: 4/4 tasks in gang unschedulable")
        assert work.bound("gang") == 0

        work.api.delete(f"{work.pods}/plain")
        work.wait_for_phase("gang", "Running", running=4)
        work.wait_for_event("gang", "Scheduled: pod group is ready")
        work.wait_for_event("gang-0", "Scheduled: Successfully assigned")
        work.api.create(pod("late", work.namespace, cpu="1"))
        work.wait_for_condition(f"{work.pods}/late", "Insufficient cpu")

        for number in range(4):
            work.api.patch(f"{work.pods}/gang-{number}/status", {"status": {"phase": "Succeeded"}})
        work.wait_for_phase("gang", "Completed", succeeded=4)
        eventually("the finished gang's room is used", lambda: work.bound("late"))

    def test_queue_admits_groups_before_their_pods_exist(self, volcano_cluster, work, berth):
        token = volcano_cluster.service_account_token("default", "default")
        create(volcano_cluster, API_VERSION, "Queue", "team", spec={"capability": {"cpu": 2}})
        work.group("first", 2, queue="team", minResources={"cpu": 2})
        work.wait_for_phase("first", "Inqueue")
        work.group("second", 2, queue="team", minResources={"cpu": 2})
        work.wait_for_event("second", "queue resource quota insufficient")
        work.members("first", 2)
        allocated = {"cpu": "2", "memory": "0", "pods": "2"}
        work.wait_for_status(f"{QUEUES}/team", state="Open", running=1, pending=1, allocated=allocated)
        assert 'volcano_queue_allocated_milli_cpu{queue_name="team"} 2000' in berth.get("/metrics", token=token)[1]

        work.api.delete(work.pods, grace=0)
        work.api.delete(f"{work.groups}/first")
        work.wait_for_phase("second", "Inqueue")
        work.api.delete(f"{QUEUES}/team")
        eventually("the queue's series end", lambda: '"team"' not in berth.get("/metrics", token=token)[1])

    def test_faulty_and_foreign_groups_affect_nothing_else(self, volcano_cluster, work):
        work.members("foreign", 1, scheduler="other")
        work.members("orphan", 1)
        work.wait_for_condition(f"{work.pods}/orphan-0", "orphan does not exist")  # so the foreign pod is known too
        foreign = work.group("foreign", 1)
        work.gang("lost", 1, queue="later")
        work.gang("huge", 1, minResources={"memory": "9Ei"})
        work.gang("good", 2)
        work.wait_for_event("lost", 'QueueNotFound: queue "later" does not exist')
        work.wait_for_condition(f"{work.pods}/huge-0", "minResources")
        work.wait_for_phase("good", "Running")
        assert work.bound("") == 2
        create(volcano_cluster, API_VERSION, "Queue", "later", spec={})
        work.wait_for_phase("lost", "Running")
        assert work.api.get(f"{work.groups}/foreign") == foreign

    def test_operator_groups_pods_beside_the_profile_operator(self, volcano_cluster, work):
        bare = work.api.create(pod("bare", work.namespace, scheduler="volcano"))
        eventually("the bare pod is bound", lambda: work.bound("bare"))
        work.wait_for_phase(f"podgroup-{bare['metadata']['uid']}", "Running")

        member = pod("job-0", work.namespace, scheduler="volcano", restartPolicy="Never")
        meta = {"name": "job", "namespace": work.namespace, "annotations": {GROUP_MIN_MEMBER: "2"}}
        job = create(volcano_cluster, "batch/v1", "Job", "", metadata=meta, spec={"template": {"spec": member["spec"]}})
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": job["metadata"]["uid"]}
        member["metadata"]["ownerReferences"] = [{**owner, "controller": True}]
        work.api.create(member)
        work.wait_for_event(f"podgroup-{owner['uid']}", "1 Pending, 2 minAvailable")
        member["metadata"]["name"] = "job-1"
        work.api.create(member)
        work.wait_for_phase(f"podgroup-{owner['uid']}", "Running", running=2)
        work.api.delete(work.pods, grace=0)
        eventually("the empty groups are deleted", lambda: not work.api.list(work.groups))

        create(volcano_cluster, "berth.dev/v1alpha1", "SchedulerProfile", "extra", spec={"schedulerName": "berth"})
        work.wait_for_condition("/apis/berth.dev/v1alpha1/schedulerprofiles/extra", "True")

    def test_scheduled_is_the_newest_condition_after_a_recovery(self, work):
        def newest():
            conditions = work.api.get(f"{work.groups}/gang")["status"]["conditions"]
            return max(conditions, key=lambda each: each["lastTransitionTime"])["type"]

        work.gang("gang", 2)
        work.wait_for_phase("gang", "Running", running=2)
        for lost in range(2):
            work.api.delete(f"{work.pods}/gang-{lost}", grace=0)
            eventually("Unschedulable is the newest", lambda: newest() == "Unschedulable")
            work.members("gang", 1, first=lost + 2)
            work.wait_for_phase("gang", "Running", running=2)
            assert newest() == "Scheduled"
        recovered = work.api.get(f"{work.groups}/gang")
        work.gang("later", 1)
        work.wait_for_phase("later", "Running", running=1)
        assert work.api.get(f"{work.groups}/gang") == recovered

    def test_operator_and_simulation_agree_on_a_bare_pods_group(self, volcano_cluster, work):
        queue = create(volcano_cluster, API_VERSION, "Queue", "unused", spec={})
        path = f"/api/v1/namespaces/{work.namespace}"
        work.api.patch(path, {"metadata": {"annotations": {QUEUE_NAME: "unused"}}})
        bare = pod("bare", work.namespace, scheduler="volcano")
        objects = [work.api.get(path), queue, work.api.get("/api/v1/nodes/node-0"), bare]
        (simulated,) = sdk.simulate(objects, volcano_conf=CHART / "volcano" / "scheduler.conf").volcano.groups
        work.api.create(bare)
        eventually("the bare pod is bound", lambda: work.bound("bare"))
        assert [group["spec"]["queue"] for group in work.api.list(work.groups)] == [simulated.queue] == ["default"]
        work.api.delete(f"{QUEUES}/unused")

    def test_operator_copies_the_topology_and_the_cooldown(self, work):
        bare = pod("bare", work.namespace, scheduler="volcano")
        bare["metadata"]["annotations"] = {TOPOLOGY_MODE: "Soft", TOPOLOGY_TIER: "2", COOLDOWN_TIME: "1m"}
        work.api.create(bare)
        (group,) = eventually("the group exists", lambda: work.api.list(work.groups))
        assert group["spec"]["networkTopology"] == {"mode": "soft", "highestTierAllowed": 2}
        assert group["metadata"]["annotations"][COOLDOWN_TIME] == "1m"

    def test_reload_enables_preemption_and_survives_a_bad_file(self, volcano_cluster, work, berth):
        write_conf(volcano_cluster, "actions: shuffle")
        eventually("the file is rejected", lambda: "shuffle" in berth.log)
        work.group("low", 1)
        work.members("low", 4)
        work.wait_for_phase("low", "Running", running=4)
        work.gang("urgent", 2, priorityClassName="high")
        work.wait_for_condition(f"{work.groups}/urgent", "2 Pending")
        assert work.bound("low") == 4

        write_conf(volcano_cluster, DEFAULT_CONF.replace("backfill", "preempt, backfill"))
        work.wait_for_phase("urgent", "Running", running=2)
        work.wait_for_event("low", "Evict: preempt")
        assert work.bound("low") == 2


def test_a_fault_in_the_hierarchy_holds_only_its_own_groups(volcano_cluster, work):
    conf = write_conf(volcano_cluster, DEFAULT_CONF.replace("proportion", "capacity\n        enableHierarchy: true"))
    with Berth(volcano_cluster, f"--volcano-conf={conf}", name="tree") as berth:
        create(volcano_cluster, API_VERSION, "Queue", "loop", spec={"parent": "loop"})
        work.gang("top", 1, queue="root")
        work.gang("looped", 1, queue="loop")
        work.wait_for_condition(f"{work.groups}/top", "is not a leaf")
        work.wait_for_condition(f"{work.pods}/looped-0", "form a cycle")
        eventually("the queue's event", lambda: "form a cycle" in str(events(volcano_cluster, "default", "loop")))
        work.gang("good", 2)
        work.wait_for_phase("good", "Running")
        assert work.bound("") == 2
        work.api.delete(f"{QUEUES}/loop")
        assert_clean_exit(berth)


def test_a_restart_during_a_preemption_evicts_no_more_pods(volcano_cluster, work):
    flag = f"--volcano-conf={write_conf(volcano_cluster, DEFAULT_CONF.replace('backfill', 'preempt'))}"

    def victims():
        return [one["metadata"]["name"] for one in work.api.list(work.pods) if "deletionTimestamp" in one["metadata"]]

    def set_finalizers(*finalizers):
        for number in range(4):
            work.api.patch(f"{work.pods}/low-{number}", {"metadata": {"finalizers": finalizers}}, kind="merge")

    with Berth(volcano_cluster, flag, name="before"):
        work.gang("low", 4)
        work.wait_for_phase("low", "Running", running=4)
        set_finalizers("example.com/slow")
        work.gang("urgent", 2, priorityClassName="high")
        eventually("two pods are evicted", lambda: len(victims()) == 2)
        eventually("the gang is nominated", lambda: str(work.api.list(work.pods)).count("'nominatedNodeName'") == 2)
    work.members("low", 2, first=4)
    with Berth(volcano_cluster, flag, name="after") as berth:
        work.wait_for_condition(f"{work.pods}/low-4", "PodScheduled")
        set_finalizers()
        work.wait_for_phase("urgent", "Running", running=2)
        assert (work.bound("low-4"), work.bound("low-5"), work.bound("low")) == (0, 0, 2)
        assert_clean_exit(berth)


def test_a_pod_whose_nominated_node_is_gone_preempts_again(volcano_cluster, work):
    work.gang("low", 4)
    work.gang("urgent", 1, priorityClassName="high", queue="soon")
    work.api.patch(f"{work.pods}/urgent-0/status", {"status": {"nominatedNodeName": "gone"}})
    conf = write_conf(volcano_cluster, DEFAULT_CONF.replace("backfill", "preempt"))
    with Berth(volcano_cluster, f"--volcano-conf={conf}", name="nominated") as berth:
        work.wait_for_phase("low", "Running", running=4)
        work.api.patch(f"{work.groups}/urgent", {"spec": {"queue": "default"}}, kind="merge")
        work.wait_for_phase("urgent", "Running")
        assert work.bound("low") == 3
        assert_clean_exit(berth)


def test_pods_are_told_that_their_vendors_plugin_does_not_run(volcano_cluster, work):
    conf = write_conf(volcano_cluster, DEFAULT_CONF.replace("name: binpack", "name: xgpu"))
    with Berth(volcano_cluster, f"--volcano-conf={conf}", name="vendor") as berth:
        gpu = {"name": "c", "image": "app", "resources": {"limits": {"nvidia.com/gpu": "1"}}}
        work.group("gpu", 1)
        work.members("gpu", 1, containers=[gpu])
        work.wait_for_event("gpu-0", "UnsupportedPlugin: Berth does not run the vendor plugin xgpu")
        assert_clean_exit(berth)


@pytest.fixture
def add_job(volcano_cluster, work, tmp_path):
    """Serve Volcano's Jobs, and return a function that creates one with its PodGroup, as Volcano's controller does."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]
    names = {"kind": "Job", "plural": "jobs"}
    spec = {"group": "batch.volcano.sh", "scope": "Namespaced", "names": names, "versions": versions}
    header = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    (tmp_path / "crd").write_text(json.dumps({**header, "metadata": {"name": "jobs.batch.volcano.sh"}, "spec": spec}))
    install_crds(volcano_cluster, tmp_path / "crd")

    def add(name, scheduler, **template):
        meta = {"name": name, "namespace": work.namespace}
        spec = {"schedulerName": scheduler, "tasks": [{"replicas": 1, "template": {"spec": template}}]}
        job = create(volcano_cluster, JOB_VERSION, "Job", "", metadata=meta, spec=spec)
        meta["ownerReferences"] = [
            {"apiVersion": JOB_VERSION, "kind": "Job", "name": name, "uid": job["metadata"]["uid"]}
        ]
        return create(volcano_cluster, API_VERSION, "PodGroup", "", metadata=meta, spec={"minMember": 1})

    yield add
    work.api.delete(f"{DEFINITIONS}/jobs.batch.volcano.sh")
    eventually("the CRD is gone", lambda: "jobs.batch.volcano.sh" not in str(work.api.list(DEFINITIONS)))


def test_jobs_that_name_another_scheduler_are_enqueued(volcano_cluster, work, add_job):
    foreign = add_job("foreign", "volcano", schedulerName="second-volcano")
    add_job("template", "other", schedulerName="volcano")
    add_job("plain", "default-scheduler")
    with start(volcano_cluster, "jobs") as berth:
        work.wait_for_phase("template", "Inqueue")
        work.wait_for_phase("plain", "Inqueue")
        work.members("template", 1)
        work.members("plain", 1, scheduler="default-scheduler", nodeName="node-0")
        work.wait_for_phase("template", "Running")
        work.wait_for_phase("plain", "Running")
        assert work.api.get(f"{work.groups}/foreign") == foreign
        assert_clean_exit(berth)


@pytest.mark.long
def test_a_job_is_enqueued_if_no_other_volcano_answers(volcano_cluster, work, add_job):
    add_job("answered", "second-volcano")
    answered = work.api.patch(f"{work.groups}/answered", {"status": {"phase": "Pending"}}, kind="merge")
    add_job("unanswered", "other")
    with start(volcano_cluster, "patient") as berth:
        work.wait_for_phase("unanswered", "Inqueue")
        assert work.api.get(f"{work.groups}/answered") == answered
        assert_clean_exit(berth)


def test_crds_installed_after_the_start(volcano_cluster, work):
    for plural in ("podgroups", "queues"):
        work.api.delete(f"{DEFINITIONS}/{plural}.scheduling.volcano.sh")
    eventually("the CRDs are gone", lambda: ".scheduling.volcano.sh" not in str(work.api.list(DEFINITIONS)))
    with start(volcano_cluster, "early") as berth:
        work.api.create(pod("bare", work.namespace, scheduler="volcano"))
        work.api.create(pod("plain", work.namespace))
        eventually("the ordinary pod is bound", lambda: work.bound("plain"))
        work.wait_for_condition(f"{work.pods}/bare", "install its CustomResourceDefinition")
        install_crds(volcano_cluster, CRDS)
        eventually("the bare pod is bound", lambda: work.bound("bare"))
        eventually("the queues", lambda: {q["metadata"]["name"] for q in work.api.list(QUEUES)} == {"root", "default"})
        work.wait_for_status(f"{QUEUES}/default", state="Open", running=1)
        assert_clean_exit(berth)


def test_standby_writes_nothing_and_completes_a_half_bound_gang_first(volcano_cluster, work):
    work.api.apply({"apiVersion": API_VERSION, "kind": "Queue", "metadata": {"name": "default"}, "spec": {}})
    work.api.patch(f"{QUEUES}/default/status", {"status": {"state": "Open"}}, kind="merge")
    work.gang("rival", 2, priorityClassName="high")
    work.api.create(pod("plain", work.namespace, cpu="1"))
    work.api.create(pod("bare", work.namespace, scheduler="volcano"))
    work.group("half", 4)  # the previous leader stopped even before it wrote Inqueue
    work.members("half", 2, nodeName="node-0")
    work.members("half", 2, first=2)
    groups = work.api.list(work.groups)
    meta, held = {"name": "berth", "namespace": "kube-system"}, {"holderIdentity": "old", "leaseDurationSeconds": 3600}
    lease = create(volcano_cluster, "coordination.k8s.io/v1", "Lease", "", metadata=meta, spec=held)
    election = {"resourceName": "berth", "leaseDuration": "120s", "renewDeadline": "60s", "retryPeriod": "1s"}
    with start(volcano_cluster, "standby", configuration(leaderElection=election)) as berth:
        eventually("the standby has the groups", lambda: "Watching podgroups" in berth.log)
        assert (work.api.list(work.groups), work.bound("")) == (groups, 2)
        work.api.patch(work.api.path(lease), {"spec": {"holderIdentity": ""}})
        work.wait_for_phase("half", "Running", running=4)
        eventually("the bare pod has a group", lambda: len(work.api.list(work.groups)) == 3)
        assert work.bound("") == 4
        assert_clean_exit(berth)
