"""LeastStranded in a Volcano conf, a local evaluation and a replay, on a real API server."""

import itertools
import json

import pytest
import yaml

from e2e import device_lab
from e2e.berth import ROOT, Berth, configuration, placements, pod
from e2e.controlplane import ControlPlane, HollowKubelet
from e2e.test_explain import run
from e2e.volcano import CRDS, Workloads, eventually, grant_roles, install_crds, write_conf
from scheduler.api.volcano import GROUP_NAME

GPU = "nvidia.com/gpu"
NUMBERS = itertools.count()
SENTENCE = f"preserves a whole node with 4 {GPU}"
RECOMMENDED = ROOT / "docs/examples/gpu-packing/config.yaml"


def documented_conf():
    section = (ROOT / "docs/volcano.md").read_text().partition("### leaststranded")[2]
    return section.partition("```yaml\n")[2].partition("```")[0]


@pytest.fixture(scope="module")
def cluster(helm):
    """Three nodes with 4 GPUs each."""
    with ControlPlane() as cluster, HollowKubelet(cluster.api):
        grant_roles(cluster, helm)
        install_crds(cluster, CRDS)
        cluster.add_nodes(3, zones=0, resources={GPU: "4"})
        yield cluster


@pytest.fixture(scope="module", autouse=True)
def running(cluster):
    """Berth with the profiles `berth` and `volcano`, which pack, and `spread`, which has the default scores."""
    profiles = [*yaml.safe_load(RECOMMENDED.read_text())["profiles"], {"schedulerName": "spread"}]
    conf = write_conf(cluster, documented_conf())
    with Berth(cluster, f"--volcano-conf={conf}", config=configuration(profiles=profiles)) as berth:
        yield berth
        assert not [line for line in berth.log.splitlines() if "forbidden" in line or "Traceback" in line]


@pytest.fixture
def work(cluster):
    work = Workloads(cluster, cluster.create_namespace(f"packing-{next(NUMBERS)}"))
    yield work
    work.api.delete(work.pods, grace=0)
    work.api.delete(work.groups)


def submit(work, name, gpus, scheduler):
    manifest = pod(name, work.namespace, cpu="1", scheduler=scheduler)
    manifest["spec"]["containers"][0]["resources"]["limits"] = {GPU: gpus}
    if scheduler == "volcano":
        work.group(name, 1)
        manifest["metadata"]["annotations"] = {GROUP_NAME: name}
    work.api.create(manifest)


def run_small_pods(work, scheduler):
    for number in range(3):
        submit(work, f"small-{number}", 1, scheduler)
        work.wait_for_status(f"{work.pods}/small-{number}", phase="Running")


def berth(cluster, *arguments):
    result = run(cluster.kubeconfig(), *arguments)
    assert result.returncode == 0, result.stderr
    return result.stdout


def test_a_local_evaluation_says_what_is_preserved(cluster, work):
    run_small_pods(work, "berth")
    flags = ("-n", work.namespace, "--from-cluster", f"--config={RECOMMENDED}")
    assert SENTENCE in " ".join(berth(cluster, "explain", "pod", "small-2", *flags).split())


def test_the_documented_volcano_conf_leaves_whole_nodes(cluster, running, work, capsys):
    run_small_pods(work, "volcano")
    assert len(set(placements(cluster, work.namespace).values())) == 1
    assert SENTENCE in device_lab.explain(cluster, running, f"{work.namespace}/small-2", capsys)
    for number in range(2):
        submit(work, f"large-{number}", 4, "volcano")
    eventually("both large pods are bound", lambda: work.bound("large") == 2)


def test_replay_of_an_export_shows_what_packing_would_change(cluster, work, tmp_path):
    run_small_pods(work, "spread")
    submit(work, "then-large", 4, "spread")  # Pods of one second are replayed in the order of the export, by name.
    work.wait_for_condition(f"{work.pods}/then-large", f"3 Insufficient {GPU}")
    export, spread = tmp_path / "pods.json", tmp_path / "spread.json"
    export.write_text(cluster.kubectl("get", "pods", "-A", "-o", "json"))
    spread.write_text(json.dumps(configuration()))

    flags = (f"--replay={export}", f"--config={spread}", f"--config={RECOMMENDED}", "-o", "json")
    result = json.loads(berth(cluster, "simulate", "--from-cluster", *flags))
    assert result["pods"] == 4
    assert [each["waiting"]["neverStarted"] for each in result["replays"]] == [1, 0]
    assert [each["measures"]["nodesInUse"]["peak"] for each in result["replays"]] == [3, 2]
