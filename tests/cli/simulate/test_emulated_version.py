"""`berth simulate` takes the Kubernetes release of its input, and reports the fields that it does not support."""

from __future__ import annotations

import json

import pytest
import yaml

from scheduler.cli.main import main
from tests.app.live import write_kubeconfig
from tests.cli.simulate.test_command import live_cluster
from tests.fakes.apiserver import reply

CONTAINERS = [{"name": "c", "image": "x", "resources": {"requests": {"cpu": "1"}}}]
GANGS = "--feature-gates=GenericWorkload=true"
UNSUPPORTED = "which Berth does not support"


def item(api_version, kind, name, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def node(name, cpu="8"):
    made = item("v1", "Node", name, status={"allocatable": {"cpu": cpu, "pods": "9"}})
    made["metadata"]["labels"] = {"host": name}
    return made


def pod(name, **spec):
    made = item("v1", "Pod", name, spec={"containers": CONTAINERS, **spec})
    made["metadata"]["namespace"] = "default"
    return made


def result(run, *arguments, status=0):
    assert run(*arguments, "-o", "json") == status
    found = json.loads(run.out)
    return {each["pod"].removeprefix("default/"): each for each in found["decisions"]}, found.get("findings", [])


def file_of(run, *items):
    return run.write("input.yaml", yaml.safe_dump_all(items))


SPREAD = [{"maxSkew": 1, "topologyKey": "host", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}}]
NODES = [node("big", "99"), node("small", "2")]
PODS = [pod("running", nodeName="big"), pod("new", topologySpreadConstraints=SPREAD)]


def release_used(decisions):
    """Only 1.38 counts pods for an empty selector, so the feasible nodes show which release decided."""
    (decision,) = decisions.values()
    return {2: "1.37", 1: "1.38"}[len(decision["feasible"])]


@pytest.mark.parametrize(
    ("flags", "release"),
    [([], "1.37"), (["--emulated-version=1.38"], "1.38"), (["--emulated-version", "kube=1.38"], "1.38")],
)
def test_files_take_the_flag_and_their_snapshot_remembers_it(run, flags, release):
    path, snapshot = file_of(run, *NODES, *PODS), str(run.directory / "s.tar.zst")
    assert release_used(result(run, "-f", path, *flags)[0]) == release
    assert run("-f", path, "--snapshot", snapshot, *flags) == 0
    assert release_used(result(run, "-f", snapshot)[0]) == release
    assert release_used(result(run, "-f", snapshot, "--emulated-version=1.37")[0]) == "1.37"


@pytest.mark.parametrize("anonymize", [[], ["--anonymize"]], ids=["plain", "anonymized"])
@pytest.mark.parametrize(
    ("version", "release", "unsupported"), [("v1.34.3", "1.37", 0), ("v1.38.1", "1.38", 0), ("v1.39.0", "1.38", 1)]
)
def test_a_cluster_and_its_snapshot_give_their_release(run, version, release, unsupported, anonymize):
    snapshot = str(run.directory / "s.tar.zst")
    with live_cluster(nodes=NODES, pods=PODS) as server:
        server.on("GET", "/version", reply({"gitVersion": version}))
        live = ["--from-cluster", "--kubeconfig", write_kubeconfig(run.directory / "kubeconfig", server)]
        assert run(*live, "--snapshot", snapshot, *anonymize) == 0
        for source in (live, ["-f", snapshot]):
            decisions, findings = result(run, *source, "--fail-on", "not-simulated", status=unsupported)
            assert release_used(decisions) == release
            assert sum("Kubernetes 1.39 is not supported" in each["message"] for each in findings) == unsupported
            assert run(*source) == 0
            assert run.err.count("Upgrade Berth") == unsupported


@pytest.mark.parametrize(("version", "feasible"), [("v1.37.2", 2), ("v1.38.1", 1)])
def test_a_local_explanation_takes_the_clusters_release(run, capsys, version, feasible):
    with live_cluster(nodes=NODES, pods=PODS) as server:
        server.on("GET", "/version", reply({"gitVersion": version}))
        path = write_kubeconfig(run.directory / "kubeconfig", server)
        assert main(["explain", "pod", "new", "--from-cluster", "--kubeconfig", path, "-o", "json"]) == 0
    assert len(json.loads(capsys.readouterr().out)["evaluation"]["decision"]["feasible"]["names"]) == feasible


@pytest.mark.parametrize("version", ["1.36", "1.39", "latest", ""])
def test_another_release_cannot_be_emulated(run, capsys, version):
    with pytest.raises(SystemExit, match="2"):
        run("-f", "x", f"--emulated-version={version}")
    assert "use 1.37 or 1.38" in capsys.readouterr().err


def workload(kind, **more):
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": CONTAINERS}}
    if kind == "Deployment":
        spec = {"replicas": 2, "selector": {"matchLabels": {"a": "b"}}, "template": template, **more}
        return item("apps/v1", kind, "w", spec=spec)
    template["spec"]["restartPolicy"] = "Never"
    spec = {"parallelism": 2, "template": template, **more}
    return item("batch/v1", kind, "w", spec=spec if kind == "Job" else {"jobTemplate": {"spec": spec}})


@pytest.mark.parametrize("saved", [None, [], ["--anonymize"]], ids=["file", "snapshot", "anonymized"])
@pytest.mark.parametrize("kind", ["Job", "CronJob", "Deployment"])
def test_a_workload_with_a_scheduling_policy_gets_no_pods_and_fails_the_check(run, kind, saved):
    assert len(result(run, "-f", file_of(run, node("n1"), workload(kind)), "--fail-on", "pending")[0]) == 2
    path = file_of(run, node("n1"), workload(kind, scheduling={"schedulingPolicy": {"gang": {}}}))
    if saved is not None:
        manifest, path = path, str(run.directory / "s.tar.zst")
        assert run("-f", manifest, *saved, "--snapshot", path) == 0
    decisions, findings = result(run, "-f", path, "--fail-on", "pending", status=1)
    assert decisions == {}
    assert [each["pods"] for each in findings if f"it uses spec.scheduling, {UNSUPPORTED}" in each["message"]] == [2]


def test_such_a_workload_cannot_be_scaled_or_fill_a_cluster(run):
    job = run.write("w.yaml", yaml.safe_dump(workload("Deployment", scheduling={})))
    cluster = file_of(run, node("n1"))
    assert run("-f", cluster, "-f", job, "--scale", "deployment/w=5") == 2
    assert f"cannot scale Deployment default/w: it uses spec.scheduling, {UNSUPPORTED}" in run.err
    assert run("-f", cluster, "--fill", job) == 2
    assert f"Deployment default/w uses spec.scheduling, {UNSUPPORTED}" in run.err


@pytest.mark.parametrize("scheduler", ["default-scheduler", "volcano"])
def test_a_pod_with_an_unsupported_field_waits(run, scheduler):
    pods = [
        pod("before", schedulerName=scheduler),
        pod("stopped", schedulerName=scheduler, workloadRef={"name": "w", "podGroup": "g"}),
        pod("running", schedulerName=scheduler, workloadRef={"name": "w"}, nodeName="n1"),
    ]
    conf = run.write("scheduler.conf", "actions: enqueue, allocate, preempt\ntiers: [{plugins: [{name: gang}]}]")
    volcano = ["--volcano-conf", conf] if scheduler == "volcano" else []
    decisions, findings = result(run, "-f", file_of(run, node("n1", "9"), *pods), *volcano)
    assert {name: each["node"] for name, each in decisions.items()} == {"before": "n1", "stopped": None}
    assert f"the pod uses spec.workloadRef, {UNSUPPORTED}" in decisions["stopped"]["message"]
    named = [(each["kind"], each["pods"]) for each in findings if "spec.workloadRef" in each["message"]]
    assert named == [("NotSimulated", 1)]


@pytest.mark.parametrize(
    "fields", [{"parentCompositePodGroupName": "all"}, {"resourceClaims": [{"name": "a", "resourceClaimName": "b"}]}]
)
def test_a_pod_group_with_an_unsupported_field_stops_its_members(run, fields):
    def simulated(**more):
        spec = {"schedulingPolicy": {"gang": {"minCount": 1}}, **more}
        group = item("scheduling.k8s.io/v1beta1", "PodGroup", "g", spec=spec)
        return result(
            run, "-f", file_of(run, node("n1"), group, pod("p", schedulingGroup={"podGroupName": "g"})), GANGS
        )

    assert simulated()[0]["p"]["node"] == "n1"
    decisions, findings = simulated(**fields)
    problem = f"uses spec.{next(iter(fields))}, {UNSUPPORTED}"
    assert (decisions["p"]["node"], problem in decisions["p"]["message"]) == (None, True)
    assert [each["subject"] for each in findings if problem in each["message"]] == ["PodGroup default/g"]


def test_a_field_of_a_later_release_is_a_finding(run):
    path = file_of(run, node("n1"), pod("p", securityContext={"runAsUser": 1, "enclave": "Required"}))
    findings = result(run, "-f", path, "--fail-on", "not-simulated", status=1)[1]
    assert [each["message"] for each in findings] == [
        "unknown field spec.securityContext.enclave is ignored; Kubernetes 1.38 has no such field"
    ]
