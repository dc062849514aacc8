"""Reservations on full nodes, with Berth started as the chart starts it beside the real kube-scheduler."""

from __future__ import annotations

import itertools
import time

import pytest
import yaml

from e2e import berth, device_lab, races, volcano
from e2e.barriers import wait_for_nodes
from e2e.chart import CHART
from e2e.controlplane import ControlPlane, Options
from e2e.full_nodes import FullNodes, preempt, wait_for_room
from e2e.rivals import OURS, THEIRS
from e2e.volcano import eventually

VERSION = "scheduling.k8s.io/v1beta1"
_names = (f"full-{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def cluster():
    options = Options(
        kube_scheduler=True,
        kube_controller_manager=True,
        controllers=("daemonset-controller", "serviceaccount-controller"),
        feature_gates={"GenericWorkload": True},
        runtime_config={VERSION: "true"},
    )
    with ControlPlane(options) as running:
        running.nodes = running.add_nodes(6, cpu="1")
        header = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": "gangs"}}
        groups = ["scheduling.k8s.io", "scheduling.volcano.sh", "batch.volcano.sh"]
        rules = [{"apiGroups": groups, "resources": ["*"], "verbs": ["*"]}]
        rules += [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["list", "watch"]}]
        running.api.create({**header, "kind": "ClusterRole", "rules": rules})
        account = {"kind": "ServiceAccount", "namespace": berth.NAMESPACE, "name": berth.ACCOUNT}
        role = {"kind": "ClusterRole", "name": "gangs"}
        running.api.create({**header, "kind": "ClusterRoleBinding", "roleRef": role, "subjects": [account]})
        yield running


@pytest.fixture
def full(cluster):
    made = FullNodes(cluster, next(_names), cluster.nodes, places=1, backlog=12)
    yield made
    made.clear()
    eventually("no node is reserved", lambda: not made.reserved())


def start(cluster, *flags):
    return races.as_the_chart_starts_it(cluster, "--feature-gates=GenericWorkload=true", *flags)


def leads(running):
    return eventually("Berth leads", lambda: "Scheduling pods of" in running.log.rpartition("Berth has stopped")[2])


def hold_a_node(full):
    """Preempt a pod that does not end, and return its node."""
    full.api.create(full.pod("urgent-0", OURS, priorityClassName="urgent"))
    eventually("a pod is evicted", lambda: any("deletionTimestamp" in p["metadata"] for p in full.api.list(full.path)))
    (node,) = full.reserved()
    return node


@pytest.fixture(scope="class")
def running(cluster):
    """A leader under the chart's admission policy."""
    objects = yaml.safe_load_all((berth.ROOT / "deploy" / "berth.yaml").read_text())
    policies = [cluster.api.create(one) for one in objects if one and one["kind"].startswith("ValidatingAdmission")]
    with start(cluster) as leader:
        leads(leader)
        yield leader
        assert (len(policies), "Traceback" in leader.log) == (2, False)
    for policy in policies:
        cluster.api.delete(cluster.api.path(policy))


class TestOneLeader:
    def test_preemptors_get_their_room_within_the_limit(self, running, full):
        outcome = preempt(full, OURS, 5)
        assert outcome[:4] == (5, 0, 5, 2)

    def test_a_gang_gets_all_nodes(self, running, full):
        spec = {"priorityClassName": "urgent", "schedulingPolicy": {"gang": {"minCount": 6}}}
        metadata = {"name": "gang", "namespace": full.namespace}
        full.api.create({"apiVersion": VERSION, "kind": "PodGroup", "metadata": metadata, "spec": spec})
        assert preempt(full, OURS, 6, schedulingGroup={"podGroupName": "gang"})[:4] == (6, 0, 6, 6)

    def test_older_pods_of_higher_priority_are_bound_while_the_backlog_lasts(self, running, full):
        assert wait_for_room(full, OURS, 3, places=10)[:2] == (3, 0)

    def test_the_holder_and_a_pod_that_is_kept_off_are_told(self, running, full, capsys):
        node = hold_a_node(full)
        explained = device_lab.explain(full.cluster, running, f"{full.namespace}/urgent-0", capsys)
        assert f"{node} is reserved for pod {full.namespace}/urgent-0" in explained
        kept_off = device_lab.explain(full.cluster, running, f"{full.namespace}/waiting-0", capsys)
        assert f"{node} is reserved by scheduler berth for pod {full.namespace}/urgent-0" in kept_off
        reasons = lambda: {event["reason"] for event in berth.events(full.cluster, full.namespace, "urgent-0")}  # noqa: E731
        eventually("the event", lambda: "NodeReserved" in reasons())

    def test_kube_schedulers_pod_of_higher_priority_gets_the_node(self, running, full):
        node = hold_a_node(full)
        selector = {"kubernetes.io/hostname": node}
        top = full.pod("top", THEIRS, priorityClassName="system-cluster-critical", nodeSelector=selector)
        path = full.api.path(full.api.create(top))
        eventually("it is nominated", lambda: full.api.get(path)["status"].get("nominatedNodeName"))
        eventually("both are bound", lambda: full.bound("top") + full.bound("urgent") == 2)
        assert (full.api.get(path)["spec"]["nodeName"], berth.overcommitted(full.cluster)) == (node, {})

    def test_a_new_node_keeps_room_for_its_daemon_pod(self, running, cluster):
        api, namespace, pool = cluster.api, cluster.create_namespace(next(_names)), {"pool": "new"}
        agent = berth.pod("agent", namespace, scheduler="default-scheduler", cpu="500m", nodeSelector=pool)
        spec = {"selector": {"matchLabels": pool}, "template": {"metadata": {"labels": pool}, "spec": agent["spec"]}}
        daemons = api.create(
            {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": agent["metadata"], "spec": spec}
        )
        api.create_all(berth.pod(f"work-{i}", namespace, cpu="1", nodeSelector=pool) for i in range(20))
        eventually("the DaemonSet is seen", lambda: api.get(api.path(daemons))["status"].get("observedGeneration"))
        nodes = cluster.add_nodes(5, prefix="new", cpu="4", labels=pool)

        def bound(prefix):
            return sum(bool(n) for name, n in berth.placements(cluster, namespace).items() if name.startswith(prefix))

        eventually("the nodes are in use", lambda: bound("work") >= 15 and bound("agent") == 5)
        assert (bound("work"), berth.overcommitted(cluster)) == (15, {})
        for path in (api.path(daemons), *(f"/api/v1/nodes/{name}" for name in nodes)):
            api.delete(path)
        api.delete(f"/api/v1/namespaces/{namespace}/pods", grace=0)


def test_without_reservations_the_backlog_gets_the_room_of_older_pods(cluster, full):
    """The negative control."""
    with start(cluster, "--max-reserved-nodes=0") as running:
        leads(running)
        assert wait_for_room(full, OURS, 3, places=4)[:4] == (0, 0, 4, 0)


def test_a_shutdown_lifts_the_taint_and_the_next_process_adopts_one_that_a_crash_left(cluster, full):
    flags = "--leader-elect=false"
    with start(cluster, flags) as running:
        node = hold_a_node(full)
        assert (running.stop(), full.reserved()) == (0, [])
    with start(cluster, flags) as running:
        eventually("the node is reserved again", full.reserved)
        running.kill()
    with start(cluster, flags):
        eventually("the pod is bound", lambda: full.bound("urgent"))
        assert (berth.placements(cluster, full.namespace)["urgent-0"], full.removed) == (node, 1)
        eventually("the taint is lifted", lambda: not full.reserved())
    assert berth.overcommitted(cluster) == {}


def test_a_volcano_gang_reclaims_beside_the_backlog(cluster):
    api, namespace = cluster.api, cluster.create_namespace(next(_names))
    volcano.install_crds(cluster, CHART / "volcano" / "crds.yaml")
    conf = volcano.write_conf(cluster, volcano.DEFAULT_CONF.replace("backfill", "backfill, reclaim"))
    group = lambda name, size: {  # noqa: E731
        "apiVersion": volcano.API_VERSION,
        "kind": "PodGroup",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"minMember": size, "queue": name},
    }

    def add_gang(name, least, count):
        api.apply(
            {"apiVersion": volcano.API_VERSION, "kind": "Queue", "metadata": {"name": name}, "spec": {"weight": 1}}
        )
        api.patch(f"{volcano.QUEUES}/{name}/status", {"status": {"state": "Open"}}, kind="merge")
        api.create(group(name, least))
        for index in range(count):
            member = berth.pod(f"{name}-{index}", namespace, scheduler="volcano", cpu="1")
            member["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": name}
            api.create(member)

    with start(cluster, f"--volcano-conf={conf}", "--volcano-operator=false") as running:
        leads(running)
        add_gang("old", 1, 6)
        eventually("the nodes are full", lambda: all(berth.placements(cluster, namespace).values()))
        for index in range(6):
            api.patch(f"/api/v1/namespaces/{namespace}/pods/old-{index}/status", {"status": {"phase": "Running"}})
        full = FullNodes(cluster, next(_names), cluster.nodes, places=0, backlog=12)
        backlog, full.path, began = full.path, f"/api/v1/namespaces/{namespace}/pods", time.monotonic()
        add_gang("new", 2, 2)
        full.run_until(lambda: full.bound("new") == 2, 60)
        assert full.outcome("new", began)[:4] == (2, 0, 2, 2)
        api.delete(backlog, grace=0)
        full.clear()


def test_two_releases_do_not_wait_for_each_other(vacant):
    names = ("berth", "berth-batch")
    berth.grant(vacant)
    nodes = vacant.add_nodes(10, cpu="8")

    def release(name):
        config = berth.configuration(profiles=[{"schedulerName": name}])
        return berth.Berth(vacant, "--yield-timeout=1h", name=name, config=config)

    with release(names[0]), release(names[1]):
        wait_for_nodes(vacant, nodes[0], *names)
        vacant.api.create_all(berth.pod(f"big-{i}", "default", cpu="5", scheduler=names[i % 2]) for i in range(8))
        eventually("all are bound", lambda: all(berth.placements(vacant, "default").values()))
        assert berth.overcommitted(vacant) == {}
