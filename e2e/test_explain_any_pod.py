"""`berth explain` and `berth pending` for the pods of the real kube-scheduler, with and without a running Berth."""

import json
from types import SimpleNamespace

import pytest
import yaml

from e2e.barriers import wait_for_nodes, wait_for_permission
from e2e.berth import Berth, configuration, grant, placements, pod
from e2e.controlplane import ControlPlane, wait_until
from e2e.test_explain import ELECTION, RBAC, allow, person
from scheduler.cli.main import main

KUBE = "default-scheduler"
DEFAULT_PROFILE = "kube-scheduler's default profile"
# kube-scheduler's second profile keeps its pods away from every node.
NO_SUCH_POOL = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "pool", "operator": "Exists"}]}]}
AFFINITY = {"addedAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": NO_SUCH_POOL}}
PROFILES = [
    {"schedulerName": KUBE},
    {"schedulerName": "pooled", "pluginConfig": [{"name": "NodeAffinity", "args": AFFINITY}]},
]


def report(cluster, namespace, name):
    conditions = cluster.api.get(f"/api/v1/namespaces/{namespace}/pods/{name}")["status"].get("conditions", [])
    return next((one.get("message", "") for one in conditions if one["type"] == "PodScheduled"), "")


@pytest.fixture(scope="module")
def cluster():
    """Two namespaces with placed and pending pods of kube-scheduler, and one pod of a scheduler that does not exist."""
    with ControlPlane() as cluster:
        grant(cluster)
        node = cluster.add_nodes(1)[0]
        cluster.start_kube_scheduler({"profiles": PROFILES})
        for namespace in ("shop", "secret"):
            cluster.create_namespace(namespace)
        wait_for_nodes(cluster, node, KUBE)
        for manifest in (
            pod("placed", "shop", scheduler=KUBE),
            pod("big-1", "shop", scheduler=KUBE, cpu="900"),
            pod("big-2", "shop", scheduler=KUBE, cpu="900"),
            pod("pooled", "shop", scheduler="pooled"),
            pod("typo", "shop", scheduler="default-schedular"),
            pod("ours", "shop", cpu="800"),
            pod("confidential", "secret", scheduler=KUBE, cpu="700"),
        ):
            cluster.api.create(manifest)
        wait_until("a pod to be bound", lambda: placements(cluster, "shop")["placed"])
        for key in ("shop/big-1", "shop/big-2", "shop/pooled", "secret/confidential"):
            wait_until(f"a report on {key}", lambda key=key: report(cluster, *key.split("/")))
        yield cluster


@pytest.fixture(scope="module", params=["without-berth", "with-berth"])
def berth(request, cluster):
    """The flags that find Berth, and whether it runs."""
    if request.param == "without-berth":
        yield SimpleNamespace(flags=[], runs=False)
        return
    with Berth(cluster, config=configuration(leaderElection=ELECTION)) as running:
        wait_until("Berth's report", lambda: report(cluster, "shop", "ours"), timeout=60)
        yield SimpleNamespace(flags=[f"--scheduler-port={running.port}"], runs=True)


@pytest.fixture
def ask(cluster, berth, capsys):
    def run(*arguments, user=None, code=0):
        kubeconfig = cluster.kubeconfig(user) if user else cluster.kubeconfig()
        status = main([*arguments, "-n", "shop", f"--kubeconfig={kubeconfig}", *berth.flags])
        shown = capsys.readouterr()
        assert status == code, shown.err
        return shown

    return run


@pytest.fixture(scope="module")
def tenant(cluster):
    """A user who may read the pods of one namespace, and nothing else."""
    header = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "tom", "namespace": "shop"}}
    rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}
    cluster.api.create({**header, "kind": "Role", "rules": [rule]})
    role = {"apiGroup": RBAC, "kind": "Role", "name": "tom"}
    cluster.api.create({**header, "kind": "RoleBinding", "roleRef": role, "subjects": [person("tom")]})
    wait_for_permission(cluster, "tom", verb="list", resource="pods", namespace="shop")
    return "tom"


def test_a_pending_pod_is_evaluated_as_kube_scheduler_did(cluster, ask):
    answer = json.loads(ask("explain", "pod", "big-1", "-o", "json").out)
    assert (answer["source"], answer["scheduler"], answer["assumedProfile"]) == ("simulated", KUBE, DEFAULT_PROFILE)
    assert answer["reported"] == report(cluster, "shop", "big-1")
    message = answer["evaluation"]["decision"]["summary"]["message"]
    assert "Insufficient cpu" in message
    assert answer["reported"].startswith(message)
    assert answer["evaluation"]["whyNot"]["helps"]


def test_a_placed_pod_names_its_scheduler(ask):
    text = ask("explain", "pod", "placed").out
    assert f"\nIts scheduler is {KUBE}.\n" in text
    assert f"Assuming that {KUBE} uses {DEFAULT_PROFILE}." in text


def test_the_schedulers_own_configuration_corrects_a_wrong_assumption(cluster, ask, tmp_path):
    assert "or has another profile: pass --config FILE" in " ".join(ask("explain", "pod", "pooled").out.split())
    file = tmp_path / "kube.yaml"
    file.write_text(yaml.safe_dump(configuration(profiles=PROFILES)))
    answer = json.loads(ask("explain", "pod", "pooled", "--from-cluster", f"--config={file}", "-o", "json").out)
    assert answer["assumedProfile"] == f"profile pooled of {file}"
    assert report(cluster, "shop", "pooled").startswith(answer["evaluation"]["decision"]["summary"]["message"])
    groups = json.loads(ask("pending", f"--config={file}", "-o", "json").out)["groups"]
    assert [group["plugins"] for group in groups if group["profile"] == "pooled"] == [["NodeAffinity"]]


def test_a_scheduler_that_never_reported_is_suspected(ask):
    assert "default-schedular is not running" in " ".join(ask("explain", "pod", "typo").out.split())


def test_pending_lists_each_schedulers_pods_once(ask, berth):
    answer = json.loads(ask("pending", "-A", "-o", "json").out)
    rows = {(one["profile"], *one["pods"]): (one["plugins"], one.get("source", "")) for one in answer["groups"]}
    fit = ["NodeResourcesFit"]
    assert rows == {
        (KUBE, "shop/big-1", "shop/big-2"): (fit, "reported"),
        (KUBE, "secret/confidential"): (fit, "reported"),
        ("pooled", "shop/pooled"): ([], "reported"),
        ("default-schedular", "shop/typo"): ([], "reported"),
        ("berth", "shop/ours"): (fit, "" if berth.runs else "reported"),
    }
    assert answer["total"] == 6
    assert json.loads(ask("pending", "-l", "app=big", "-o", "json").out)["total"] == 2


def test_a_tenant_sees_its_own_pods_status_and_nothing_else(ask, tenant):
    listed, explained = ask("pending", user=tenant), ask("explain", "pod", "big-1", user=tenant)
    for shown in (listed, explained):
        assert "Insufficient cpu" in shown.out
        assert "no permission to list nodes" in shown.err
        assert "confidential" not in shown.out + shown.err
    assert "5 pods are waiting" in listed.out
    for arguments in (["pending", "-A"], ["explain", "pod", "secret/confidential"]):
        shown = ask(*arguments, user=tenant, code=1)
        assert (shown.out, "Insufficient" in shown.err) == ("", False)


def test_the_explain_role_alone_lists_berths_pods_and_says_so(cluster, ask, berth):
    user = person("jane")
    for rule in cluster.api.get(f"/apis/{RBAC}/v1/namespaces/kube-system/roles/kube-system:berth:explain")["rules"]:
        allow(cluster, user, rule)
    allow(cluster, user, {"nonResourceURLs": ["/explain/v1/*"], "verbs": ["get"]}, everywhere=True)
    wait_for_permission(cluster, "jane", verb="get", path="/explain/v1/pending")
    shown = ask("pending", user="jane", code=0 if berth.runs else 1)
    assert ("1 pod is waiting" in shown.out, "Other schedulers' pods are not listed" in shown.out) == (berth.runs,) * 2
    assert "big-1" not in shown.out
