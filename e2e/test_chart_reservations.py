"""The chart's values for reservations, and its admission policy on the real API server."""

from __future__ import annotations

import json
import shutil
from contextlib import contextmanager
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e.barriers import wait_for_permission
from e2e.chart import CHART, VALUES, Helm, Object, Objects, container, one, pod_template, reservation
from e2e.controlplane import wait_until
from e2e.controlplane.api import ApiError
from e2e.controlplane.nodes import node as node_manifest
from e2e.test_chart import allowed
from scheduler.api.reservation import KEY
from scheduler.api.vgpu import NODE_LOCK
from scheduler.config.volcano.load import DEFAULT_CONF

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path

    from e2e.controlplane import ControlPlane

    Attempt = Callable[[Object, Object], str]

POLICY = "ValidatingAdmissionPolicy"
WITH_JOB = "--set=reservations.cleanupJob=true"
TOLERATION = {"key": KEY, "operator": "Exists", "effect": "NoSchedule"}
LONG_NAME, LONGEST_PLAIN_NAME = "x" * 55, "y" * 54
LOCKING = (
    DEFAULT_CONF
    + "      - {name: deviceshare, arguments: {deviceshare.VGPUEnable: 1, deviceshare.NodeLockEnable: 1}}\n"
)


def kinds(objects: Objects) -> set[str]:
    return {each["kind"] for each in objects}


def limits(objects: Objects) -> list[str]:
    return [flag for flag in container(objects)["args"] if "reserv" in flag]


def extra_rule(**fields: list[str]) -> str:
    rule = {"apiGroups": [""], "resources": ["nodes"], "verbs": ["patch"], **fields}
    return f"--set-json=rbac.extraRules={json.dumps([rule])}"


# What is rendered


def test_turned_off_there_is_no_permission_policy_or_job(helm: Helm) -> None:
    on, off = helm.render(), helm.render("--set=reservations.enabled=false", WITH_JOB)
    before, after = (allowed(one(objects, "ClusterRole", "kube-system:berth")) for objects in (on, off))
    assert before - after == {("", "nodes", "patch")}
    assert kinds(on) ^ kinds(off) == {POLICY, f"{POLICY}Binding"}
    assert limits(off) == ["--max-reserved-nodes=0"]


def test_a_limit_of_zero_is_passed_on(helm: Helm) -> None:
    assert "--max-reserved-nodes=0" in limits(helm.render("--set=reservations.maxNodesPercent=0"))


def test_reused_values_of_an_older_release_get_the_policy_and_no_new_flag(helm: Helm, tmp_path: Path) -> None:
    chart = shutil.copytree(CHART, tmp_path / "berth")
    values = yaml.safe_load((chart / "values.yaml").read_text())
    del values["reservations"]
    (chart / "values.yaml").write_text(yaml.safe_dump(values))
    alerts = "--set=prometheusRule.enabled=true"
    reused = helm("template", "berth", str(chart), "--namespace=kube-system", alerts).splitlines()
    flags = [f"- {flag}" for flag in limits(helm.render())]
    assert reused == [line for line in helm.template(alerts).splitlines() if line.strip() not in flags]
    assert f"kind: {POLICY}" in reused


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ("reservations.maxNodesPercent=101", "maxNodesPercent"),
        ("reservations.maxNodesPercent=-1", "maxNodesPercent"),
        ("reservations.timeout=300", "timeout"),
        ("reservations.timeout=0m0s", "timeout"),
        ("reservations.admissionPolicy=off", "admissionPolicy"),
        ("extraArgs.max-reserved-nodes=5", "use the reservations values"),
        ("extraArgs.reservation-timeout=1m", "use the reservations values"),
    ],
)
def test_invalid_values_are_rejected(helm: Helm, value: str, reason: str) -> None:
    assert reason in helm.refusal(f"--set={value}")


@pytest.mark.parametrize("own", [None, [], [{"key": "mine", "operator": "Exists"}]])
def test_the_replicas_and_the_job_tolerate_reservations(helm: Helm, own: Objects | None) -> None:
    objects = helm.render(f"--set-json=tolerations={json.dumps(own)}", WITH_JOB)
    for template in (pod_template(objects), one(objects, "Job")["spec"]["template"]):
        assert template["spec"]["tolerations"] == [*(own or []), TOLERATION]


@pytest.mark.parametrize(
    ("flags", "limited"),
    [
        ([], True),
        ([extra_rule(verbs=["get"])], True),
        ([extra_rule(resources=["nodes/status"])], True),
        ([extra_rule(apiGroups=["example.com"], resources=["*"])], True),
        (['--set-json=rbac.extraRules=[{"nonResourceURLs":["/x"],"verbs":["*"]}]'], True),
        ([extra_rule(resourceNames=["one"])], True),
        ([extra_rule()], False),
        ([extra_rule(verbs=["update"])], False),
        ([extra_rule(apiGroups=["*"], resources=["*"], verbs=["*"])], False),
        ([extra_rule(), "--set=reservations.admissionPolicy=true"], True),
        (["--set=reservations.admissionPolicy=false"], False),
    ],
    ids=range(11),
)
def test_the_notes_warn_if_there_is_no_policy(helm: Helm, flags: list[str], limited: bool) -> None:
    printed = helm("install", "berth", str(CHART), "--dry-run=client", *flags)
    assert (f"kind: {POLICY}\n" in printed) == limited
    assert ("may change any field of a Node" in printed) != limited


def test_with_roles_of_ones_own_the_policy_must_be_asked_for(helm: Helm) -> None:
    assert POLICY not in kinds(helm.render("--set=rbac.create=false"))
    assert POLICY in kinds(helm.render("--set=rbac.create=false,reservations.admissionPolicy=true"))


def test_helm_template_renders_the_job_only_on_request(helm: Helm) -> None:
    assert "post-delete" not in helm.template()
    plain = helm.render(*VALUES["everything"])
    hooks = [each for each in helm.render(*VALUES["everything"], WITH_JOB) if each not in plain]
    assert {each["metadata"]["annotations"]["helm.sh/hook"] for each in hooks} == {"post-delete"}
    assert allowed(one(hooks, "ClusterRole")) == {("", "nodes", verb) for verb in ("get", "list", "patch")}
    template = one(hooks, "Job")["spec"]["template"]
    labels = template["metadata"]["labels"].items()
    assert one(hooks, "NetworkPolicy")["spec"]["podSelector"]["matchLabels"].items() <= labels
    assert not one(plain, "Service")["spec"]["selector"].items() <= labels
    assert "schedulerName" not in template["spec"]
    assert template["spec"]["containers"][0]["resources"]["requests"] == {"cpu": "0", "memory": "0"}
    assert template["spec"]["priorityClassName"] == "system-cluster-critical"
    assert template["spec"]["containers"][0]["args"][1:] == [
        "--scheduler-name=berth-all",
        "--scheduler-name=berth-batch",
    ]


# The admission policy

GPU = {"key": "gpu", "value": "a100", "effect": "NoSchedule"}
DRAIN = {"key": "drain", "effect": "NoExecute", "timeAdded": "2026-01-01T00:00:00Z"}
OWN, FOREIGN = reservation("berth"), reservation("berth-2")
OWNER = {"apiVersion": "v1", "kind": "Namespace", "name": "default", "uid": "1"}
MARKED = {"metadata": {"labels": {"a": "1"}, "annotations": {"a": "1"}, "ownerReferences": [OWNER]}}
LOCKED = {"metadata": {"annotations": {NODE_LOCK: "2026-01-01T00:00:00Z"}}}


def taints(*items: Object) -> Object:
    return {"spec": {"taints": list(items)}}


#: The fields that a node has, and a merge patch.
PERMITTED = {
    "the first taint": ({}, taints(OWN)),
    "the last taint": (taints(OWN), taints()),
    "beside other taints": (MARKED | taints(GPU, DRAIN), taints(GPU, DRAIN, OWN)),
    "between other taints": (taints(GPU, OWN, DRAIN), taints(GPU, DRAIN)),
    "to another holder": (taints(OWN), taints(reservation("berth", "ffffffff"))),
    "to the Volcano profile": (taints(OWN), taints(reservation("volcano"))),
    "a name that does not fit": ({}, taints(reservation(LONG_NAME))),
    "the longest name that fits": ({}, taints(reservation(LONGEST_PLAIN_NAME))),
}
#: The same, and a word of the refusal.
REFUSED = {
    "add a taint": ({}, taints(OWN, GPU), "taint"),
    "remove a taint": (taints(GPU, DRAIN), taints(GPU, OWN), "taint"),
    "remove all taints": (taints(GPU), {"spec": None}, "taint"),
    "change a taint": (taints(GPU), taints(GPU | {"value": "h100"}), "taint"),
    "change a taint's time": (taints(DRAIN), taints(DRAIN | {"timeAdded": "2020-01-01T00:00:00Z"}), "taint"),
    "another key": ({}, taints(OWN | {"key": "other"}), "taint"),
    "NoExecute": ({}, taints(OWN | {"effect": "NoExecute"}), "taint"),
    "PreferNoSchedule": (taints(OWN), taints(OWN, OWN | {"effect": "PreferNoSchedule"}), "taint"),
    "no value": ({}, taints({"key": KEY, "effect": "NoSchedule"}), "taint"),
    "set another release's": ({}, taints(FOREIGN), "taint"),
    "lift another release's": (taints(FOREIGN), taints(), "taint"),
    "replace another release's": (taints(FOREIGN), taints(OWN), "taint"),
    "cordon": ({}, {"spec": {"unschedulable": True, "taints": [OWN]}}, "spec"),
    "uncordon": ({"spec": {"unschedulable": True}}, {"spec": {"unschedulable": None}}, "spec"),
    "providerID": ({}, {"spec": {"providerID": "cloud://1"}}, "spec"),
    "podCIDR": ({}, {"spec": {"podCIDR": "10.0.0.0/24", "podCIDRs": ["10.0.0.0/24"]}}, "spec"),
    "add a label": ({}, {"metadata": {"labels": {"a": "1"}}}, "metadata"),
    "change a label": (MARKED, {"metadata": {"labels": {"a": "2"}}}, "metadata"),
    "remove the labels": (MARKED, {"metadata": {"labels": None}}, "metadata"),
    "add a finalizer": ({}, {"metadata": {"finalizers": ["example.com/keep"]}}, "metadata"),
    "add an owner": ({}, {"metadata": {"ownerReferences": [OWNER]}}, "metadata"),
    "remove the owner": (MARKED, {"metadata": {"ownerReferences": None}}, "metadata"),
    "add an annotation": ({}, {"metadata": {"annotations": {"a": ""}}}, "annotations"),
    "change an annotation": (MARKED, {"metadata": {"annotations": {"a": "2"}}}, "annotations"),
    "remove the annotations": (MARKED, {"metadata": {"annotations": None}}, "annotations"),
    "the vGPU lock": ({}, LOCKED, "annotations"),
}


@contextmanager
def account(helm: Helm, cluster: ControlPlane, namespace: str, *flags: str) -> Iterator[Attempt]:
    """Create a release's account, role and policy. Yield a function that patches a new node and returns any refusal."""
    cluster.create_namespace(namespace)
    wanted = ("ServiceAccount", "ClusterRole", "ClusterRoleBinding", POLICY, f"{POLICY}Binding")
    objects = [each for each in helm.render(*flags, namespace=namespace) if each["kind"] in wanted]
    for each in objects:
        cluster.api.create(each)
    wait_for_permission(cluster, f"system:serviceaccount:{namespace}:berth", verb="patch", resource="nodes")
    client = cluster.client(token=cluster.service_account_token(namespace, "berth"))

    def attempt(fields: Object, patch: Object) -> str:
        path = cluster.api.path(cluster.api.create(node_manifest(namespace)))
        try:
            before = cluster.api.patch(path, fields, kind="merge")
            after = client.patch(path, patch, kind="merge")
        except ApiError as error:
            return str(error)
        finally:
            cluster.api.patch(path, {"metadata": {"finalizers": None}}, kind="merge")
            cluster.api.delete(path)
        assert after["metadata"]["resourceVersion"] != before["metadata"]["resourceVersion"]
        return ""

    try:
        yield attempt
    finally:
        for each in objects:
            cluster.api.delete(cluster.api.path(each))


def wait_for_policy(attempt: Attempt) -> None:
    wait_until("the policy to take effect", lambda: attempt({}, taints(GPU)))


@pytest.fixture(scope="module")
def limited(helm: Helm, control_plane: ControlPlane) -> Iterator[Attempt]:
    profiles = json.dumps([{"schedulerName": name} for name in ("berth", LONG_NAME, LONGEST_PLAIN_NAME)])
    flags = f"--set-json=profiles={profiles}", "--set=volcano.enabled=true"
    with account(helm, control_plane, "policy-on", *flags) as attempt:
        wait_for_policy(attempt)
        yield attempt


@pytest.fixture(scope="module")
def unlimited(helm: Helm, control_plane: ControlPlane) -> Iterator[Attempt]:
    with account(helm, control_plane, "policy-off", "--set=reservations.admissionPolicy=false") as attempt:
        yield attempt


@pytest.mark.parametrize(("fields", "patch"), PERMITTED.values(), ids=PERMITTED.keys())
def test_the_account_may_set_and_lift_its_reservations(limited: Attempt, fields: Object, patch: Object) -> None:
    assert limited(fields, patch) == ""


@pytest.mark.parametrize(("fields", "patch", "part"), REFUSED.values(), ids=REFUSED.keys())
def test_only_the_policy_refuses_other_changes(
    limited: Attempt, unlimited: Attempt, fields: Object, patch: Object, part: str
) -> None:
    refusal = limited(fields, patch)
    assert refusal.startswith("403 ")
    assert part in refusal.partition("denied request: Berth may")[2]
    assert unlimited(fields, patch) == ""


def test_the_vgpu_lock_is_the_only_annotation_that_a_locking_release_may_change(
    helm: Helm, control_plane: ControlPlane, tmp_path: Path
) -> None:
    (tmp_path / "conf").write_text(LOCKING)
    flags = "--set=volcano.enabled=true", f"--set-file=volcano.conf={tmp_path / 'conf'}"
    with account(helm, control_plane, "policy-lock", *flags) as attempt:
        wait_for_policy(attempt)
        assert attempt({}, LOCKED) == ""
        assert attempt(MARKED | taints(FOREIGN), LOCKED) == ""
        assert attempt(LOCKED, {"metadata": {"annotations": {NODE_LOCK: None}}}) == ""
        assert "annotations" in attempt(MARKED, {"metadata": {"annotations": {NODE_LOCK: "now", "a": None}}})


def test_a_node_that_an_extra_rule_names_is_exempt(helm: Helm, control_plane: ControlPlane, nodes: list[str]) -> None:
    with account(helm, control_plane, "policy-named", extra_rule(resourceNames=nodes[:1])) as attempt:
        wait_for_policy(attempt)
        client = control_plane.client(token=control_plane.service_account_token("policy-named", "berth"))
        assert client.patch(f"/api/v1/nodes/{nodes[0]}", MARKED, kind="merge")["metadata"]["labels"]["a"] == "1"
        with pytest.raises(ApiError, match="denied request"):
            client.patch(f"/api/v1/nodes/{nodes[1]}", MARKED, kind="merge")
