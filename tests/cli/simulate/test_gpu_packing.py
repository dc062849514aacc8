"""Every tool that makes decisions gives LeastStranded the same mix of pods, pending ones included."""

import json
from pathlib import Path

import pytest
import yaml

from scheduler.cli.main import main
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.cycle.self_check import check
from scheduler.plugins.registry import IN_TREE
from scheduler.shadow.report import Outcome
from scheduler.testing.cases import CaseRunner
from tests.builders import node, pod
from tests.shadow.test_observer import World
from tests.testing.test_cases import case, full

FILE = Path(__file__).parents[3] / "docs/examples/gpu-packing/config.yaml"
CONFIG = yaml.safe_load(FILE.read_text())
GPU = "nvidia.com/gpu"
NODES = [node(name).capacity({"cpu": "8", "pods": "9", GPU: count}) for name, count in (("two", "2"), ("three", "3"))]
mixes = pytest.mark.parametrize(("waiting", "best"), [("2", "three"), ("3", "two")])


def gpu_pod(name, count):
    return pod(name).scheduler("berth").set("spec.containers", [_container(count)])


def _container(count):
    return {"name": "app", "image": "app", "resources": {"requests": {GPU: count}, "limits": {GPU: count}}}


def gated(count):
    return [gpu_pod(f"gated-{index}", count).set("spec.schedulingGates", [{"name": "g"}]) for index in range(5)]


def written(path, *items):
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": list(map(full, items))}))
    return str(path)


@mixes
@pytest.mark.parametrize("snapshot", [False, True])
def test_a_simulation_and_its_snapshot(tmp_path, capsys, waiting, best, snapshot):
    file = written(tmp_path / "cluster.json", *NODES, *gated(waiting), gpu_pod("new", "1"))
    if snapshot:
        source, file = file, str(tmp_path / "saved.tar.zst")
        assert main(["simulate", "-f", source, "--snapshot", file]) == 0
    main(["simulate", "-f", file, f"--config={FILE}", "--self-check"])
    assert f"default/new {best} Scheduled" in " ".join(capsys.readouterr().out.split())


@mixes
@pytest.mark.parametrize("warm", [False, True])
def test_a_json_lines_case(waiting, best, warm):
    runner = CaseRunner(IN_TREE, FeatureGates(), checked=check, warm=warm)
    assert list(runner.run(case(gpu_pod("new", "1"), *NODES, *gated(waiting), config=CONFIG)).best) == [best]


@mixes
@pytest.mark.parametrize("chosen", ["two", "three"])
def test_berth_shadow(waiting, best, chosen):
    world = World(config=load_config(CONFIG, source="config", known_plugins=IN_TREE, feature_gates=FeatureGates()))
    world.begin(*NODES, *gated(waiting))
    world.cluster.put(gpu_pod("new", "1").build())
    world.bind("new", chosen)
    assert world.final("new") == (Outcome.AGREED if chosen == best else Outcome.DIFFERENT)
    assert len(list(world.state.pending)) == 5


def test_fill_counts_the_copies(tmp_path, capsys):
    cluster, copied = written(tmp_path / "nodes.json", *NODES), written(tmp_path / "pod.json", gpu_pod("copy", "1"))
    assert main(["simulate", "-f", cluster, f"--config={FILE}", "--fill", copied]) == 0
    assert capsys.readouterr().out.startswith("5 copies of default/copy fit")
