"""The inputs of Volcano's optional plugins, in files and snapshots."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

import msgspec
import pytest

from scheduler.api import vgpu
from scheduler.cli.main import main
from scheduler.config.volcano.load import DEFAULT_CONF, parse_conf
from scheduler.simulate.inputs.live import read_kinds
from scheduler.simulate.snapshot import archive
from scheduler.simulate.volcano.plugin_inputs import plugin_kinds
from tests.app.live import write_kubeconfig
from tests.cli.runs import Run
from tests.fakes.apiserver import FakeApiServer, reply
from tests.simulate.volcano.gangs import Json, group, job, manifest, node, pod, task, with_meta

if TYPE_CHECKING:
    from pathlib import Path

CONFS = {
    "plain": DEFAULT_CONF,
    "usage": DEFAULT_CONF + "      - name: usage\nmetrics: {type: prometheus_adaptor}\n",
    "topology": f"{DEFAULT_CONF}      - name: network-topology-aware\n",
    "vgpu": DEFAULT_CONF
    + "      - {name: deviceshare, arguments: {deviceshare.VGPUEnable: true, deviceshare.NodeLockEnable: true}}\n",
}
IN_A_RACK = {"highestTierAllowed": 1}
NUMBER, MEMORY, PERCENT = (f"volcano.sh/vgpu-{name}" for name in ("number", "memory", "memory-percentage"))


class Inputs(Run):
    def file(self, *objects: Json) -> str:
        return self.write("input.json", json.dumps(objects))

    def conf(self, name: str) -> str:
        return f"--volcano-conf={self.write(name, CONFS[name])}"

    def snapshot(self, conf: str, *objects: Json) -> str:
        path = str(self.directory / "s.tar.zst")
        assert self("-f", self.file(*objects), self.conf(conf), "--snapshot", path) == 0
        return path

    def nodes(self, source: str, conf: str, *flags: str) -> list[str]:
        return sorted(each.get("node") or "" for each in self.decisions("-f", source, self.conf(conf), *flags))

    def findings(self) -> list[str]:
        return [each["message"] for each in json.loads(self.out).get("findings", ())]


@pytest.fixture
def run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Inputs:
    return Inputs(tmp_path, capsys)


def rack(name: str, **selector: Any) -> Json:
    spec = {"tier": 1, "members": [{"type": "Node", "selector": selector}]}
    return manifest("topology.volcano.sh/v1alpha1", "HyperNode", name, spec=spec)


def racks(**selector_of_b: Any) -> list[Json]:
    """Return the racks a and b with one node each, which has 2 and 3 CPUs."""
    nodes = [with_meta(node(f"{name}-0", cpu), labels={"rack": name}) for name, cpu in (("a", 2), ("b", 3))]
    return [
        *nodes,
        rack("a", exactMatch={"name": "a-0"}),
        rack("b", **selector_of_b or {"regexMatch": {"pattern": "^b-"}}),
    ]


def test_hyper_nodes_apply_in_files_and_snapshots(run: Inputs) -> None:
    objects = [*racks(), job(task("t", 4), networkTopology=IN_A_RACK)]
    objects[2] = with_meta(objects[2], annotations={"note": "private"})
    assert all(run.nodes(run.file(*objects), "plain"))
    assert run.findings() == [
        "not read without a --volcano-conf that lists network-topology-aware",
        "the hard network topology has no effect: the scheduler's conf does not list the plugin network-topology-aware",
    ]
    for source in (run.file(*objects), run.snapshot("topology", *objects)):
        assert (run.nodes(source, "topology"), run.findings()) == ([""] * 4, [])
    with (run.directory / "s.tar.zst").open("rb") as stream:
        assert "private" not in repr(archive.read_snapshot(stream, "s"))


def test_the_partitions_of_a_job_get_a_rack_each(run: Inputs) -> None:
    policy = {"totalPartitions": 2, "partitionSize": 2, "networkTopology": IN_A_RACK}
    found = run.decisions("-f", run.file(*racks(), job(task("t", 4, partitionPolicy=policy))), run.conf("topology"))
    nodes = [each["node"] for each in sorted(found, key=lambda each: each["pod"])]
    assert nodes in (["a-0", "a-0", "b-0", "b-0"], ["b-0", "b-0", "a-0", "a-0"])


@pytest.mark.parametrize(
    ("selector", "joins"),
    [
        ({"regexMatch": {"pattern": "^b-"}}, True),
        ({"labelMatch": {"matchLabels": {"rack": "b"}}}, True),
        ({"regexMatch": {"pattern": "^b-[0-9]$"}}, False),
        ({"exactMatch": {"name": "b-0"}}, False),
    ],
)
def test_added_nodes_join_through_selectors(run: Inputs, selector: Json, joins: bool) -> None:
    file = run.file(*racks(**selector), job(task("t", 6), networkTopology=IN_A_RACK))
    assert all(run.nodes(file, "topology", "--add-nodes", "1=b-0")) == joins
    assert any("HyperNode b" in text for text in run.findings()) != joins


def test_a_broken_tree_is_a_finding(run: Inputs) -> None:
    assert run.nodes(run.file(*racks(regexMatch={"pattern": "("}), pod("p")), "topology") != [""]
    assert [text.startswith('the tree is broken: b: its pattern "("') for text in run.findings()] == [True]


def test_copies_of_a_gang_keep_its_topology(run: Inputs) -> None:
    objects = [*racks(), rack("c", exactMatch={"name": "c-0"}), node("c-0", 1)]
    fill = run.write("fill.json", json.dumps(job(task("t", 2), networkTopology=IN_A_RACK)))
    for conf, copies in (("plain", "3 copies"), ("topology", "2 copies")):
        assert run("-f", run.file(*objects), run.conf(conf), "--fill", fill) == 0
        assert run.out.startswith(copies)


def test_one_pod_cannot_stand_for_the_members_of_sub_groups(run: Inputs) -> None:
    fill = run.write("fill.json", json.dumps([group("g", 4, subGroupPolicy=[{"name": "p"}]), pod("p", "g")]))
    assert run("-f", run.file(node()), run.conf("plain"), "--fill", fill) == 2
    assert "has sub-groups, so the file needs all its members" in run.err


@pytest.mark.parametrize(("taken_with", "lacks"), [("plain", True), ("topology", False)])
def test_a_snapshot_says_whether_it_read_hyper_nodes(run: Inputs, taken_with: str, lacks: bool) -> None:
    run.nodes(run.snapshot(taken_with, node(), pod("p")), "topology")
    assert any("taken without hypernodes.topology.volcano.sh" in text for text in run.findings()) == lacks


@pytest.mark.parametrize(
    ("invalid", "message"),
    [
        (rack("r", exactmatch={"name": "n"}), 'did you mean "exactMatch"'),
        (rack("r", exactMatch={"name": "n"}, regexMatch={"pattern": "n"}), "needs exactly one of"),
        (rack("r") | {"spec": {"Tier": 1}}, "spec.tier: must be 0 or more"),
        (rack("r") | {"spec": {"tier": 1, "members": [{"type": "node"}]}}, "members[0].type"),
    ],
)
def test_an_invalid_hyper_node_is_an_error(run: Inputs, invalid: Json, message: str) -> None:
    assert run("-f", run.file(node(), invalid), run.conf("topology")) == 2
    assert message in run.err


@pytest.mark.parametrize(
    "misspelled",
    [
        group("g", networkTopology={"highestTierAlowed": 1}, priorityClassName=""),
        group("g", subgroupPolicy=[]),
        job(task(partitionPolicy={"totalPartitions": 1, "partitionSize": 1, "minPartition": 1}), maxRetry=1),
    ],
)
def test_a_misspelled_topology_field_is_reported(run: Inputs, misspelled: Json) -> None:
    run.nodes(run.file(node(), misspelled), "plain")
    assert ["did you mean" in text for text in run.findings()] == [True]


def cards() -> list[Json]:
    """Return a node with two cards, of which one is taken, two pods that each need 60% of one, and ConfigMaps."""
    gpu_node = with_meta(
        node(), annotations={vgpu.REGISTER: "".join(f"G{i},10,1000,NVIDIA-T4,true,hami-core:" for i in "01")}
    )
    gpu_node["status"]["allocatable"] |= {NUMBER: 20, MEMORY: 2000, PERCENT: 200}
    pods = [with_meta(pod("old", nodeName="n", schedulerName="other"), annotations={vgpu.SHARES: "G0,NVIDIA,600,0:"})]
    pods += [pod("p"), pod("q")]
    for each in pods:
        each["spec"]["containers"][0]["resources"]["limits"] = {NUMBER: 1, PERCENT: 60}
    names = f"nvidia: {{resourceCountName: {NUMBER}, resourceMemoryPercentageName: {PERCENT}}}"
    config = manifest("v1", "ConfigMap", "volcano-vgpu-device-config", data={"device-config.yaml": names})
    other = manifest("v1", "ConfigMap", "volcano-vgpu-device-config", data={"key": "private"})
    return [gpu_node, *pods, with_meta(config, namespace="kube-system"), other]


def test_cards_and_shares_apply_in_files_snapshots_and_added_nodes(run: Inputs) -> None:
    for source in (run.file(*cards()), run.snapshot("vgpu", *cards())):
        assert (run.nodes(source, "vgpu"), run.findings()) == (["", "n"], [])
        assert all(run.nodes(source, "vgpu", "--add-nodes", "1=n"))
    with (run.directory / "s.tar.zst").open("rb") as stream:
        saved = repr(archive.read_snapshot(stream, "s"))
    assert (PERCENT in saved, "device-config.yaml" in saved, "private" in saved) == (True, True, False)


def test_an_older_snapshot_says_what_it_lacks(run: Inputs, monkeypatch: pytest.MonkeyPatch) -> None:
    pack = archive.pack

    def as_before(out: Any, files: dict[str, bytes], limit: int) -> None:
        about = json.loads(files["snapshot.json"]) | {"omittedAnnotations": 1}
        del about["declaredKinds"]
        pack(out, files | {"snapshot.json": msgspec.json.encode(about)}, limit)

    monkeypatch.setattr(archive, "pack", as_before)
    path = run.snapshot("plain", node(), pod("p"))
    assert (run.nodes(path, "plain"), run.findings()) == (["n"], [])
    run.nodes(path, "vgpu")
    assert "configmaps kube-system/volcano-vgpu-device-config and the annotations for deviceshare" in run.findings()[0]


def test_a_snapshot_keeps_what_cdp_and_task_topology_read(run: Inputs) -> None:
    notes = {f"volcano.sh/task-topology-{name}": "ps" for name in ("affinity", "anti-affinity", "task-order")}
    cooldown = {"volcano.sh/cooldown-time": "1h"}
    conditions = [{"type": "PodScheduled", "status": "True", "lastTransitionTime": "2025-01-01T00:00:00Z"}]
    member = with_meta(pod("p", nodeName="n"), labels=cooldown, annotations=cooldown) | {
        "status": {"conditions": conditions}
    }
    run.snapshot("plain", node(), with_meta(group("g"), annotations=notes), member)
    with (run.directory / "s.tar.zst").open("rb") as stream:
        *_, saved_pod, saved_group = (item for _, item in archive.read_snapshot(stream, "s")[1])
    assert saved_group["metadata"]["annotations"] == notes
    assert saved_pod.metadata.labels == saved_pod.metadata.annotations == cooldown
    assert saved_pod.status.conditions[0].last_transition_time == "2025-01-01T00:00:00Z"


def test_a_plan_says_that_it_ignores_single_cards(run: Inputs) -> None:
    gpu_node, old, *rest = cards()
    gpu_node["status"]["allocatable"] = gpu_node["status"]["allocatable"] | {PERCENT: 400}
    second = with_meta(old, name="second", annotations={vgpu.SHARES: "G1,NVIDIA,600,0:"})
    assert run("-f", run.file(gpu_node, old, second, *rest), run.conf("vgpu"), "--make-room", "pod/default/p") == 0
    assert "because of the shares on single vGPU cards" in " ".join(run.out.split())


def test_a_local_explanation_reads_hyper_nodes(run: Inputs, capsys: pytest.CaptureFixture[str]) -> None:
    file = run.file(*racks(), job(task("t", 4), networkTopology=IN_A_RACK))
    main(["explain", "podgroup", "j", "-f", file, run.conf("topology")])
    assert "HyperNode b" in " ".join(capsys.readouterr().out.split())


async def test_only_the_named_config_map_is_read_from_a_cluster(tmp_path: Path) -> None:
    path = "/api/v1/namespaces/kube-system/configmaps"
    async with FakeApiServer() as server:
        server.on("GET", path, reply({"items": [cards()[-2]]}))
        kubeconfig = write_kubeconfig(tmp_path / "kubeconfig", server)
        found, _ = await read_kinds(kubeconfig, "", plugin_kinds([parse_conf(CONFS["vgpu"])]))
    assert len(found) == 1
    assert [(each.path, each.query["fieldSelector"]) for each in server.requests] == [
        (path, "metadata.name=volcano-vgpu-device-config")
    ]


def test_node_metrics_replace_the_source_of_usage(run: Inputs) -> None:
    busy = manifest("metrics.k8s.io/v1beta1", "NodeMetrics", "n", usage={"cpu": "3900m", "memory": "1Gi"})
    assert run.nodes(run.file(node(), pod("p")), "usage") == ["n"]
    assert any("NodeMetrics" in text for text in run.findings())
    for source in (run.file(node(), pod("p"), busy), run.snapshot("usage", node(), pod("p"), busy)):
        assert run.nodes(source, "usage") == [""]
