"""Operators' workloads on the real API server, with minimal CRDs. The tests create the objects that operators would."""

import json
import re

import pytest

from e2e import berth
from e2e.barriers import wait_for_nodes, wait_for_permission
from e2e.controlplane import ControlPlane, wait_until
from e2e.controlplane.api import ApiError
from e2e.test_explain import allow, person
from scheduler.cli.main import main
from tests.simulate.kinds.samples import sample

JOB_SET = "jobset.x-k8s.io/v1alpha2", "JobSet"
LWS = "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet"
RAY_JOB = "ray.io/v1", "RayJob"
RAY_CLUSTER = "ray.io/v1", "RayCluster"
FLEET = "example.com/v1", "Fleet"
TRAIN_JOB = "trainer.kubeflow.org/v1alpha1", "TrainJob"
RUNTIME = "trainer.kubeflow.org/v1alpha1", "ClusterTrainingRuntime"
JOB = "batch/v1", "Job"
STATEFUL_SET = "apps/v1", "StatefulSet"
SHORT_NAMES = {JOB_SET: ["js"], LWS: ["lws"], RAY_JOB: [], RAY_CLUSTER: [], FLEET: ["fl"], TRAIN_JOB: [], RUNTIME: []}


def definition(api_version, kind, short_names):
    group, _, version = api_version.partition("/")
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {
            "group": group,
            "scope": "Cluster" if kind.startswith("Cluster") else "Namespaced",
            "names": {"plural": plural, "kind": kind, "shortNames": short_names},
            "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
        },
    }


def is_served(cluster, api_version, kind):
    try:
        resources = cluster.api.get(f"/apis/{api_version}")["resources"]
    except ApiError:
        return False
    versions = {one["groupVersion"] for group in cluster.api.get("/apis")["groups"] for one in group["versions"]}
    return api_version in versions and any(one["kind"] == kind for one in resources)


@pytest.fixture(scope="module")
def operator_cluster():
    with ControlPlane() as cluster:
        berth.grant(cluster)
        for type_, short_names in SHORT_NAMES.items():
            cluster.api.create(definition(*type_, short_names))
        wait_until("the CRDs are served", lambda: all(is_served(cluster, *type_) for type_ in SHORT_NAMES))
        yield cluster


class Objects:
    """Creates objects in one namespace."""

    def __init__(self, cluster, namespace):
        self.cluster, self.namespace, self.created = cluster, cluster.create_namespace(namespace), []

    def add(self, type_, name, owner=None, labels=None, **spec):
        metadata = {"name": name, "namespace": self.namespace, "labels": labels or {}}
        if owner is not None:
            reference = {key: owner[key] for key in ("apiVersion", "kind")} | {"controller": True}
            metadata["ownerReferences"] = [reference | {key: owner["metadata"][key] for key in ("name", "uid")}]
        body = {"apiVersion": type_[0], "kind": type_[1], "metadata": metadata, "spec": spec}
        self.created.append(self.cluster.api.create(body))
        return self.created[-1]

    def pod(self, name, owner, cpu="1", labels=None, **spec):
        return self.add(("v1", "Pod"), name, owner, labels, **berth.pod(name, "", cpu=cpu, **spec)["spec"])


@pytest.fixture
def objects(operator_cluster, request):
    made = Objects(operator_cluster, request.node.name.replace("_", "-")[:40].strip("-"))
    yield made
    operator_cluster.clear()
    for item in made.created:
        if item["kind"] != "Pod":
            operator_cluster.api.request("DELETE", operator_cluster.api.path(item) + "?propagationPolicy=Background")


@pytest.fixture
def run(operator_cluster, capsys):
    """Return a function that runs a command, and returns its exit status, output and standard error."""

    def command(*arguments, user=None):
        kubeconfig = operator_cluster.kubeconfig(user) if user else operator_cluster.kubeconfig()
        return main([*arguments, f"--kubeconfig={kubeconfig}"]), *capsys.readouterr()

    return command


def template(cpu="1", **spec):
    return {"metadata": {"labels": {"app": "x"}}, "spec": berth.pod("x", "", cpu=cpu, **spec)["spec"]}


def test_explain_follows_each_operators_owners(operator_cluster, objects, run):
    (node,) = operator_cluster.add_nodes(1, cpu="8")
    job = {"template": template(restartPolicy="Never")}
    stateful = {"selector": {"matchLabels": {"app": "x"}}, "template": template()}
    objects.pod("train-0", objects.add(JOB, "train-workers", objects.add(JOB_SET, "train"), **job), cpu="99")
    leader = objects.pod("llm-0", objects.add(STATEFUL_SET, "llm", objects.add(LWS, "llm"), **stateful), nodeName=node)
    objects.pod("llm-0-1", objects.add(STATEFUL_SET, "llm-0", leader, **stateful), cpu="99")
    objects.pod("tune-head", objects.add(RAY_CLUSTER, "tune-abc", objects.add(RAY_JOB, "tune")), cpu="99")
    objects.pod("ship-0", objects.add(FLEET, "ship"), cpu="99")
    expected = {
        "jobset/train": ("train-0", "0 placed, 1 pending"),
        "lws/llm": ("llm-0-1", "1 placed, 1 pending"),
        "rayjobs.ray.io/tune": ("tune-head", "0 placed, 1 pending"),
        "fl/ship": ("ship-0", "0 placed, 1 pending"),
    }

    def explain(*arguments, user=None):
        return run("explain", *arguments, "-n", objects.namespace, user=user)

    with berth.Berth(operator_cluster) as running:
        wait_for_nodes(operator_cluster, node, "berth")
        server = f"--server=https://127.0.0.1:{running.port}", "--insecure-skip-tls-verify"
        for mode in (server, ["--from-cluster"]):
            for target, (pod, counts) in expected.items():
                status, out, err = explain(target, *mode, "-o", "json")
                assert (status, f"{counts}. Explaining pod/{pod}." in err) == (0, True), err
                summary = json.loads(out)["evaluation"]["decision"]["summary"]
                assert (summary["pod"], summary["result"]) == (f"{objects.namespace}/{pod}", "Unschedulable")

    for target, status, message in (("jobset/other", 1, '"other" not found'), ("mpijob/x", 2, "no such workload type")):
        result = explain(target)
        assert (result[0], message in result[2]) == (status, True), result

    rule = {"apiGroups": ["", "jobset.x-k8s.io"], "resources": ["jobsets", "pods"], "verbs": ["get", "list"]}
    allow(operator_cluster, person("ada"), rule, everywhere=True)
    wait_for_permission(operator_cluster, "ada", verb="list", resource="pods")
    status, _, err = explain("js/train", user="ada")
    assert (status, "Job.batch" in err, "the pods of those are not counted" in err) == (1, True, True), err


def test_simulate_reads_the_installed_kinds(operator_cluster, objects, run, tmp_path, capsys):
    first, second = operator_cluster.add_nodes(2, cpu="4")
    operator_cluster.api.create(sample("ClusterTrainingRuntime"))
    ray = objects.add(RAY_CLUSTER, "ray", headGroupSpec={"template": template()}, workerGroupSpecs=[])
    objects.pod("ray-head", ray, labels={"ray.io/cluster": "ray", "ray.io/node-type": "head"}, nodeName=first)
    fleet = objects.add(FLEET, "ship", size=2, pod=template())
    done = objects.pod("ship-0", fleet, nodeName=second)
    operator_cluster.api.replace(done | {"status": {"phase": "Succeeded"}}, subresource="status")
    role = {"template": "spec.pod", "replicas": "spec.size", "firstIndex": 0}
    spec = {"group": "example.com", "kind": "Fleet", "versions": ["v1"], "roles": [role]}
    kind = {"apiVersion": "simulate.berth.dev/v1alpha1", "kind": "WorkloadKind", "spec": spec}
    (tmp_path / "new.json").write_text(json.dumps([kind, sample("TrainJob", trainer={"numNodes": 1})]))
    inputs = "--from-cluster", f"-f={tmp_path}/new.json", "-n", objects.namespace
    changes = f"--drain={first}", "--scale=fleet/ship=3", "-o=json"

    status, out, err = run("simulate", *inputs, *changes)
    assert status == 0, err
    live = json.loads(out)
    placed = {each["pod"].partition("/")[2]: each["node"] for each in live["decisions"]}
    (trainer,) = (name for name in placed if name.startswith("x-node-0"))
    assert placed == dict.fromkeys(("ray-head", "ship-1", "ship-2", trainer), second)
    assert not live.get("findings")

    assert run("simulate", *inputs, f"--snapshot={tmp_path}/a.tar.zst")[0] == 0
    assert main(["simulate", f"-f={tmp_path}/a.tar.zst", *changes]) == 0
    assert json.loads(capsys.readouterr().out)["decisions"] == live["decisions"]

    rule = {"apiGroups": ["", "ray.io"], "resources": ["nodes", "pods", "rayclusters"], "verbs": ["list"]}
    allow(operator_cluster, person("bob"), rule, everywhere=True)
    wait_for_permission(operator_cluster, "bob", verb="list", resource="nodes")
    findings = json.loads(run("simulate", "--from-cluster", "-o=json", user="bob")[1])["findings"]
    forbidden = set(re.findall(r"no permission to list (\w+)\.", str(findings)))
    assert forbidden == {"jobsets", "leaderworkersets", "rayjobs", "trainjobs", "clustertrainingruntimes"}
