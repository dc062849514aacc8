"""The variants that `berth simulate` runs: one, or two to compare."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.assembly.configuration import all_plugins
from scheduler.cli.main import build_parser
from scheduler.cli.simulate.inputs import changed_world
from scheduler.cli.simulate.variants import AS_IT_IS, CHANGED, Setting, checker
from scheduler.config.features import FeatureGates
from scheduler.cycle.self_check import check
from scheduler.simulate.inputs.manifests import ManifestError, read_manifests
from tests.cli.runs import CONFIG, small_cluster

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

WAITING = (
    "{apiVersion: v1, kind: Pod, metadata: {name: new}, "
    "spec: {containers: [{name: c, resources: {requests: {cpu: 2}}}]}}"
)


@pytest.fixture
def setting(tmp_path: Path) -> Callable[..., Setting]:
    """Return a factory of Settings from flags. The cluster has the nodes n1, which is nearly full, and n2."""

    def make(*arguments: str, cluster: str = f"{small_cluster()}\n---\n{WAITING}") -> Setting:
        path = tmp_path / "cluster.yaml"
        path.write_text(cluster)
        (tmp_path / "config.yaml").write_text(CONFIG)
        given = [each.replace("CONFIG", str(tmp_path / "config.yaml")) for each in arguments]
        namespace = build_parser().parse_args(["simulate", "-f", str(path), *given])
        return Setting(namespace, read_manifests([str(path)]), all_plugins(), FeatureGates())

    return make


def places(simulation: Any) -> dict[str, str | None]:
    return {decision.pod: decision.node for decision in asyncio.run(simulation.run())}


class TestConfigurations:
    def test_uses_the_default_without_a_configuration(self, setting) -> None:
        (given,) = setting().configs()
        assert given.takes_all

    def test_loads_two_config_flags(self, setting) -> None:
        first, second = setting("--config", "CONFIG", "--config", "CONFIG").configs()
        assert first.source == second.source

    def test_compare_uses_the_same_configuration_on_both_sides(self, setting) -> None:
        first, second = setting("--compare", "--drain", "n1", "--config", "CONFIG").configs()
        assert first.config == second.config

    def test_set_applies_only_to_the_changed_side(self, setting) -> None:
        first, second = setting("--compare", "--set", "percentageOfNodesToScore=7").configs()
        assert (first.config.percentage_of_nodes_to_score, second.config.percentage_of_nodes_to_score) != (7, 7)
        assert second.config.percentage_of_nodes_to_score == 7


class TestSides:
    def made(self, one: Setting) -> Any:
        world, _ = changed_world(one.namespace, one.manifests)
        return one.sides(world, one.configs())

    def test_compare_pairs_the_unchanged_and_changed_input(self, setting) -> None:
        names, (before, after) = self.made(setting("--compare", "--without-node", "n2"))
        assert names == (AS_IT_IS, CHANGED)
        assert places(before(None))["default/new"] == "n2"
        assert places(after(None))["default/new"] is None

    def test_two_configurations_share_the_same_objects(self, setting) -> None:
        names, (first, second) = self.made(setting("--config", "CONFIG", "--config", "CONFIG", "--without-node", "n2"))
        assert names[0].endswith("config.yaml")
        assert places(first(None)) == places(second(None))

    def test_a_side_can_run_more_than_once(self, setting) -> None:
        _, (before, _) = self.made(setting("--compare", "--without-node", "n2"))
        assert places(before(None)) == places(before(None))


def test_an_admission_error_names_the_file_and_document(setting) -> None:
    one = setting(cluster=f"{small_cluster()}\n---\n{WAITING.replace('spec: {', 'spec: {priorityClassName: gold, ')}")
    with pytest.raises(ManifestError, match=r"cluster\.yaml, document 4.*no PriorityClass with name gold was found"):
        changed_world(one.namespace, one.manifests)


def test_self_check_runs_only_if_requested() -> None:
    assert checker(wanted=True) is check
    assert checker(wanted=False) is None
