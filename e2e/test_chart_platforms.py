"""The chart under the admission rules of GKE and OpenShift, as far as a plain API server can enforce them."""

from __future__ import annotations

import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e.chart import CHART, ROOT, one, pod_template
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.controlplane.api import ApiError

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from e2e.chart import Helm, Object, Objects

IDS = {"runAsUser": 65532, "runAsGroup": 65532, "fsGroup": 65532}
WITH_JOB = "--set=reservations.cleanupJob=true"
OPENSHIFT, CONNECTED = "--api-versions=security.openshift.io/v1", "--api-versions=apps/v1/Deployment"
VOLUME = '--set-json=extraVolumes=[{"name":"more","emptyDir":{}}]'
NO_QUOTA, FOREIGN_IDS = "insufficient quota to match these scopes", "restricted-v2"

CRITICAL = {
    "scopeName": "PriorityClass",
    "operator": "In",
    "values": ["system-node-critical", "system-cluster-critical"],
}
GKE_QUOTAS = {
    "apiVersion": "apiserver.config.k8s.io/v1",
    "kind": "ResourceQuotaConfiguration",
    "limitedResources": [{"resource": "pods", "matchScopes": [CRITICAL]}],
}
GKE_SYSTEM_QUOTA = {
    "apiVersion": "v1",
    "kind": "ResourceQuota",
    "metadata": {"name": "gcp-critical-pods", "namespace": "kube-system"},
    "spec": {"hard": {"pods": "1G"}, "scopeSelector": {"matchExpressions": [CRITICAL]}},
}
OPENSHIFT_PLUGINS = "OwnerReferencesPermissionEnforcement,PodNodeSelector,PodTolerationRestriction"
# The policy has the checks of ids in restricted-v2 (openshift/apiserver-library-go pkg/securitycontextconstraints).
# Its other checks are those of the restricted Pod Security Standard. OpenShift exempts kube-system; this does not.
OPENSHIFT_OBJECTS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: securitycontextconstraints.security.openshift.io}
spec:
  group: security.openshift.io
  scope: Cluster
  names: {kind: SecurityContextConstraints, plural: securitycontextconstraints}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: restricted-v2}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
  validations:
    - expression: object.spec.?securityContext.?fsGroup.orValue(1000650000) == 1000650000
    - expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([]))
        .map(c, c.?securityContext.?runAsUser.or(object.spec.?securityContext.?runAsUser).orValue(1000650000))
        .all(id, id >= 1000650000 && id < 1000660000)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: restricted-v2}
spec: {policyName: restricted-v2, validationActions: [Deny]}
"""


def pod_specs(objects: Objects) -> list[Object]:
    """Return the specs of the scheduler, the cleanup Job and the test."""
    return [pod_template(objects)["spec"], one(objects, "Job")["spec"]["template"]["spec"], one(objects, "Pod")["spec"]]


def ids(spec: Object) -> Object:
    return {name: value for name, value in spec["securityContext"].items() if name in IDS}


# What is rendered


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ([], {}),
        ([CONNECTED], IDS),
        ([VOLUME], IDS),
        (['--set-json=initContainers=[{"name":"first","image":"busybox"}]'], IDS),
        (["--set=podSecurityContext.runAsUser=7"], IDS | {"runAsUser": 7}),
        ([CONNECTED, OPENSHIFT, VOLUME], {}),
        ([OPENSHIFT, "--set=podSecurityContext.runAsUser=7"], {"runAsUser": 7}),
        ([OPENSHIFT, "--set=defaultIds=true"], IDS),
        ([CONNECTED, "--set=defaultIds=false"], {}),
        ([CONNECTED, "--set=podSecurityContext.fsGroup=null"], {"runAsUser": 65532, "runAsGroup": 65532}),
    ],
    ids=range(10),
)
def test_the_ids_of_every_pod(helm: Helm, flags: list[str], expected: Object) -> None:
    specs = pod_specs(helm.render(WITH_JOB, *flags))
    assert [(ids(spec), spec["securityContext"]["runAsNonRoot"]) for spec in specs] == [(expected, True)] * 3


def test_the_pods_security_context_can_be_left_out(helm: Helm) -> None:
    assert not any(
        "securityContext" in spec for spec in pod_specs(helm.render(WITH_JOB, "--set=podSecurityContext=null"))
    )


@pytest.mark.parametrize(
    ("namespace", "values", "classes"),
    [
        ("tools", "priorityClassName=system-node-critical", ["system-node-critical"]),
        ("tools", "priorityClassName=mine", []),
        ("tools", "priorityClassName=", []),
        ("tools", "priorityClassQuota=false", []),
        ("kube-system", "priorityClassQuota=true", []),
    ],
)
def test_a_quota_is_rendered_only_where_gke_needs_one(
    helm: Helm, namespace: str, values: str, classes: list[str]
) -> None:
    quotas = [each for each in helm.render(f"--set={values}", namespace=namespace) if each["kind"] == "ResourceQuota"]
    assert [
        name for each in quotas for name in each["spec"]["scopeSelector"]["matchExpressions"][0]["values"]
    ] == classes


# On an API server that has the rules of both


def refusal(cluster: ControlPlane, namespace: str, spec: Object) -> str:
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"}, "spec": spec}
    try:
        cluster.api.request("POST", f"/api/v1/namespaces/{namespace}/pods", pod, parameters={"dryRun": "All"})
    except ApiError as error:
        return str(error)
    return ""


def pods(cluster: ControlPlane, namespace: str) -> Objects:
    return cluster.api.list(f"/api/v1/namespaces/{namespace}/pods")


def restricted(cluster: ControlPlane, name: str) -> list[str]:
    """Create a namespace, and return helm's arguments for a release there."""
    cluster.create_namespace(name, {"pod-security.kubernetes.io/enforce": "restricted"})
    return ["berth", f"--namespace={name}", f"--kubeconfig={cluster.kubeconfig()}"]


@pytest.fixture(scope="module")
def strict_cluster(helm: Helm, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ControlPlane]:
    file = tmp_path_factory.mktemp("admission") / "admission.json"
    plugins = [{"name": "ResourceQuota", "configuration": GKE_QUOTAS}]
    file.write_text(
        json.dumps({"apiVersion": GKE_QUOTAS["apiVersion"], "kind": "AdmissionConfiguration", "plugins": plugins})
    )
    options = Options(
        kube_controller_manager=True,
        controllers=("deployment", "replicaset", "job", "resourcequota", "serviceaccount"),
        apiserver_arguments=(
            f"--admission-control-config-file={file}",
            f"--enable-admission-plugins={OPENSHIFT_PLUGINS}",
        ),
        start_timeout=180,
    )
    with ControlPlane(options) as cluster:
        for item in (GKE_SYSTEM_QUOTA, *yaml.safe_load_all(OPENSHIFT_OBJECTS)):
            cluster.api.apply(item)
        fixed = one(helm.render("--set=defaultIds=true"), "Pod")["spec"]
        wait_until("the policy to take effect", lambda: FOREIGN_IDS in refusal(cluster, "default", fixed), timeout=120)
        yield cluster


def run_hook(helm: Helm, cluster: ControlPlane, namespace: str, name: str, *arguments: str) -> None:
    """Run a helm command that waits for a pod with the prefix `name`. That pod succeeds once it is admitted."""
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(helm, *arguments, "--timeout=90s")
        (pod,) = wait_until(
            f"the pod of {name}",
            lambda: [pod for pod in pods(cluster, namespace) if pod["metadata"]["name"].startswith(name)],
            timeout=90,
        )
        path = f"/api/v1/namespaces/{namespace}/pods/{pod['metadata']['name']}/status"
        cluster.api.patch(path, {"status": {"phase": "Succeeded"}})
        running.result()


def test_every_pod_of_a_default_release_is_admitted(helm: Helm, strict_cluster: ControlPlane) -> None:
    cluster, target = strict_cluster, restricted(strict_cluster, "own")
    helm("install", *target, str(CHART), "--skip-crds")
    wait_until("both replicas", lambda: len(pods(cluster, "own")) == 2, timeout=90)
    assert {pod["spec"]["priorityClassName"] for pod in pods(cluster, "own")} == {"system-cluster-critical"}
    run_hook(helm, cluster, "own", "berth-test", "test", *target)
    run_hook(helm, cluster, "own", "berth-post-upgrade", "upgrade", *target, str(CHART), "--set=schedulerName=other")
    run_hook(helm, cluster, "own", "berth-post-delete", "uninstall", *target)
    assert cluster.api.list("/api/v1/namespaces/own/resourcequotas") == []


def test_the_pods_of_the_plain_manifests_are_admitted(strict_cluster: ControlPlane) -> None:
    for item in yaml.safe_load_all((ROOT / "deploy" / "berth.yaml").read_text()):
        strict_cluster.api.apply(item)
    wait_until("both replicas", lambda: len(pods(strict_cluster, "kube-system")) == 2, timeout=90)


@pytest.mark.parametrize(
    ("namespace", "values", "message"),
    [("no-quota", "priorityClassQuota=false", NO_QUOTA), ("fixed-ids", "defaultIds=true", FOREIGN_IDS)],
)
def test_either_rule_refuses_the_pods_until_an_upgrade_with_the_values_of_an_older_chart(
    helm: Helm, strict_cluster: ControlPlane, tmp_path: Path, namespace: str, values: str, message: str
) -> None:
    cluster, target = strict_cluster, restricted(strict_cluster, namespace)
    helm("install", *target, str(CHART), "--skip-crds", f"--set={values}")
    replica_sets = f"/apis/apps/v1/namespaces/{namespace}/replicasets"
    wait_until("the refusal", lambda: message in json.dumps(cluster.api.list(replica_sets)), timeout=90)
    assert pods(cluster, namespace) == []
    chart = shutil.copytree(CHART, tmp_path / "berth")  # --reuse-values replaces the chart's values with the old ones
    older = yaml.safe_load((chart / "values.yaml").read_text())
    del older["priorityClassQuota"], older["defaultIds"]
    (chart / "values.yaml").write_text(yaml.safe_dump(older))
    helm("upgrade", *target, str(chart), "--reset-values")
    wait_until("a replica", lambda: pods(cluster, namespace), timeout=90)
