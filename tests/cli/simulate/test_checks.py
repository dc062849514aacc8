"""Tests for `--fail-on` and `--self-check`."""

from __future__ import annotations

import json

import pytest
import yaml

from tests.app.live import write_kubeconfig
from tests.cli.runs import CONFIG, DEPLOYMENT, Run, small_cluster
from tests.cli.simulate.test_command import live_cluster

HUGE = DEPLOYMENT.replace("cpu: 1", "cpu: 9").replace("shop", "huge")
QUOTA = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: '2'}}}"
BUDGET = (
    "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {minAvailable: 1, selector: {}}}"
)
MODES = ["", "--compare --set parallelism=4", "--fill app"]


@pytest.fixture(autouse=True)
def _files(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(run.directory)
    files = {"cluster": small_cluster(), "app": DEPLOYMENT, "huge": HUGE, "quota": QUOTA, "budget": BUDGET}
    files |= {"stuck": f"{small_cluster()}\n---{HUGE}", "config": CONFIG, "empty": "", "list": "[]"}
    for name, text in files.items():
        run.write(name, text)


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize(
    ("flags", "pending", "new"),
    [
        ("-f cluster -f app", 0, 0),
        ("-f cluster -f huge", 1, 1),
        ("-f huge -f cluster", 1, 1),
        ("-f stuck -f app", 1, 0),
        ("-f stuck --drain n1", 1, 0),
        ("-f stuck --drain n*", 1, 1),
        ("-f stuck --scale deployment/huge=4", 1, 1),
        ("-f cluster -f quota -f app", 1, 1),
        ("-f cluster -f budget --drain n1", 1, 1),
        ("-f cluster -f empty", 2, 2),
        ("-f list", 2, 2),
    ],
)
def test_exit_status(run: Run, mode: str, flags: str, pending: int, new: int) -> None:
    statuses = [run(*flags.split(), *mode.split(), "--fail-on", name) for name in ("pending", "new-pending")]
    assert statuses == [pending, new], run.err


def test_new_objects_of_a_single_file_are_the_change(run: Run) -> None:
    assert run("-f", "stuck", "--fail-on", "new-pending") == 1


def test_new_workloads_of_a_single_snapshot_are_the_change(run: Run) -> None:
    assert run("-f", "cluster", "-f", "huge", "--snapshot", "all.tar.zst") == 0
    assert run("-f", "all.tar.zst", "--fail-on", "new-pending") == 1


def test_displaced_pod_without_a_profile_fails(run: Run) -> None:
    assert run("-f", "cluster", "--config", "config", "--drain", "n1", "--fail-on", "new-pending") == 1
    assert "schedulerName default-scheduler: no profile has this name" in run.err


@pytest.mark.parametrize("mode", MODES[:2])
def test_failed_self_check(run: Run, monkeypatch: pytest.MonkeyPatch, mode: str) -> None:
    flags = ["-f", "cluster", "-f", "app", "--self-check", *mode.split()]
    assert run(*flags) == 0
    monkeypatch.setattr("scheduler.cycle.self_check.check", lambda *_: 1 / 0)
    assert run(*flags) == 1
    assert "--self-check failed" in run.err


def test_the_workloads_and_quotas_of_a_cluster_are_the_baseline(run: Run) -> None:
    node = next(yaml.safe_load_all(small_cluster()))
    with live_cluster(
        nodes=[node], deployments=[yaml.safe_load(DEPLOYMENT)], resourcequotas=[yaml.safe_load(QUOTA)]
    ) as server:
        flags = ["--from-cluster", "--kubeconfig", write_kubeconfig(run.directory / "kubeconfig", server), "--fail-on"]
        assert run(*flags, "pending") == 1
        assert run(*flags, "new-pending") == 0
        assert run(*flags, "new-pending", "--scale", "deployment/shop=4") == 1


@pytest.mark.parametrize(("name", "status"), [("berth", 0), ("breth", 1)])
def test_unknown_scheduler_name_is_not_simulated(run: Run, name: str, status: int) -> None:
    run.write("app", DEPLOYMENT.replace("{containers", f"{{schedulerName: {name}, containers"))
    assert run("-f", "cluster", "-f", "app", "--fail-on", "not-simulated") == status


@pytest.mark.parametrize(("flags", "expected"), [([], "team"), (["-n", "shop"], "shop")])
def test_namespace_defaults_to_the_contexts(run: Run, flags: list[str], expected: str) -> None:
    with live_cluster() as server:
        path = run.directory / "kubeconfig"
        write_kubeconfig(path, server)
        config = yaml.safe_load(path.read_text())
        config["contexts"][0]["context"]["namespace"] = "team"
        path.write_text(json.dumps(config, indent="\t"), encoding="utf-16")
        decisions = run.decisions("--from-cluster", "--kubeconfig", str(path), "-f", "app", *flags)
    assert {decision["pod"].partition("/")[0] for decision in decisions} == {expected}
    assert ("the context's namespace, team" in run.err) == (not flags)


@pytest.mark.parametrize("flags", ["", "-f app", "--add-nodes 1=n1"])
def test_new_manifests_in_the_directory_of_the_nodes_are_the_change(run: Run, flags: str) -> None:
    (run.directory / "all").mkdir()
    run.write("all/cluster.yaml", small_cluster())
    run.write("all/huge.yaml", HUGE)
    assert run("-f", "all", *flags.split(), "--fail-on", "new-pending") == 1


def test_a_dumped_workload_in_a_directory_is_the_baseline(run: Run) -> None:
    (run.directory / "all").mkdir()
    run.write("all/cluster.yaml", small_cluster())
    run.write("all/huge.yaml", dumped(HUGE))
    assert run("-f", "all", "-f", "app", "--fail-on", "new-pending") == 0
    assert "own -f" not in run.err


def test_new_workloads_in_the_file_of_the_nodes_are_named(run: Run) -> None:
    assert run("-f", "stuck", "-f", "app", "--fail-on", "new-pending") == 0
    assert "Deployment default/huge. Pass new manifests in their own -f." in run.err


def test_a_dump_that_overrides_a_manifest_is_reported(run: Run) -> None:
    run.write("dump", dumped(DEPLOYMENT))
    assert run("-f", "cluster", "-f", "dump", "-f", "app", "--fail-on", "not-simulated") == 0
    assert run("-f", "cluster", "-f", "app", "-f", "dump", "--fail-on", "not-simulated") == 1
    assert "pass the dump first" in run.err


def test_a_missing_runtime_class_fails_only_if_the_classes_are_known(run: Run) -> None:
    run.write("app", DEPLOYMENT.replace("{containers", "{runtimeClassName: kata, containers"))
    run.write("class", "{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: other}}")
    flags = ["-f", "cluster", "-f", "app", "--fail-on", "new-pending"]
    assert run(*flags) == 0
    assert "RuntimeClass kata: the input has no RuntimeClasses" in run.err
    assert run(*flags, "-f", "class") == 1
    with live_cluster(runtimeclasses=[]) as server:
        assert run(*flags, "--from-cluster", "--kubeconfig", write_kubeconfig(run.directory / "kube", server)) == 1
    assert 'RuntimeClass "kata" not found' in run.err


def test_a_template_with_a_node_name_is_checked_by_the_kubelet(run: Run) -> None:
    run.write("app", HUGE.replace("{containers", "{nodeName: n1, containers"))
    assert run("-f", "cluster", "-f", "app", "--fail-on", "pending") == 1
    assert "the kubelet of n1 rejects it: OutOfcpu" in run.err


@pytest.mark.parametrize("selector", ["", "nodeSelector: {no-such: label}, "])
def test_a_daemon_set_without_nodes_is_noted(run: Run, selector: str) -> None:
    run.write("app", DEPLOYMENT.replace("Deployment", "DaemonSet").replace("{containers", f"{{{selector}containers"))
    assert run("-f", "cluster", "-f", "app") == 0
    assert ("no node is eligible" in run.err) == bool(selector)


def test_an_invalid_workload_name_fails(run: Run) -> None:
    run.write("app", DEPLOYMENT.replace("shop", "My_Shop"))
    assert run("-f", "cluster", "-f", "app", "--fail-on", "new-pending") == 1


def dumped(manifest: str) -> str:
    value = yaml.safe_load(manifest)
    value["metadata"]["creationTimestamp"] = "2025-01-01T00:00:00Z"
    return json.dumps(value)


@pytest.mark.parametrize(("nodes", "status"), [(1, 0), (99, 1)])
def test_changing_an_object_that_was_not_simulated_before_is_a_new_failure(run: Run, nodes: int, status: int) -> None:
    job = (
        "{apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainJob, metadata: {name: t}, "
        "spec: {runtimeRef: {name: missing}, trainer: {numNodes: COUNT}}}"
    )
    base = run.write("base", "{apiVersion: v1, kind: Node, metadata: {name: n1}}\n---\n" + job.replace("COUNT", "1"))
    change = run.write("change", job.replace("COUNT", str(nodes)))
    assert run("-f", base, "-f", change, "--fail-on", "new-pending") == status
