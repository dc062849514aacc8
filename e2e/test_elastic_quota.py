"""ElasticQuotas on the real API server."""

from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from e2e.berth import ACCOUNT, NAMESPACE, Berth, configuration, placements, pod
from e2e.controlplane import wait_until

ROOT = Path(__file__).parents[1]
RBAC = "rbac.authorization.k8s.io"
GROUP = "scheduling.x-k8s.io"


def permissions():
    common = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "elastic-quotas"}}
    rule = {"apiGroups": [GROUP], "resources": ["elasticquotas"], "verbs": ["get", "list", "watch"]}
    yield {**common, "kind": "ClusterRole", "rules": [rule]}
    yield {
        **common,
        "kind": "ClusterRoleBinding",
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "elastic-quotas"},
        "subjects": [{"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT}],
    }


@pytest.mark.usefixtures("rights")
def test_a_restarted_scheduler_reclaims_what_was_borrowed(control_plane, emptied, add_nodes):
    api, owner, borrower = control_plane.api, "default", emptied
    (node,) = add_nodes(1, cpu="16")
    profiles = yaml.safe_load((ROOT / "docs/examples/elastic-quotas/config.yaml").read_text())["profiles"]
    config = configuration(profiles=profiles, podMaxBackoffSeconds=1)
    definitions = yaml.safe_load_all((ROOT / "charts/berth/scheduler-plugins/crds.yaml").read_text())
    (crd,) = [one for one in definitions if one["spec"]["names"]["kind"] == "ElasticQuota"]

    def wait_for_status(name, text):
        wait_until(text, lambda: text in str(api.get(f"/api/v1/namespaces/{borrower}/pods/{name}")["status"]))

    with ExitStack() as cleanup:
        for role in permissions():
            cleanup.callback(api.delete, api.path(api.create(role)))
        with Berth(control_plane, name="quotas", config=config):
            api.create(pod("first", borrower, cpu="2"))
            wait_for_status("first", "install its CustomResourceDefinition")
            path = api.path(api.create(crd))
            cleanup.callback(api.delete, path)
            wait_until("the first pod is bound", lambda: placements(control_plane, borrower)["first"], timeout=60)
        for namespace in (owner, borrower):
            quota = {"kind": "ElasticQuota", "metadata": {"name": "quota"}, "spec": {"min": {"cpu": 2}}}
            quotas = f"/apis/{GROUP}/v1alpha1/namespaces/{namespace}/elasticquotas"
            api.request("POST", quotas, {"apiVersion": f"{GROUP}/v1alpha1", **quota})
        with Berth(control_plane, name="quotas", config=config):
            api.create(pod("second", borrower, cpu="2"))
            wait_until("the borrowing pod is bound", lambda: placements(control_plane, borrower)["second"])
            api.create(pod("third", borrower, cpu="2"))
            wait_for_status("third", "total ElasticQuota used is more than min")
            cleanup.callback(api.delete, api.path(api.create(pod("owed", owner, cpu="2"))), grace=0)
            pods = f"/api/v1/namespaces/{borrower}/pods"
            (victim,) = wait_until(
                "an eviction", lambda: [one for one in api.list(pods) if "deletionTimestamp" in one["metadata"]]
            )
            api.delete(f"{pods}/{victim['metadata']['name']}", grace=0)
            assert wait_until("the owner's pod is bound", lambda: placements(control_plane, owner)["owed"]) == node
            assert sorted(placements(control_plane, borrower).values()) == ["", node]
            assert not any("deletionTimestamp" in one["metadata"] for one in api.list(pods))
