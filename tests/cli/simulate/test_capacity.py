"""The output of `berth simulate --fill`."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest
import yaml

from tests.cli.runs import DEPLOYMENT, Run, small_cluster

if TYPE_CHECKING:
    from pathlib import Path


@pytest.fixture
def run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Run:
    return Run(tmp_path, capsys)


class TestFill:
    POD = (
        "{apiVersion: v1, kind: Pod, metadata: {name: job}, "
        "spec: {containers: [{name: c, resources: {requests: {cpu: 1}}}]}}"
    )

    def fill(self, run: Run, *arguments: str, pod: str = POD) -> int:
        path = run.write("c.yaml", small_cluster())
        return run("-f", path, "--fill", run.write("pod.yaml", pod), *arguments)

    def test_prints_a_headline_and_tables(self, run: Run) -> None:
        assert self.fill(run) == 0
        lines = run.out.splitlines()
        assert lines[0] == (
            "5 copies of default/job fit, on 2 of 2 nodes. cpu runs out first: 2 of the 2 nodes have too little left."
        )
        assert lines[2].split("  ")[0] == "RESOURCE"
        assert ["2", "NodeResourcesFit", "Insufficient", "cpu", "n1,", "n2"] in [line.split() for line in lines]
        assert [line.split() for line in lines[-3:]] == [["NODE", "COPIES"], ["n2", "4"], ["n1", "1"]]

    def test_prints_json_and_yaml(self, run: Run) -> None:
        assert self.fill(run, "-o", "json", "--cordon", "n2") == 0
        found = json.loads(run.out)
        assert (found["copies"], found["where"], found["changes"]) == (1, {"n1": 1}, ["cordoned n2"])
        assert found["room"][0]["enoughFor"] == 1
        assert self.fill(run, "-o", "yaml", "--cordon", "n2") == 0
        assert yaml.safe_load(run.out) == found

    def test_fills_with_a_workloads_pods(self, run: Run) -> None:
        assert self.fill(run, pod=DEPLOYMENT) == 0
        assert run.out.startswith("5 copies of default/shop fit")

    def test_reports_that_no_copy_fits(self, run: Run) -> None:
        assert self.fill(run, "--cordon", "*") == 0
        assert "No copy of default/job fits on any of 2 nodes.\n" in run.out

    def test_stops_at_the_fill_limit(self, run: Run) -> None:
        assert self.fill(run, "--fill-limit", "2") == 0
        assert run.out.startswith("At least 2 copies of default/job fit, on ")

    @pytest.mark.parametrize(
        ("flags", "headline", "is_estimated"),
        [
            ([], "3,000,000 copies of default/job fit, on 3 of 3 nodes. pods runs out first", False),
            (["--fill-limit", "2000000"], "At least 2,000,000 copies of default/job fit, on 3 of 3 nodes", True),
        ],
    )
    def test_counts_millions_of_copies(self, run: Run, flags: list[str], headline: str, *, is_estimated: bool) -> None:
        node = "{apiVersion: v1, kind: Node, metadata: {name: NAME}, status: {allocatable: {cpu: 9M, pods: 1M}}}"
        nodes = run.write("c.yaml", "\n---\n".join(node.replace("NAME", name) for name in "abc"))
        assert run("-f", nodes, "--fill", run.write("pod.yaml", self.POD), *flags) == 0
        assert run.out.startswith(headline)
        assert ("The copies per node are one placement that fits." in run.out) == is_estimated

    def test_at_least_sets_the_exit_status(self, run: Run) -> None:
        assert self.fill(run, "--at-least", "5") == 0
        assert self.fill(run, "--at-least", "6") == 1

    @pytest.mark.parametrize(
        ("arguments", "message"),
        [
            (["--drain", "n1", "--compare"], "--fill runs a single simulation"),
            (["--fill-limit", "2", "--at-least", "3"], "could never pass"),
            (["-o", "html"], "-o html shows where pods go"),
        ],
    )
    def test_rejects_conflicting_flags(self, run: Run, arguments: list[str], message: str) -> None:
        assert self.fill(run, *arguments) == 2
        assert message in run.err

    def test_at_least_requires_fill(self, run: Run) -> None:
        assert run("-f", "c.yaml", "--at-least", "3") == 2
        assert "--fill-limit and --at-least require --fill POD.yaml" in run.err

    def test_rejects_a_file_without_exactly_one_pod(self, run: Run) -> None:
        assert self.fill(run, pod=small_cluster().split("---")[0]) == 2
        assert "no pods or workloads; --fill needs exactly one" in run.err
        assert self.fill(run, pod=f"{self.POD}\n---\n{DEPLOYMENT}") == 2
        assert "2 pods or workloads; --fill needs exactly one" in run.err

    def test_rejects_a_gated_pod(self, run: Run) -> None:
        gated = self.POD.replace("spec: {", "spec: {schedulingGates: [{name: g}], ")
        assert self.fill(run, pod=gated) == 2
        assert "pod.yaml: the pod is gated by a PreEnqueue plugin or a scheduling gate" in run.err
