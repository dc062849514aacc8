"""NodeOrder in an ordinary profile."""

import json
from pathlib import Path
from typing import Any

import pytest

from scheduler.assembly.configuration import read_config
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.plugins.registry import IN_TREE
from scheduler.simulate.simulation import Simulation
from tests.builders import node, pod

OBJECTS = [
    *(node(name).capacity(cpu="4", memory="8Gi") for name in ("n1", "n2")),
    pod("apiserver").cpu("3").memory("6Gi").on("n1").scheduler("default-scheduler"),
    pod("job-a").cpu("1").memory("2Gi").on("n2").scheduler("volcano"),
    *(pod(f"job-{name}").cpu("500m").memory("512Mi").scheduler("volcano") for name in "bcde"),
]


async def simulate(directory: Path, args: dict[str, Any], *, details: bool = True) -> Any:
    score = {"disabled": [{"name": "*"}], "enabled": [{"name": "NodeOrder", "weight": 1}]}
    profile = {
        "schedulerName": "volcano",
        "plugins": {"score": score},
        "pluginConfig": [{"name": "NodeOrder", "args": args}],
    }
    header = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    path, gates = directory / "config.json", FeatureGates()
    path.write_text(json.dumps({**header, "profiles": [profile]}))
    config = read_config(str(path), gates=gates, registry=IN_TREE)
    objects = [item.build() for item in OBJECTS]
    return await Simulation(objects, config, registry=IN_TREE, gates=gates, details=details).run()


def totals(decision: Any) -> dict[str, int]:
    return {name: score.total for name, score in decision.record.feasible.items()}


async def test_pods_of_other_schedulers_count(tmp_path: Path) -> None:
    disabled = ("mostrequested", "nodeaffinity", "podaffinity", "balancedresource", "tainttoleration", "imagelocality")
    first, *_ = await simulate(tmp_path, {"leastrequested.weight": 1} | {f"{key}.weight": 0 for key in disabled})
    assert totals(first) == {"n1": 15, "n2": 65}
    assert first.node == "n2"


async def test_the_score_is_volcanos_unscaled_total(tmp_path: Path) -> None:
    first, *_ = await simulate(tmp_path, {"balancedresource.weight": 0})
    assert totals(first) == {"n1": 315, "n2": 365}


async def test_replicas_are_packed_with_mostrequested(tmp_path: Path) -> None:
    decisions = await simulate(tmp_path, {"leastrequested.weight": 0, "mostrequested.weight": 2}, details=False)
    assert [decision.node for decision in decisions] == ["n1", "n1", "n2", "n2"]


@pytest.mark.parametrize(("key", "value"), [("leastRequested.weight", 1), ("podaffinity.weight", "high")])
async def test_invalid_arguments_are_named(tmp_path: Path, key: str, value: Any) -> None:
    with pytest.raises(ConfigError, match=key):
        await simulate(tmp_path, {key: value})
