"""Network topology and sub-groups on the real API server, with the chart's CRDs and roles.

Three racks have two nodes with 2 CPUs each, so a rack holds four pods. Racks a and b share a spine.
"""

import itertools
import json

import pytest

from e2e.berth import Berth, overcommitted, placements, pod
from e2e.controlplane import ControlPlane, HollowKubelet
from e2e.controlplane.api import ApiError
from e2e.test_volcano import DEFINITIONS, assert_clean_exit
from e2e.volcano import CRDS, DEFAULT_CONF, Workloads, eventually, grant_roles, install_crds, write_conf
from scheduler.api.volcano import GROUP_NAME
from scheduler.cli.main import main

CONF = f"{DEFAULT_CONF}      - name: network-topology-aware\n"
VERSION = "topology.volcano.sh/v1alpha1"
HYPER_NODES = f"/apis/{VERSION}/hypernodes"
IN_A_RACK = {"mode": "hard", "highestTierAllowed": 1}
NUMBERS = itertools.count()


def by_name(type_, *names):
    return [{"type": type_, "selector": {"exactMatch": {"name": name}}} for name in names]


def hyper_node(name, tier, members):
    spec = {"tier": tier, "tierName": {1: "rack", 2: "spine"}[tier], "members": members}
    return {"apiVersion": VERSION, "kind": "HyperNode", "metadata": {"name": name}, "spec": spec}


TREE = [
    hyper_node("a", 1, by_name("Node", "a-0", "a-1")),
    hyper_node("b", 1, [{"type": "Node", "selector": {"regexMatch": {"pattern": "^b-"}}}]),
    hyper_node("c", 1, [{"type": "Node", "selector": {"labelMatch": {"matchLabels": {"rack": "c"}}}}]),
    hyper_node("ab", 2, by_name("HyperNode", "a", "b")),
    hyper_node("cc", 2, by_name("HyperNode", "c")),
]


@pytest.fixture(scope="module")
def topology_cluster(helm):
    with ControlPlane() as cluster, HollowKubelet(cluster.api):
        grant_roles(cluster, helm, f"--set-file=volcano.conf={write_conf(cluster, CONF)}")
        for rack in "abc":
            cluster.add_nodes(2, prefix=rack, cpu="2", labels={"rack": rack})
        yield cluster


class Racks(Workloads):
    def racks(self, prefix):
        """Return the sorted racks of the bound pods whose name starts with the prefix, such as "aab"."""
        nodes = placements(self._cluster, self.namespace)
        return "".join(sorted(node[:1] for name, node in nodes.items() if name.startswith(prefix)))

    def occupy(self, *nodes):
        """Take one CPU of each node, with the pods other-0, other-1, ..."""
        for number, node in enumerate(nodes):
            self.api.create(pod(f"other-{number}", self.namespace, cpu="1", nodeName=node))

    def parts(self, group, count, size, **spec):
        """Create a group of `count` sub-groups that each need a rack. Pod names start with `group-part`."""
        policy = {"name": "part", "subGroupSize": size, "minSubGroups": count, "matchLabelKeys": ["part"]}
        self.group(group, count * size, subGroupPolicy=[policy | {"networkTopology": IN_A_RACK}], **spec)
        for index, part in itertools.product(range(size), range(count)):
            member = pod(f"{group}-{part}-{index}", self.namespace, scheduler="volcano", cpu="1")
            member["metadata"] |= {"annotations": {GROUP_NAME: group}, "labels": {"part": str(part)}}
            self.api.create(member)


@pytest.fixture
def work(topology_cluster):
    install_crds(topology_cluster, CRDS)
    for item in TREE:
        topology_cluster.api.create(item)
    work = Racks(topology_cluster, topology_cluster.create_namespace(f"racks-{next(NUMBERS)}"))
    yield work
    surplus = overcommitted(topology_cluster)
    work.api.delete(work.pods, grace=0)
    work.api.delete(work.groups)
    work.api.delete(HYPER_NODES)
    assert not surplus


def start(cluster, name, conf=CONF):
    return Berth(cluster, f"--volcano-conf={write_conf(cluster, conf)}", name=name)


def test_the_crds_default_and_validate(work):
    spec = work.group("g", 1, networkTopology={}, subGroupPolicy=[{"name": "p", "networkTopology": {}}])["spec"]
    assert spec["networkTopology"] == {"mode": "hard"}
    assert spec["subGroupPolicy"] == [
        {"name": "p", "subGroupSize": 1, "minSubGroups": 0, "networkTopology": {"mode": "hard"}}
    ]
    for fields, message in [
        ({"networkTopology": {"mode": "Hard"}}, "Unsupported value"),
        ({"subGroupPolicy": [{"subGroupSize": 0}]}, "subGroupSize"),
        ({"subGroupPolicy": [{"networkTopology": IN_A_RACK | {"highestTierName": "rack"}}]}, "set either"),
    ]:
        with pytest.raises(ApiError, match=message):
            work.group("bad", 1, **fields)
    for selector in ({}, {"exactMatch": {"name": "n"}, "regexMatch": {"pattern": "n"}}):
        with pytest.raises(ApiError, match="selector"):
            work.api.create(hyper_node("bad", 1, [{"type": "Node", "selector": selector}]))


def test_hard_and_soft_groups(topology_cluster, work):
    work.occupy("a-0", "b-0", "c-0")
    with start(topology_cluster, "modes") as berth:
        work.gang("hard", 4, networkTopology=IN_A_RACK)
        work.wait_for_condition(f"{work.groups}/hard", "Unschedulable")
        work.gang("soft", 4, networkTopology={"mode": "soft"})
        work.wait_for_phase("soft", "Running", running=4)
        assert (set(work.racks("soft")), work.racks("hard")) == ({"a", "b"}, "")
        work.api.delete(f"{work.pods}/other-2", grace=0)
        work.wait_for_phase("hard", "Running", running=4)
        assert work.racks("hard") == "cccc"
        assert_clean_exit(berth)


def test_each_sub_group_gets_a_rack_of_one_spine(topology_cluster, work):
    work.occupy("a-0", "b-0")
    with start(topology_cluster, "parts") as berth:
        work.parts("job", 2, 3, networkTopology={"highestTierName": "spine"})
        work.wait_for_phase("job", "Running", running=6)
        assert {work.racks("job-0"), work.racks("job-1")} == {"aaa", "bbb"}
        assert_clean_exit(berth)


def test_a_replaced_pod_waits_for_its_rack_also_after_a_restart(topology_cluster, work):
    def replace_while_the_rack_is_full(old, new):
        node = placements(topology_cluster, work.namespace)[f"gang-{old}"]
        work.api.delete(f"{work.pods}/gang-{old}", grace=0)
        work.occupy(node)
        work.members("gang", 1, first=new)

    def assert_waits_and_returns(new):
        work.wait_for_condition(f"{work.pods}/gang-{new}", "Unschedulable")
        assert work.racks("gang") == rack * 3
        work.api.delete(f"{work.pods}/other-0", grace=0)
        eventually("the pod is bound", lambda: work.bound(f"gang-{new}"))
        assert work.racks("gang") == rack * 4

    with start(topology_cluster, "first"):
        work.gang("gang", 4, networkTopology=IN_A_RACK)
        work.wait_for_phase("gang", "Running", running=4)
        rack = work.racks("gang")[0]
        replace_while_the_rack_is_full(0, 4)
        assert_waits_and_returns(4)
    replace_while_the_rack_is_full(1, 5)
    with start(topology_cluster, "second") as berth:
        assert_waits_and_returns(5)
        assert_clean_exit(berth)


def test_gangpreempt_frees_one_spine_and_evicts_no_more_after_a_restart(topology_cluster, work):
    conf = CONF.replace("backfill", "gangpreempt")
    work.api.apply(
        {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "top"}, "value": 9}
    )

    def victims():
        pods = work.api.list(work.pods)
        return "".join(sorted(one["spec"]["nodeName"][0] for one in pods if "deletionTimestamp" in one["metadata"]))

    def set_finalizers(*finalizers):
        for number in range(12):
            work.api.patch(f"{work.pods}/low-{number}", {"metadata": {"finalizers": finalizers}}, kind="merge")

    with start(topology_cluster, "evicting", conf):
        work.gang("low", 12)
        work.wait_for_phase("low", "Running", running=12)
        set_finalizers("example.com/slow")
        work.parts("job", 2, 3, networkTopology={"highestTierName": "spine"}, priorityClassName="top")
        eventually("the group is nominated", lambda: str(work.api.list(work.pods)).count("'nominatedNodeName'") == 6)
        eventually("the spine's pods are evicted", lambda: victims() == "aaaabbbb")
        work.wait_for_event("low", "Evict: gangpreempt")
    with start(topology_cluster, "resuming", conf) as berth:
        work.gang("probe", 1, minResources={"cpu": "99"})
        work.wait_for_phase("probe", "Pending")
        assert victims() == "aaaabbbb"
        set_finalizers()
        work.wait_for_phase("job", "Running", running=6)
        assert ({work.racks("job-0"), work.racks("job-1")}, work.racks("low")) == ({"aaa", "bbb"}, "cccc")
        assert_clean_exit(berth)


def test_an_edited_hyper_node_or_node_label_wakes_a_waiting_group(topology_cluster, work):
    work.api.delete(f"{HYPER_NODES}/b")
    work.api.delete(f"{HYPER_NODES}/ab")
    with start(topology_cluster, "edits") as berth:
        work.gang("first", 6, networkTopology=IN_A_RACK)
        work.wait_for_condition(f"{work.groups}/first", "Unschedulable")
        work.api.patch(f"{HYPER_NODES}/a", {"spec": {"members": by_name("Node", "a-0", "a-1", "b-0")}}, kind="merge")
        work.wait_for_phase("first", "Running", running=6)
        assert work.racks("first") == "aaaabb"

        work.gang("second", 6, networkTopology=IN_A_RACK)
        work.wait_for_condition(f"{work.groups}/second", "Unschedulable")
        work.api.patch("/api/v1/nodes/b-1", {"metadata": {"labels": {"rack": "c"}}})
        work.wait_for_phase("second", "Running", running=6)
        work.api.patch("/api/v1/nodes/b-1", {"metadata": {"labels": {"rack": "b"}}})
        assert_clean_exit(berth)


def test_a_broken_tree_holds_only_the_groups_that_need_it(topology_cluster, work):
    work.api.patch(f"{HYPER_NODES}/ab", {"spec": {"members": by_name("HyperNode", "a", "typo")}}, kind="merge")
    with start(topology_cluster, "broken") as berth:
        work.gang("wide", 5, networkTopology={"highestTierAllowed": 2})
        work.wait_for_condition(f"{work.groups}/wide", "its member typo does not exist")
        work.group("narrow", 2, networkTopology=IN_A_RACK)
        work.members("narrow", 2, nodeSelector={"rack": "c"})
        work.gang("plain", 2)
        for name in ("narrow", "plain"):
            work.wait_for_phase(name, "Running", running=2)
        assert work.racks("wide") == ""
        work.api.patch(f"{HYPER_NODES}/ab", {"spec": TREE[3]["spec"]}, kind="merge")
        work.wait_for_phase("wide", "Running", running=5)
        assert set(work.racks("wide")) == {"a", "b"}
        assert_clean_exit(berth)


def test_a_missing_crd_holds_only_hard_groups(topology_cluster, work):
    work.api.delete(f"{DEFINITIONS}/hypernodes.topology.volcano.sh")
    eventually("the CRD is gone", lambda: len(work.api.list(DEFINITIONS)) == 2)
    with start(topology_cluster, "no-crd") as berth:
        work.gang("hard", 2, networkTopology=IN_A_RACK)
        work.gang("plain", 2)
        work.wait_for_phase("plain", "Running", running=2)
        work.wait_for_condition(f"{work.groups}/hard", "install its CustomResourceDefinition")
        assert work.racks("hard") == ""
        install_crds(topology_cluster, CRDS)
        for item in TREE:
            work.api.create(item)
        work.wait_for_phase("hard", "Running", running=2)
        assert_clean_exit(berth)


def test_a_reload_without_the_permission_says_so_and_holds_only_hard_groups(topology_cluster, work, helm):
    def watches():
        lines = topology_cluster.api.raw("GET", "/metrics").decode().splitlines()
        ours = (line for line in lines if line.startswith("apiserver_longrunning_requests") and '"hypernodes"' in line)
        return sum(int(line.rpartition(" ")[2]) for line in ours)

    grant_roles(topology_cluster, helm)
    with start(topology_cluster, "reload", DEFAULT_CONF) as berth:
        work.gang("before", 1)
        work.wait_for_phase("before", "Running")
        assert "hypernodes" not in berth.log
        conf = write_conf(topology_cluster, CONF)
        eventually("the log names the fix", lambda: "berth config rbac" in berth.log)
        work.gang("hard", 4, networkTopology=IN_A_RACK)
        work.gang("plain", 1)
        work.wait_for_phase("plain", "Running")
        work.wait_for_condition(f"{work.groups}/hard", "berth config rbac")
        grant_roles(topology_cluster, helm, f"--set-file=volcano.conf={conf}")
        work.wait_for_phase("hard", "Running", running=4)
        assert len(set(work.racks("hard"))) == 1
        eventually("the watch is open", lambda: watches() == 1)
        write_conf(topology_cluster, DEFAULT_CONF)
        eventually("the watch has ended", lambda: watches() == 0)
        assert berth.stop() == 0


def test_the_cluster_and_its_snapshot_simulate_the_real_decision(topology_cluster, work, tmp_path, capsys):
    work.occupy("a-0", "b-1", "c-0", "c-0")
    work.parts("job", 2, 3, networkTopology={"highestTierAllowed": 2})
    work.group("late", 3, networkTopology=IN_A_RACK)
    work.members("late", 3, cpu="700m", nodeSelector={"rack": "c"})  # Only two fit.
    conf, snapshot = f"--volcano-conf={write_conf(topology_cluster, CONF)}", tmp_path / "cluster.tar.zst"
    live = ["--from-cluster", f"--kubeconfig={topology_cluster.kubeconfig()}"]

    def simulated(*flags):
        assert main(["simulate", conf, "-o", "json", *flags]) == 0
        pods = json.loads(capsys.readouterr().out)["decisions"]
        racks = {each["pod"].partition("/")[2]: (each.get("node") or "")[:1] for each in pods}
        return sorted("".join(racks[f"{name}-{index}"] for index in range(3)) for name in ("job-0", "job-1", "late"))

    assert main(["simulate", conf, *live, f"--snapshot={snapshot}"]) == 0
    expected = simulated(*live)
    assert simulated("-f", str(snapshot)) == expected == ["", "aaa", "bbb"]
    with start(topology_cluster, "real") as berth:
        work.wait_for_phase("job", "Running", running=6)
        work.wait_for_condition(f"{work.groups}/late", "Unschedulable")
        assert sorted(map(work.racks, ("job-0", "job-1", "late"))) == expected
        assert_clean_exit(berth)
