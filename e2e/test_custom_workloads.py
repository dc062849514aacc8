"""Operators' workloads on the real API server, with minimal CRDs. The tests create the objects that operators would."""

import json

import pytest

from e2e import berth
from e2e.barriers import wait_for_nodes, wait_for_permission
from e2e.controlplane import ControlPlane, wait_until
from e2e.controlplane.api import ApiError
from e2e.test_explain import allow, person
from scheduler.cli.main import main

JOB_SET = "jobset.x-k8s.io/v1alpha2", "JobSet"
LWS = "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet"
RAY_JOB = "ray.io/v1", "RayJob"
RAY_CLUSTER = "ray.io/v1", "RayCluster"
FLEET = "example.com/v1", "Fleet"
JOB = "batch/v1", "Job"
STATEFUL_SET = "apps/v1", "StatefulSet"
SHORT_NAMES = {JOB_SET: ["js"], LWS: ["lws"], RAY_JOB: [], RAY_CLUSTER: [], FLEET: ["fl"]}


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
            "scope": "Namespaced",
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
