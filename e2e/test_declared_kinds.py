"""A plugin's own CRD and the general writer on the real API server."""

import asyncio
import subprocess
import sys
from contextlib import ExitStack

import pytest
import yaml

from e2e.berth import ACCOUNT, NAMESPACE, Berth, configuration, events, placements, pod
from e2e.controlplane import wait_until
from scheduler.client.auth import connect
from scheduler.client.dispatcher import Dispatcher
from scheduler.client.objectwriter import ObjectWriter
from scheduler.client.transport.session import Session
from tests.fakes.racks import CONFIG, EXAMPLE, install
from tests.fakes.writer_contract import check_writer

RACKS = "/apis/example.com/v1/racks"
RBAC = "rbac.authorization.k8s.io"


def cli(*args):
    result = subprocess.run([sys.executable, "-m", "scheduler", *args, CONFIG], capture_output=True, text=True)
    return result.stdout if result.returncode == 0 else result.stderr


def roles():
    common = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "racks"}}
    yield {**common, "kind": "ClusterRole", "rules": yaml.safe_load(cli("config", "rbac"))["rbac"]["extraRules"]}
    yield {
        **common,
        "kind": "ClusterRoleBinding",
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "racks"},
        "subjects": [{"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT}],
    }


def test_writer_contract(control_plane, namespace):
    async def run():
        async with Session(await connect(str(control_plane.kubeconfig()))) as session:
            await check_writer(ObjectWriter(Dispatcher(session).send), namespace)

    asyncio.run(run())


@pytest.mark.usefixtures("rights")
def test_plugin_enabled_before_its_crd_and_permissions_exist(control_plane, emptied, add_nodes, tmp_path, monkeypatch):
    api, labels = control_plane.api, {"example.com/rack": "east"}
    install(tmp_path, monkeypatch)
    (node,) = add_nodes(1)
    api.patch(f"/api/v1/nodes/{node}", {"metadata": {"labels": labels}})
    simulate = ("simulate", "--from-cluster", f"--kubeconfig={control_plane.kubeconfig()}", "-o", "json")
    assert "install its CustomResourceDefinition" in cli(*simulate)
    permissions = list(roles())
    config = configuration(profiles=[{"schedulerName": "berth"}, {"schedulerName": "plain"}])
    config["podMaxBackoffSeconds"] = 1

    def wait_for_condition(text):
        wait_until(text, lambda: text in str(api.get(f"/api/v1/namespaces/{emptied}/pods/job")["status"]), timeout=90)

    with ExitStack() as cleanup, Berth(control_plane, name="racks", config=config) as berth:
        config["profiles"][0]["plugins"] = {"multiPoint": {"enabled": [{"name": "RackAccess"}]}}
        (control_plane.directory / "racks.yaml").write_text(yaml.safe_dump(config))
        wait_until("the reload", lambda: "cannot watch racks" in berth.log, timeout=90)
        api.create(pod("job", emptied, nodeSelector=labels))
        api.create(pod("other", emptied, scheduler="plain"))
        wait_for_condition("berth config rbac")
        wait_until("the other profile binds", lambda: placements(control_plane, emptied)["other"])
        assert berth.ready()

        for role in permissions:
            cleanup.callback(api.delete, api.path(api.create(role)))
        wait_for_condition("install its CustomResourceDefinition")
        cleanup.callback(api.delete, api.path(api.create(yaml.safe_load((EXAMPLE / "crd.yaml").read_text()))))
        wait_for_condition("rack closed to this namespace")

        api.request("POST", RACKS, next(yaml.safe_load_all((EXAMPLE / "cluster.yaml").read_text())))
        assert f"adding {emptied} to rack east opens {node}" in cli(*simulate)
        api.patch(f"{RACKS}/east", {"spec": {"namespaces": [emptied]}}, kind="merge")
        wait_until("the rack's event", lambda: events(control_plane, "default", "east"), timeout=90)
        assert api.get(f"{RACKS}/east")["status"] == {"lastPod": f"{emptied}/job"}
        assert placements(control_plane, emptied)["job"] == node
