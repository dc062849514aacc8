"""The chart's permissions and CRDs for gangs and for the plugins of scheduler-plugins."""

import json
import shutil

import pytest
import yaml

from e2e.chart import CHART, one, pod_template
from e2e.controlplane import ControlPlane
from e2e.test_chart import allowed
from scheduler.cli.main import main

DISABLED = {"filter": None, "multiPoint": {"disabled": [{"name": "Coscheduling"}]}}


def enabling(name, point="multiPoint"):
    """Return the Helm flag for one profile that enables a plugin."""
    plugins = {point: {"enabled": [{"name": name}]}}
    if name in ("Coscheduling", "QOSSort"):
        plugins[point]["disabled"] = [{"name": "PrioritySort"}]
    return "--set-json=profiles=" + json.dumps([{"schedulerName": "berth", "plugins": plugins}])


def granted(objects):
    return allowed(one(objects, "ClusterRole", "kube-system:berth"))


@pytest.mark.parametrize(
    ("flag", "resource"),
    [
        (enabling("Coscheduling"), ("scheduling.x-k8s.io", "podgroups")),
        (enabling("CapacityScheduling"), ("scheduling.x-k8s.io", "elasticquotas")),
        (enabling("TargetLoadPacking", "score"), ("metrics.k8s.io", "nodes")),
        (enabling("LoadVariationRiskBalancing", "score"), ("metrics.k8s.io", "nodes")),
        (enabling("NodeResourceTopologyMatch"), ("topology.node.k8s.io", "noderesourcetopologies")),
        ("--set=featureGates.GenericWorkload=true", ("scheduling.k8s.io", "podgroups")),
    ],
)
def test_role_adds_exactly_the_declared_rules(helm, flag, resource, tmp_path, capsys):
    objects = helm.render(flag)
    config = tmp_path / "config.yaml"
    config.write_text(one(objects, "ConfigMap")["data"]["config.yaml"])
    gates = ["--feature-gates=GenericWorkload=true"] if "featureGates" in flag else []
    assert main(["config", "rbac", f"--config={config}", *gates]) == 0
    declared = allowed({"rules": yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]})
    before = granted(helm.render())
    assert granted(objects) == before | declared
    assert (*resource, "list") in declared - before


@pytest.mark.parametrize(
    "flag",
    [
        enabling("PodState"),
        "--set=featureGates.GenericWorkload=false",
        "--set-json=profiles=" + json.dumps([{"schedulerName": "berth", "plugins": DISABLED}]),
    ],
)
def test_what_is_not_enabled_gets_no_rule(helm, flag):
    assert granted(helm.render(flag)) == granted(helm.render())


def test_extra_grants_the_same_as_a_profile(helm):
    listed = helm.render("--set=schedulerPlugins.extra={CapacityScheduling}")
    assert granted(listed) == granted(helm.render(enabling("CapacityScheduling")))
    assert "schedulerPlugins" in helm.refusal("--set=schedulerPlugins.extra={Peaks}")


@pytest.mark.parametrize(("name", "restarts"), [("Coscheduling", True), ("QOSSort", True), ("PodState", False)])
def test_only_a_new_queue_order_restarts_the_schedulers(helm, name, restarts):
    assert (pod_template(helm.render(enabling(name))) != pod_template(helm.render())) == restarts


def test_values_of_a_release_without_these_plugins_can_be_reused(helm, tmp_path):
    chart = shutil.copytree(CHART, tmp_path / "berth")
    values = yaml.safe_load((chart / "values.yaml").read_text())
    del values["schedulerPlugins"]
    (chart / "values.yaml").write_text(yaml.safe_dump(values))
    for flags in ([], [enabling("Coscheduling")]):
        assert helm("template", "berth", str(chart), "--namespace=kube-system", *flags) == helm.template(*flags)


@pytest.mark.usefixtures("control_plane")  # builds the programs; the CRDs need a cluster of their own
def test_helm_creates_the_crds_only_for_an_enabled_plugin_and_keeps_them(helm):
    with ControlPlane() as cluster:
        target = ["--namespace=kube-system", f"--kubeconfig={cluster.kubeconfig()}"]
        release = ["berth", str(CHART), *target, "--set=rbac.create=false", "--disable-openapi-validation"]

        def crds():
            items = cluster.api.list("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")
            return {item["spec"]["names"]["kind"] for item in items if item["spec"]["group"] == "scheduling.x-k8s.io"}

        helm("install", *release)
        helm("upgrade", *release, enabling("Coscheduling"), "--set=schedulerPlugins.installCRDs=false")
        assert crds() == set()
        helm("upgrade", *release, enabling("Coscheduling"))
        assert crds() == {"PodGroup", "ElasticQuota"}
        helm("upgrade", *release, enabling("CapacityScheduling"))
        helm("uninstall", "berth", *target)
        assert crds() == {"PodGroup", "ElasticQuota"}
