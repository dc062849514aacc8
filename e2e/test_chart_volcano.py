"""The chart's Volcano values, and its CRDs on a real API server."""

from __future__ import annotations

import shutil
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e.chart import CHART, Helm, container, one, pod_template
from e2e.controlplane import ControlPlane
from e2e.controlplane.api import ApiError
from e2e.test_chart import allowed
from scheduler.cli.main import main
from scheduler.config.volcano.load import DEFAULT_CONF

if TYPE_CHECKING:
    from pathlib import Path

ENABLED = "--set=volcano.enabled=true"
API_VERSION = "scheduling.volcano.sh/v1beta1"
TOPOLOGY = f"{DEFAULT_CONF}      - name: network-topology-aware\n"


def written(folder: Path, conf: str) -> Path:
    (folder / "given.conf").write_text(conf)
    return folder / "given.conf"


def config_map(**data: str) -> str:
    return yaml.safe_dump({"apiVersion": "v1", "kind": "ConfigMap", "data": data})


def test_nothing_of_volcano_is_rendered_by_default(helm: Helm) -> None:
    assert "volcano" not in helm.template("--include-crds").lower()


def test_crds_are_not_rendered_without_a_cluster_to_check(helm: Helm) -> None:
    assert "CustomResourceDefinition" not in {item["kind"] for item in helm.render(ENABLED)}


@pytest.mark.parametrize("operator", ["auto", "false"])
def test_role_adds_exactly_the_declared_rules(helm: Helm, operator: str, capsys: pytest.CaptureFixture[str]) -> None:
    objects = helm.render(ENABLED, f"--set=volcano.operator={operator}")
    flags = [flag for flag in container(objects)["args"] if flag.startswith("--volcano")]
    flags = [flag.replace("/etc/berth/volcano-", f"{CHART}/volcano/") for flag in flags]
    assert main(["config", "rbac", *flags]) == 0
    declared = allowed({"rules": yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]})
    before, after = (allowed(one(items, "ClusterRole", "kube-system:berth")) for items in (helm.render(), objects))
    assert after == before | declared
    assert (("", "pods", "patch") in after) == (operator == "auto")


@pytest.mark.parametrize(("enabled", "added"), [("true", {("", "pods", "patch")}), ("false", set())])
def test_without_the_operator_queue_gates_need_a_value(helm: Helm, enabled: str, added: set[object]) -> None:
    values = f"--set=volcano.enabled={enabled},volcano.operator=false,rbac.queueGates="
    before, after = (one(helm.render(values + on), "ClusterRole", "kube-system:berth") for on in ("false", "true"))
    assert allowed(after) - allowed(before) == added


@pytest.mark.parametrize(
    ("conf", "granted"),
    [
        (TOPOLOGY, True),
        (TOPOLOGY.replace("- name: network", "# - name: network"), False),
        (config_map(**{"volcano-scheduler.conf": TOPOLOGY, "z.conf": DEFAULT_CONF}), True),
        (config_map(**{"volcano-scheduler.conf": DEFAULT_CONF, "z.conf": TOPOLOGY}), False),
        (config_map(**{"a": "", "mine.conf": TOPOLOGY, "z": ""}), True),
        (config_map(only=TOPOLOGY), True),
        ("actions: allocate\ntiers: [{}, {plugins: null}]", False),
    ],
    ids=range(7),
)
def test_only_a_listed_plugin_gets_its_permissions(helm: Helm, tmp_path: Path, conf: str, granted: bool) -> None:
    objects = helm.render(ENABLED, f"--set-file=volcano.conf={written(tmp_path, conf)}")
    assert (
        ("topology.volcano.sh", "hypernodes", "watch") in allowed(one(objects, "ClusterRole", "kube-system:berth"))
    ) == granted


SHARE = DEFAULT_CONF + "      - {name: deviceshare, arguments: {%s}}\n"
USAGE = DEFAULT_CONF + "      - name: usage\nmetrics: {type: %s, address: 'http://127.0.0.1:9'}\n"


@pytest.mark.parametrize(
    ("conf", "added"),
    [
        (TOPOLOGY, {"hypernodes"}),
        (SHARE % "deviceshare.NodeLockEnable: true", set()),
        (SHARE % "deviceshare.VGPUEnable: true", {"configmaps"}),
        (SHARE % "deviceshare.VGPUEnable: 'True', deviceshare.KnownGeometriesCMName: mine", {"configmaps"}),
        (SHARE % "deviceshare.VGPUEnable: true, deviceshare.NodeLockEnable: true", {"configmaps", "nodes"}),
        (USAGE % "prometheus", set()),
        (USAGE % "prometheus_adaptor", {"nodes/node_cpu_usage_avg", "nodes/node_memory_usage_avg"}),
    ],
    ids=range(7),
)
def test_role_has_the_rules_that_the_plugins_declare(
    helm: Helm, tmp_path: Path, capsys: pytest.CaptureFixture[str], conf: str, added: set[str]
) -> None:
    file = written(tmp_path, conf)
    assert main(["config", "rbac", f"--volcano-conf={file}"]) == 0
    declared = yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]
    flags = (ENABLED, "--set=reservations.enabled=false")  # they patch nodes too
    renders = (helm.render(*flags), helm.render(*flags, f"--set-file=volcano.conf={file}"))
    before, after = (one(items, "ClusterRole", "kube-system:berth") for items in renders)
    assert allowed(after) == allowed(before) | allowed({"rules": declared})
    assert {resource for _, resource, _ in allowed(after) - allowed(before)} == added
    ours, theirs = (
        [rule["resourceNames"] for rule in rules if "configmaps" in rule["resources"]]
        for rules in (declared, after["rules"])
    )
    assert ours == theirs


def test_conf_is_passed_verbatim_and_restarts_no_pod(helm: Helm, tmp_path: Path) -> None:
    text = '  # indented\r\nactions: "allocate"\r\n'
    file = tmp_path / "scheduler.conf"
    file.write_bytes(text.encode())
    default, custom = helm.render(ENABLED), helm.render(ENABLED, f"--set-file=volcano.conf={file}")
    assert one(default, "ConfigMap")["data"]["volcano-scheduler.conf"] == DEFAULT_CONF
    assert one(custom, "ConfigMap")["data"]["volcano-scheduler.conf"] == text
    assert pod_template(default) == pod_template(custom)


def test_values_of_a_release_without_volcano_can_be_reused(helm: Helm, tmp_path: Path) -> None:
    chart = shutil.copytree(CHART, tmp_path / "berth")
    values = yaml.safe_load((chart / "values.yaml").read_text())
    del values["volcano"]
    (chart / "values.yaml").write_text(yaml.safe_dump(values))
    for flags in ([], [ENABLED]):
        assert helm("template", "berth", str(chart), "--namespace=kube-system", *flags) == helm.template(*flags)


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ("volcano.schedulerName=berth", "already the name of a profile"),
        ("volcano.operator=sometimes", "operator"),
        ("volcano.conf.actions=allocate", "string"),
        ("extraArgs.volcano-conf=x", "use the volcano values"),
    ],
)
def test_invalid_values_are_rejected(helm: Helm, value: str, reason: str) -> None:
    assert reason in helm.refusal(ENABLED, f"--set={value}")


@pytest.mark.usefixtures("control_plane")  # builds the programs; the CRDs need a cluster of their own
def test_helm_creates_only_missing_crds_and_never_deletes_objects(helm: Helm, tmp_path: Path) -> None:
    group_crd, queue_crd, hyper_node_crd = yaml.safe_load_all((CHART / "volcano" / "crds.yaml").read_text())
    queue_crd["spec"]["names"]["shortNames"] = ["theirs"]
    spec = {"minMember": 2, "minResources": {"cpu": 1, "memory": "1.5Gi"}, "networkTopology": {"mode": "hard"}}
    group = {"apiVersion": API_VERSION, "kind": "PodGroup", "metadata": {"name": "g"}, "spec": spec}
    groups = f"/apis/{API_VERSION}/namespaces/default/podgroups"
    with ControlPlane() as cluster:
        api, target = cluster.api, ["--namespace=kube-system", f"--kubeconfig={cluster.kubeconfig()}"]
        release = ["berth", str(CHART), *target, ENABLED, "--set=rbac.create=false", "--disable-openapi-validation"]
        installed = api.create(queue_crd)
        helm("install", *release, "--set=volcano.installCRDs=false")
        with pytest.raises(ApiError, match="not found"):
            api.get(api.path(group_crd))

        helm("upgrade", *release)
        cluster.kubectl("wait", "--for=condition=Established", "crd", "--all")
        assert api.request("POST", groups, group)["spec"] == {**spec, "queue": "default"}
        with pytest.raises(ApiError, match="minResources"):
            api.request("POST", groups, {**group, "spec": {"minResources": {"cpu": "lots"}}})

        with pytest.raises(ApiError, match="not found"):
            api.get(api.path(hyper_node_crd))
        helm("upgrade", *release, f"--set-file=volcano.conf={written(tmp_path, TOPOLOGY)}")
        helm("rollback", "berth", "2", *target)
        helm("uninstall", "berth", *target)
        for crd in (group_crd, hyper_node_crd):
            assert "deletionTimestamp" not in api.get(api.path(crd))["metadata"]
        assert [item["metadata"]["name"] for item in api.list(groups)] == ["g"]
        assert api.get(api.path(queue_crd))["spec"] == installed["spec"]
