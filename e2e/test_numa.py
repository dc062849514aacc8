"""NodeResourceTopologyMatch with its CRD and the over-reserve cache, on the real API server."""

from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from e2e.berth import ACCOUNT, NAMESPACE, Berth, configuration, placements
from e2e.controlplane import wait_until
from scheduler.contrib.node_resource_topology.fingerprint import fingerprint
from tests.contrib.node_resource_topology.numa import config, cpus, pod, topology

CRD = Path(__file__).parents[1] / "charts/berth/scheduler-plugins/topology-crd.yaml"
RBAC = "rbac.authorization.k8s.io"
TOPOLOGIES = "/apis/topology.node.k8s.io/v1alpha2/noderesourcetopologies"


def roles():
    common = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "numa"}}
    rule = {"apiGroups": ["topology.node.k8s.io"], "resources": ["noderesourcetopologies"], "verbs": ["list", "watch"]}
    yield {**common, "kind": "ClusterRole", "rules": [rule]}
    yield {
        **common,
        "kind": "ClusterRoleBinding",
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "numa"},
        "subjects": [{"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT}],
    }


@pytest.mark.usefixtures("rights")
def test_a_pod_waits_for_the_exporter_to_count_the_previous_one(control_plane, emptied, add_nodes):
    api, (node,) = control_plane.api, add_nodes(1, cpu="8")
    pods = f"/api/v1/namespaces/{emptied}/pods"
    settings = configuration(**config(cacheResyncPeriodSeconds=1), podMaxBackoffSeconds=1)

    def create(name):
        api.create({**pod(cpus(3), nodeSelector={"numa": "yes"}), "metadata": {"name": name, "namespace": emptied}})

    def exported(free, *names):
        # Like some exporters, this one reports no memory.
        value = fingerprint((emptied, name) for name in names)
        return topology({"cpu": free}, {"cpu": 4}, name=node, nodeTopologyPodsFingerprint=value)

    def wait_for_condition(name, text):
        wait_until(text, lambda: text in str(api.get(f"{pods}/{name}")["status"]))

    with ExitStack() as cleanup:
        for role in roles():
            cleanup.callback(api.delete, api.path(api.create(role)))
        berth = cleanup.enter_context(Berth(control_plane, name="numa", config=settings))
        create("first")
        wait_for_condition("first", "install its CustomResourceDefinition")

        crd = api.path(api.create(yaml.safe_load(CRD.read_text())))
        cleanup.callback(api.delete, crd)
        wait_until("the CRD", lambda: "InitialNamesAccepted" in str(api.get(crd)["status"]))
        api.request("POST", TOPOLOGIES, exported(4))
        wait_for_condition("first", "didn't match Pod's node affinity/selector")
        api.patch(f"/api/v1/nodes/{node}", {"metadata": {"labels": {"numa": "yes"}}})
        wait_until("the first pod", lambda: placements(control_plane, emptied)["first"])

        create("second")
        wait_for_condition("second", "1 cannot align container")
        api.patch(f"{pods}/first/status", {"status": {"phase": "Running"}})
        api.patch(f"{TOPOLOGIES}/{node}", exported(1, "first"), kind="merge")
        wait_until("the resync", lambda: placements(control_plane, emptied)["second"] == node)
        assert "self-check" not in berth.log
