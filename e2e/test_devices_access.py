"""Berth schedules other pods when it cannot use the device API, and tells the pods that need it why."""

import pytest

from e2e import berth, devices
from e2e.barriers import wait_for_permission
from e2e.berth import Berth, placements, pod
from e2e.chart import one
from e2e.controlplane import ControlPlane, Options
from e2e.device_lab import RBAC, explain
from e2e.volcano import eventually

GROUP = "resource.k8s.io"
RULE_OF_0_1_0 = {
    "apiGroups": [GROUP],
    "resources": ["deviceclasses", "resourceclaims", "resourceslices"],
    "verbs": ["get", "list", "watch"],
}


@pytest.mark.usefixtures("device_cluster")  # Builds the programs.
def test_a_cluster_without_the_device_api(capsys):
    with ControlPlane(Options(runtime_config={f"{GROUP}/v1": "false"})) as cluster:
        berth.grant(cluster)
        cluster.add_nodes(1)
        with Berth(cluster) as running:
            cluster.api.create(pod("job", "default", **devices.using("job")))
            cluster.api.create(pod("plain", "default"))
            eventually("the plain pod is bound", lambda: placements(cluster, "default")["plain"])
            assert running.ready()
            reason = f"devices cannot be allocated: cannot watch resourceclaims in {GROUP}/v1"
            job = "/api/v1/namespaces/default/pods/job"
            eventually("its condition says why", lambda: reason in str(cluster.api.get(job)["status"]))
            assert reason in explain(cluster, running, "default/job", capsys)


def chart_rules(helm, *values):
    return one(helm.render(*values), "ClusterRole", "kube-system:berth")["rules"]


def set_role(lab, rules):
    """Give the lab's default account these rules."""
    header = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": lab.namespace}}
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": lab.namespace}
    account = {"kind": "ServiceAccount", "namespace": lab.namespace, "name": "default"}
    lab.api.apply({**header, "kind": "ClusterRole", "rules": rules})
    lab.api.apply({**header, "kind": "ClusterRoleBinding", "roleRef": role, "subjects": [account]})
    wait_for_permission(lab.cluster, f"system:serviceaccount:{lab.namespace}:default", verb="list", resource="pods")


def rules_of_0_1_0(helm):
    return [*(rule for rule in chart_rules(helm) if GROUP not in rule["apiGroups"]), RULE_OF_0_1_0]


@pytest.mark.parametrize(
    ("rules", "message"),
    [
        (rules_of_0_1_0, "devices cannot be allocated: cannot watch devicetaintrules"),
        (lambda helm: chart_rules(helm, "--set=rbac.devices=false"), 'cannot patch resource "resourceclaims"'),
    ],
    ids=["role of 0.1.0", "rbac.devices=false"],
)
def test_device_pods_wait_until_the_role_has_the_rules(lab, helm, rules, message):
    set_role(lab, rules(helm))
    lab.add_pool(1)
    kubeconfig = lab.cluster.kubeconfig_for_service_account(lab.namespace, "default")
    with Berth(lab.cluster, "--authentication-skip-lookup", name=lab.namespace, kubeconfig=kubeconfig) as running:
        lab.add_user("job")
        lab.add_pod("plain")
        lab.wait_for_rejection("job", message)
        assert lab.wait_for_devices("plain") == []
        assert running.ready()
        set_role(lab, chart_rules(helm))
        assert lab.wait_for_devices("job") == ["node-0/gpu-0"]
