"""Coscheduling and the status operator on the real API server."""

import subprocess
import sys
from contextlib import ExitStack

import pytest
import yaml

from e2e.berth import ACCOUNT, NAMESPACE, ROOT, Berth, configuration, events, placements, pod
from e2e.controlplane import wait_until
from e2e.volcano import install_crds

CRDS = ROOT / "charts/berth/scheduler-plugins/crds.yaml"
VERSION = "scheduling.x-k8s.io/v1alpha1"
RBAC = "rbac.authorization.k8s.io"
PLUGINS = {
    "multiPoint": {"enabled": [{"name": "Coscheduling"}, {"name": "CapacityScheduling"}]},
    "queueSort": {"disabled": [{"name": "Coscheduling"}]},  # A reload cannot change the queue's order.
}


def cli(*args):
    return subprocess.run([sys.executable, "-m", "scheduler", *args], capture_output=True, text=True).stdout


def grant(api, cleanup, file):
    """Grant the permissions that the plugins declare."""
    common = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "coscheduling"}}
    rules = yaml.safe_load(cli("config", "rbac", f"--config={file}"))["rbac"]["extraRules"]
    binding = {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "coscheduling"},
        "subjects": [{"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT}],
    }
    for role in ({"kind": "ClusterRole", "rules": rules}, {"kind": "ClusterRoleBinding", **binding}):
        cleanup.callback(api.delete, api.path(api.create({**common, **role})))


@pytest.fixture
def crds(control_plane):
    """Install the CRDs, and remove them afterwards: another test needs a cluster without them."""
    api = control_plane.api
    install_crds(control_plane, CRDS)
    yield
    for crd in yaml.safe_load_all(CRDS.read_text()):
        api.delete(api.path(crd))
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    group = VERSION.partition("/")[0]
    wait_until("the CRDs are gone", lambda: all(crd["spec"]["group"] != group for crd in api.list(definitions)))


@pytest.mark.usefixtures("rights", "crds")
def test_gangs_and_statuses_after_a_reload(control_plane, emptied, add_nodes, tmp_path):
    api, pods = control_plane.api, f"/api/v1/namespaces/{emptied}/pods"
    add_nodes(1, cpu="2")

    def create(kind, name, **spec):
        meta = {"name": name, "namespace": emptied}
        return api.path(api.create({"apiVersion": VERSION, "kind": kind, "metadata": meta, "spec": spec}))

    def member(name, cpu="1"):
        manifest = pod(name, emptied, cpu=cpu)
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job", "controller": True}
        manifest["metadata"] |= {"labels": {"scheduling.x-k8s.io/pod-group": name[0]}, "ownerReferences": [owner]}
        api.create(manifest)

    def set_phase(name, phase):
        api.patch(f"{pods}/{name}/status", {"status": {"phase": phase}}, kind="merge")

    def expect(path, **status):
        wait_until(str(status), lambda: status.items() <= api.get(path).get("status", {}).items())

    def bound():
        return sorted(name for name, node in placements(control_plane, emptied).items() if node)

    arguments = [{"name": "Coscheduling", "args": {"podGroupBackoffSeconds": 600}}]
    enabled = {"profiles": [{"schedulerName": "berth", "plugins": PLUGINS, "pluginConfig": arguments}]}
    file = tmp_path / "config.yaml"
    file.write_text(yaml.safe_dump(configuration(**enabled)))
    config = configuration()
    with ExitStack() as cleanup:
        grant(api, cleanup, file)
        quota = create("ElasticQuota", "quota", min={"cpu": "9"})
        cleanup.callback(api.delete, quota)
        berth = cleanup.enter_context(Berth(control_plane, name="coscheduling", config=config))
        (control_plane.directory / "coscheduling.yaml").write_text(yaml.safe_dump(config | enabled))
        expect(quota, used={"cpu": "0"})

        large = create("PodGroup", "l", minMember=3, scheduleTimeoutSeconds=600)
        expect(large, phase="Pending")
        for index in range(3):
            member(f"l{index}")
        wait_until("the rejection", lambda: "gets rejected" in str(api.list(pods)))
        expect(large, phase="Scheduling", occupiedBy=f"{emptied}/job")
        assert bound() == []

        small = create("PodGroup", "s", minMember=2)
        member("s0")
        member("s1")
        wait_until("the small gang", lambda: bound() == ["s0", "s1"])
        set_phase("s0", "Running")
        set_phase("s1", "Succeeded")
        expect(small, phase="Running", running=1, succeeded=1)
        expect(quota, used={"cpu": "1"})

        api.delete(f"{pods}/s0", grace=0)
        member("s2")
        wait_until("the replacement", lambda: bound() == ["s1", "s2"])
        set_phase("s2", "Succeeded")
        expect(small, phase="Finished", succeeded=2)

        output = cli(
            "simulate", "--from-cluster", f"--kubeconfig={control_plane.kubeconfig()}", "-ojson", f"--config={file}"
        )
        assert f"PodGroup {emptied}/l cannot start: it needs 3 members" in output
        assert berth.stop() == 0
        assert "Traceback" not in berth.log


@pytest.mark.usefixtures("rights", "crds")
def test_a_gang_evicts_only_once_it_can_fit_despite_an_invalid_quota(control_plane, emptied, add_nodes, tmp_path):
    api, pods = control_plane.api, f"/api/v1/namespaces/{emptied}/pods"
    config = configuration(profiles=[{"schedulerName": "berth", "plugins": PLUGINS}], podMaxBackoffSeconds=1)
    (file := tmp_path / "config.yaml").write_text(yaml.safe_dump(config))

    def create(kind, namespace, **spec):
        meta = {"name": "g", "namespace": namespace}
        return api.path(api.create({"apiVersion": VERSION, "kind": kind, "metadata": meta, "spec": spec}))

    def leaving():
        return [one["metadata"]["name"] for one in api.list(pods) if "deletionTimestamp" in one["metadata"]]

    def is_bound():
        for name in leaving():
            api.delete(f"{pods}/{name}", grace=0)
        return sorted(name for name, node in placements(control_plane, emptied).items() if node and name[0] == "g")[1:]

    api.apply({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "ten"}, "value": 10})
    for node in add_nodes(2, cpu="1"):
        api.create(pod(f"on-{node}", emptied, cpu="1", nodeName=node))
    create("ElasticQuota", emptied, min={"cpu": 8})
    create("ElasticQuota", "default", min={"memory": "-1"})
    group = create("PodGroup", emptied, minMember=3)
    for index in range(3):
        member = pod(f"g{index}", emptied, cpu="1", priorityClassName="ten")
        member["metadata"]["labels"] = {"scheduling.x-k8s.io/pod-group": "g"}
        api.create(member)
    with ExitStack() as cleanup:
        grant(api, cleanup, file)
        with Berth(control_plane, name="hopeless", config=config):
            wait_until("all are refused", lambda: str(api.list(pods)).count("at most 2 would fit") == 3, timeout=60)
            assert not leaving()
            wait_until("an event", lambda: "spec.min.memory is negative" in str(events(control_plane, "default", "g")))
            api.patch(group, {"spec": {"minMember": 2}}, kind="merge")
            wait_until("two members are bound", is_bound, timeout=60)
