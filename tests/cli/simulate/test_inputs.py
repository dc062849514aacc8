"""Flag validation, and loading the configuration and the `--fill` pod."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.assembly.configuration import all_plugins
from scheduler.cli.main import build_parser
from scheduler.cli.simulate.inputs import (
    UsageError,
    check_filling,
    check_usage,
    compares,
    read_config,
    read_pod,
)
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.simulate.inputs.manifests import ManifestError, read_manifests
from tests.cli.runs import CONFIG, DEPLOYMENT

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable
    from pathlib import Path

    from scheduler.cli.simulate.inputs import Given

F = ["-f", "x"]
POD = "{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {containers: []}}\n"


def flags(*arguments: str) -> argparse.Namespace:
    return build_parser().parse_args(["simulate", *arguments])


@pytest.mark.parametrize(
    "arguments",
    [
        F,
        ["--from-cluster", "--context", "c"],
        ["--jsonl"],
        [*F, "--snapshot", "s", "--anonymize", "--pseudonyms", "p"],
        [*F, "--config", "a", "--config", "b", "--fail-on", "moved"],
        [*F, "--compare", "--drain", "n"],
        [*F, "--compare", "--set", "percentageOfNodesToScore=5", "--config", "a"],
        [*F, "--fill", "p", "--fill-limit", "5", "--at-least", "5"],
        [*F, "-o", "html"],
        [*F, "--expect", "e"],
    ],
    ids=" ".join,
)
def test_accepts_compatible_flags(arguments: list[str]) -> None:
    check_usage(flags(*arguments))
    check_filling(flags(*arguments))


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ([], "nothing to read"),
        (["--jsonl", *F], "--jsonl reads whole cases"),
        (["--jsonl", "--drain", "n"], "--jsonl reads whole cases"),
        ([*F, "--snapshot", "s", "--drain", "n"], "--snapshot saves the input as it is"),
        ([*F, "--snapshot", "s", "--set", "a=b"], "--snapshot saves the input as it is"),
        ([*F, "--anonymize"], "--anonymize requires --snapshot"),
        ([*F, "--snapshot", "s", "--pseudonyms", "p"], "--pseudonyms requires both"),
        ([*F, "--config", "a", "--config", "b", "--config", "c"], "a comparison has two sides"),
        ([*F, "--config", "a", "--config", "b", "--compare", "--drain", "n"], "a comparison has two sides"),
        ([*F, "--compare"], "--compare needs a change"),
        ([*F, "--fail-on", "moved"], "--fail-on moved requires"),
        ([*F, "--kubeconfig", "k"], "require --from-cluster"),
    ],
)
def test_rejects_conflicting_flags(arguments: list[str], said: str) -> None:
    with pytest.raises(UsageError, match=said):
        check_usage(flags(*arguments))


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ([*F, "--fill", "p", "--compare", "--drain", "n"], "--fill runs a single simulation"),
        ([*F, "--fill", "p", "--snapshot", "s"], "--fill runs a single simulation"),
        ([*F, "-o", "html", "--fill", "p"], "-o html shows where pods go"),
        ([*F, "--expect", "e", "--config", "a", "--config", "b"], "--expect checks pod placements"),
        ([*F, "--at-least", "5"], "require --fill"),
        ([*F, "--fill", "p", "--fill-limit", "4", "--at-least", "5"], "could never pass"),
    ],
)
def test_rejects_conflicting_modes(arguments: list[str], said: str) -> None:
    with pytest.raises(UsageError, match=said):
        check_filling(flags(*arguments))


@pytest.mark.parametrize(
    ("arguments", "two"),
    [
        (F, False),
        ([*F, "--config", "a"], False),
        ([*F, "--config", "a", "--config", "b"], True),
        ([*F, "--compare"], True),
    ],
)
def test_detects_a_comparison(arguments: list[str], two: bool) -> None:
    assert compares(flags(*arguments)) is two


@pytest.fixture
def write(tmp_path: Path) -> Callable[[str, str], str]:
    def write(name: str, text: str) -> str:
        path = tmp_path / name
        path.write_text(text)
        return str(path)

    return write


class TestFillPod:
    def test_reads_the_only_pod_of_a_file(self, write) -> None:
        assert read_pod(write("p.yaml", POD % "web")).metadata.name == "web"

    def test_builds_a_pod_from_the_only_workload(self, write) -> None:
        made = read_pod(write("d.yaml", DEPLOYMENT))
        assert made.metadata.name == "shop"
        assert made.spec.containers[0].resources.requests == {"cpu": "1"}

    @pytest.mark.parametrize(
        ("text", "said"),
        [
            ("{apiVersion: v1, kind: Node, metadata: {name: n1}}\n", "no pods or workloads; --fill needs exactly one"),
            (POD % "a" + "---\n" + POD % "b", "2 pods or workloads; --fill needs exactly one"),
            (POD % "a" + "---\n" + DEPLOYMENT, "2 pods or workloads; --fill needs exactly one"),
        ],
    )
    def test_rejects_a_file_without_exactly_one_pod_or_workload(self, write, text: str, said: str) -> None:
        with pytest.raises(ManifestError, match=said):
            read_pod(write("x.yaml", text))


class TestConfiguration:
    def read(self, path: str = "", inputs: tuple[str, ...] = (), settings: tuple[str, ...] = ()) -> Given:
        return read_config(path, read_manifests(inputs), settings, all_plugins(), FeatureGates())

    def test_the_default_profile_schedules_every_pod(self) -> None:
        given = self.read()
        assert (given.takes_all, given.source) == (True, "")
        assert [profile.scheduler_name for profile in given.config.profiles] == ["default-scheduler"]

    def test_reads_the_file_of_the_config_flag(self, write) -> None:
        path = write("config.yaml", CONFIG)
        given = self.read(path)
        assert (given.takes_all, given.source) == (False, path)
        assert [profile.scheduler_name for profile in given.config.profiles] == ["other"]

    def test_reads_a_configuration_from_the_input(self, write) -> None:
        given = self.read(inputs=(write("config.yaml", CONFIG),))
        assert not given.takes_all
        assert [profile.scheduler_name for profile in given.config.profiles] == ["other"]

    def test_rejects_a_configuration_in_both_input_and_flag(self, write) -> None:
        path = write("config.yaml", CONFIG)
        with pytest.raises(ManifestError, match="and --config names another one"):
            self.read(path, inputs=(path,))

    @pytest.mark.parametrize("where", ["nowhere", "a file", "the inputs"])
    def test_set_applies_to_any_configuration_source(self, write, where: str) -> None:
        path = write("config.yaml", CONFIG)
        given = self.read(
            path if where == "a file" else "",
            inputs=(path,) if where == "the inputs" else (),
            settings=("percentageOfNodesToScore=7",),
        )
        assert given.config.percentage_of_nodes_to_score == 7
        assert given.takes_all is (where == "nowhere")

    def test_an_unknown_field_error_names_the_set_flag(self) -> None:
        with pytest.raises(ConfigError, match=r"^--set: "):
            self.read(settings=("bogus=1",))
