"""`berth explain podgroup` and `berth simulate` treat the three kinds of gang alike."""

import json
import re

import pytest

from scheduler.server.page.document import unpacked
from tests.advice.pods import priority_class, workload
from tests.gangs.explain.inputs import (
    COSCHEDULING,
    FLAGS,
    KINDS,
    KUBERNETES,
    RACK,
    VOLCANO,
    gang,
    helps,
    member,
    node,
    pod,
    pod_group,
)
from tests.simulate.devices.gpus import DRIVER, device_class, manifest, template

every_kind = pytest.mark.parametrize("kind", KINDS)
NODES = [node("n0", 3), node("n1", 3)]


@every_kind
def test_a_gang_is_explained_without_flags(berth, kind):
    view = berth.explain([*NODES, *gang(kind, "g", 3, cpu=2)])
    assert (view["apiGroup"], view["result"], view["minMember"], view["fit"]) == (kind, "Unschedulable", 3, 2)
    assert view["sentence"] == "default/g cannot start: it needs 3 members, and 2 found room"
    assert view["facts"][0] == "Beside 2 other members, g-2 fits on none of 2 nodes: both lack CPU"
    assert [(one["state"], one["count"]) for one in view["members"]] == [("Fits", 2), ("Unschedulable", 1)]
    assert list(helps(view).values()) == [
        {"cpu": "1500m", "member": "g-0"},
        {"like": "n0", "count": "1"},
        {"minCount" if kind == KUBERNETES else "minMember": "2"},
    ]
    assert view["helps"][-1]["sentence"].endswith("from 3 to 2, which leaves 1 member pending")
    assumed = {KUBERNETES: "GenericWorkload=true for", COSCHEDULING: "plugin Coscheduling", VOLCANO: "default conf"}
    assert [one for one, text in assumed.items() if text in berth.err] == [kind]


@every_kind
def test_given_settings_replace_the_assumptions(berth, kind):
    assert berth.explain([*NODES, *gang(kind, "g", 2)], "g", *FLAGS[kind])["result"] == "Admitted"
    assert "Assuming" not in berth.err


def test_settings_that_lack_the_kind_are_an_error(berth):
    path = berth.file([*NODES, *gang(KUBERNETES, "g", 2), *gang(COSCHEDULING, "c", 2)])
    assert berth.run("explain", "pg", "g", "-f", path, "--feature-gates=GenericWorkload=false") == 1
    assert "needs --feature-gates GenericWorkload=true" in berth.err
    config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    plain = berth.file(config, "config.json")
    assert berth.run("explain", "pg", "c", "-f", path, "--config", plain) == 1
    assert "needs a --config that enables the plugin Coscheduling" in berth.err


def test_groups_of_two_kinds_with_one_name_need_the_api_group(berth):
    other = [pod_group(COSCHEDULING, "g", 1), member(COSCHEDULING, "g", "other")]
    path = berth.file([*NODES, *gang(KUBERNETES, "g", 9), *other])
    assert berth.run("explain", "pg", "g", "-f", path) == 1
    assert "in each of scheduling.k8s.io and scheduling.x-k8s.io: name the kind" in berth.err
    assert berth.json("explain", f"podgroups.{KUBERNETES}", "g", "-f", path)["result"] == "Unschedulable"
    assert berth.json("explain", f"pg.{COSCHEDULING}/g", "-f", path)["result"] == "Admitted"
    assert berth.run("explain", f"pg.{VOLCANO}/g", "-f", path) == 1
    assert berth.run("explain", "pg/typo", "-f", path) == 1
    assert "no PodGroup default/typo; it has default/g" in berth.err


@every_kind
def test_simulate_explains_a_gang_once_and_gives_its_members_the_changes_that_place_all(berth, kind):
    manifests = [*NODES, *gang(kind, "g", 3, cpu=2), pod("large", 4)]
    result = berth.simulate(kind, manifests)
    (view,) = result["podGroups"]
    assert helps(view)["addNode"] == {"like": "n0", "count": "1"}
    decisions = {one["pod"]: one for one in result["decisions"]}
    assert decisions.pop("default/large")["whyNot"]["helps"]
    for one in decisions.values():
        assert (one["podGroup"], one["whyNot"]["sentence"]) == ("default/g", f"PodGroup {view['sentence']}")
        assert [each["kind"] for each in one["whyNot"]["helps"]] == ["lowerRequests", "addNode"]
    for output in ("table", "wide"):
        assert berth.run("simulate", "-f", berth.file(manifests), "-o", output, *FLAGS[kind]) == 0
        assert berth.out.count("adding 1 node like n0") == 1
    assert berth.placed(kind, manifests, "--add-nodes=1=n0") == {"g-0", "g-1", "g-2"}
    assert "podGroups" not in json.loads(berth.out)


@every_kind
def test_the_html_report_has_the_gang_and_links_its_members_to_it(berth, kind):
    assert (
        berth.run("simulate", "-f", berth.file([*NODES, *gang(kind, "g", 3, cpu=2)]), "-o", "html", *FLAGS[kind]) == 0
    )
    answers = json.loads(re.search(r'id="data"[^>]*>(.*?)</script>', berth.out, re.DOTALL)[1])["answers"]
    view, page, evaluation, pending = (
        json.loads(unpacked(answers[path]))
        for path in (f"podgroups/default/g/{kind}", "pods/default/g-2", "pods/default/g-2/evaluation", "pending")
    )
    assert (page["podGroup"], page["podGroupApi"], evaluation["group"]) == ("default/g", kind, view)
    assert (view["fit"], pending["total"]) == (2, 3)


def test_the_best_domain_is_named_although_the_cluster_has_room(berth):
    nodes = [node("a0", 1, "a"), node("b0", 1, "b"), node("b1", 1, "b"), node("none", 8)]
    manifests = [*nodes, *gang(KUBERNETES, "g", 3, in_one_rack=True)]
    (view,) = berth.simulate(KUBERNETES, manifests)["podGroups"]
    assert view["sentence"].endswith(f"it needs 3 members with the same {RACK}, and the best, b, has room for 2")
    assert [(one["name"], one["nodes"], one["fit"]) for one in view["domains"]] == [("b", 2, 2), ("a", 1, 1)]
    assert helps(view)["addNode"] == {"like": "b0", "count": "1"}
    assert helps(view)["dropTopology"] == {"topologyKey": RACK}
    assert len(berth.placed(KUBERNETES, manifests, "--add-nodes=1=b0")) == 3
    assert not berth.placed(KUBERNETES, manifests, "--add-nodes=1=a0")


def test_nodes_are_uncordoned_within_one_domain(berth):
    closed = [node(name, 1, name[0], unschedulable=True) for name in ("b0", "c0", "c1", "c2")]
    view = berth.explain([node("a0", 1, "a"), *closed, *gang(KUBERNETES, "g", 2, in_one_rack=True)])
    assert helps(view)["uncordon"] == {"nodes": "c0,c1"}


def test_a_topology_key_that_no_node_has(berth):
    view = berth.explain([*NODES, *gang(KUBERNETES, "g", 2, in_one_rack=True)])
    assert [one["sentence"] for one in view["blockers"]] == [f"no node has the label {RACK}"]
    assert list(helps(view)) == ["dropTopology"]


@pytest.mark.parametrize("kind", [KUBERNETES, COSCHEDULING])
def test_a_missing_group_too_few_pods_and_gates(berth, kind):
    group, *members = gang(kind, "g", 3)
    assert list(helps(berth.explain([*NODES, *members]))) == ["createPodGroup"]
    view = berth.explain([*NODES, group, *members[:2]])
    assert (view["blockers"][0]["sentence"], view["fit"]) == ("it needs 3 members, and has 2 pods", 2)
    members[1]["spec"]["schedulingGates"] = [{"name": "example.com/hold"}]
    view = berth.explain([*NODES, group, *members])
    assert (view["blockers"][0]["limit"], helps(view)["removeGates"]["member"]) == ("gates", "g-1")


@pytest.mark.parametrize("kind", [KUBERNETES, COSCHEDULING])
def test_members_after_the_one_that_fits_nowhere_are_counted(berth, kind):
    view = berth.explain(
        [*NODES, pod_group(kind, "g", 3), *(member(kind, "g", f"g-{i}", 1 if i else 4) for i in range(3))]
    )
    assert view["fit"] == 2
    assert helps(view)["lowerRequests"] == {"cpu": "3", "member": "g-0"}
    # Coscheduling releases the others whenever g-0 fails before they have the minimum.
    assert any(name.startswith("lowerMin") for name in helps(view)) == (kind == KUBERNETES)


def test_min_resources(berth):
    group, *members = gang(COSCHEDULING, "g", 2)
    group["spec"]["minResources"] = {"cpu": "11"}
    view = berth.explain([*NODES, group, *members])
    assert view["blockers"][0]["sentence"] == "the cluster is 5 CPU short of the group's minResources"
    assert helps(view) == {"dropMinResources": {}, "addNode": {"like": "n0", "count": "2"}}


@pytest.mark.parametrize("kind", [KUBERNETES, COSCHEDULING])
def test_a_gang_that_preempts_is_not_called_unschedulable(berth, kind):
    low = [pod(f"low-{name}", 3, nodeName=name, priority=-1) for name in ("n0", "n1")]
    manifests = [*NODES, *low, *gang(kind, "g", 2, cpu=2)]
    assert berth.explain(manifests)["sentence"] == "default/g can start by preempting 2 pods"
    assert berth.placed(kind, manifests) == {"g-0", "g-1"}


@every_kind
def test_new_nodes_are_counted_with_the_pods_that_take_them_first(berth, kind):
    full = pod("running", 2, nodeName="n0", priority=9)
    manifests = [node("n0", 2), full, pod("first", 2, priority=5), *gang(kind, "g", 2, cpu=2)]
    (view,) = berth.simulate(kind, manifests)["podGroups"]
    assert "adding 3 nodes like n0, which also places 1 other waiting pod" in [one["sentence"] for one in view["helps"]]
    assert berth.placed(kind, manifests, "--add-nodes=3=n0") == {"first", "g-0", "g-1"}
    assert berth.placed(kind, manifests, "--add-nodes=2=n0") == {"first"}


@every_kind
def test_fill_counts_whole_gangs(berth, kind):
    nodes = [node(f"n{index}", 2) for index in range(5)]
    whole = berth.file(gang(kind, "g", 3), "gang.json")
    result = berth.simulate(kind, nodes, "--fill", whole)
    assert (result["copies"], result["podsPerCopy"], result["ended"]) == (3, 3, True)
    assert (result["group"]["group"], result["group"]["fit"]) == ("default/g-copy-4", 1)
    one_pod = berth.file([member(kind, "g", "template")], "pod.json")
    assert berth.simulate(kind, [*nodes, pod_group(kind, "g", 4)], "--fill", one_pod)["copies"] == 2
    assert berth.run("simulate", "-f", berth.file(nodes), "--fill", whole) == 2
    assert f"its PodGroup of {kind} needs" in berth.err
    too_few = berth.file(gang(kind, "g", 3)[:3], "few.json")
    assert berth.run("simulate", "-f", berth.file(nodes), "--fill", too_few, *FLAGS[kind]) == 2
    assert "needs 3 members, and the file has 2" in berth.err


def test_fill_respects_the_topology_constraint(berth):
    nodes = [node(f"n{index}", 2, f"r{index // 2}") for index in range(6)]
    path = berth.file(gang(KUBERNETES, "g", 3, in_one_rack=True), "gang.json")
    assert berth.simulate(KUBERNETES, nodes, "--fill", path)["copies"] == 3  # not 12 / 3


def test_fill_with_a_volcano_job_or_a_bare_pod_stops_at_the_queue(berth):
    queue = {"apiVersion": f"{VOLCANO}/v1beta1", "kind": "Queue", "metadata": {"name": "default"}}
    cluster = [node("n0", 20), {**queue, "spec": {"capability": {"cpu": "7"}}}]
    tasks = [{"name": "w", "replicas": 3, "template": {"spec": pod("")["spec"] | {"schedulerName": "volcano"}}}]
    job = {
        "apiVersion": "batch.volcano.sh/v1alpha1",
        "kind": "Job",
        "metadata": {"name": "j"},
        "spec": {"tasks": tasks},
    }
    result = berth.simulate(VOLCANO, cluster, "--fill", berth.file([job], "job.json"))
    assert (result["copies"], result["group"]["blockers"][0]["limit"]) == (2, "capability")
    bare = berth.file([pod("p", schedulerName="volcano")], "pod.json")
    assert berth.simulate(VOLCANO, cluster, "--fill", bare)["copies"] == 7


def test_fill_evicts_nothing_for_a_volcano_gang(berth):
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 9}
    running = [pod_group(VOLCANO, "low", 1), *(member(VOLCANO, "low", f"low-{i}", nodeName="n0") for i in range(3))]
    for one in running[1:]:
        one["status"] = {"phase": "Running"}
    group, *members = gang(VOLCANO, "g", 2, priorityClassName="high")
    group["spec"]["priorityClassName"] = "high"
    tiers = [{"plugins": [{"name": name} for name in ("priority", "gang", "predicates")]}]
    conf = berth.file({"actions": "enqueue, allocate, preempt", "tiers": tiers}, "conf.json")
    base = ("simulate", f"--volcano-conf={conf}", "-f", berth.file([node("n0", 3), high, *running]))
    path = berth.file([group, *members], "gang.json")
    assert len(berth.json(*base, "-f", path)["volcano"]["evictions"]) == 2
    assert berth.json(*base, "--fill", path)["copies"] == 0


@every_kind
def test_new_nodes_get_the_pods_of_a_daemon_set_that_has_none_yet(berth, kind):
    agent = workload("DaemonSet", "agent", pod("", priorityClassName="high")["spec"])
    manifests = [node("n0", 3), priority_class("high", 9), agent, *gang(kind, "g", 6)]
    for flags in ((), ("--max-reruns=0",)):
        (view,) = berth.simulate(kind, manifests, *flags)["podGroups"]
        assert helps(view)["addNode"]["count"] == "2"
        assert {one.get("simulated", False) for one in view["helps"]} == {not flags}
        assert any("could be simulated" in text for text in view.get("notTried", ())) == bool(flags)


@every_kind
def test_a_claim_template_is_changed_for_all_members(berth, kind):
    two = template()
    two["spec"]["spec"]["devices"]["requests"][0]["exactly"]["count"] = 2
    pool = {"name": "n0", "generation": 1, "resourceSliceCount": 1}
    devices = [{"name": f"gpu-{index}"} for index in range(3)]
    gpus = manifest("ResourceSlice", "n0", {"driver": DRIVER, "nodeName": "n0", "pool": pool, "devices": devices})
    members = gang(kind, "g", 3, resourceClaims=[{"name": "gpu", "resourceClaimTemplateName": "one"}])
    view = berth.explain([node("n0", 8), device_class(), two, gpus, *members])
    assert (view["fit"], helps(view)["fewerDevices"]["count"], helps(view)["addNode"]["count"]) == (1, "1", "2")


@every_kind
def test_an_invalid_pod_group_is_an_input_error(berth, kind):
    invalid = gang(kind, "g", 2)
    invalid[0]["spec"] = {"minMember": "x", "schedulingPolicy": 3}
    assert berth.run("explain", "pg", "g", "-f", berth.file([*NODES, *invalid])) == 1
    assert "PodGroup default/g is invalid" in berth.err
    assert berth.run("simulate", "-f", berth.file(NODES), "--fill", berth.file(invalid, "g.json"), *FLAGS[kind]) == 2
    assert "PodGroup default/g is invalid" in berth.err


def test_many_waiting_gangs_are_described_although_not_all_get_advice(berth, monkeypatch):
    monkeypatch.setattr("scheduler.simulate.pending_gangs._WORK_BUDGET", 0)
    gangs = [one for index in range(31) for one in gang(KUBERNETES, f"g{index:02}", 3, cpu=2)]
    first, *_, last = views = berth.simulate(KUBERNETES, [*NODES, *gangs])["podGroups"]
    assert (len(views), bool(helps(first)), helps(last), last["fit"]) == (30, True, {}, 2)
    assert "too many groups wait" in last["notTried"][0]
    assert "Too many groups wait to explain default/g30" in berth.err


def test_among_many_domains_a_change_is_tried_where_it_applies(berth):
    nodes = [node(f"n{index}", 1, f"r{index}") for index in range(20)]
    closed = [node(name, 1, "z", unschedulable=True) for name in ("z0", "z1")]
    view = berth.explain([*nodes, *closed, *gang(KUBERNETES, "g", 2, in_one_rack=True)])
    assert (view["domainCount"], len(view["domains"])) == (21, 5)
    assert (helps(view)["uncordon"], helps(view)["lowerMinCount"]) == ({"nodes": "z0,z1"}, {"minCount": "1"})


def test_a_gang_that_fits_only_after_its_last_attempt_is_marked(berth):
    low = [pod(f"low-{name}", 3, nodeName=name, priority=-1) for name in ("n0", "n1")]
    members = gang(COSCHEDULING, "g", 3, cpu=2)[1:]
    (view,) = berth.simulate(COSCHEDULING, [*NODES, *low, pod_group(COSCHEDULING, "g", 2), *members])["podGroups"]
    assert (view["result"], "did not retry" in view["notTried"][0]) == ("Admitted", True)
