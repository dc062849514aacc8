"""The contents that the file of `--fill` accepts, and the objects that it uses from the other input."""

from __future__ import annotations

import pytest

from tests.simulate.kinds.samples import description, sample, trainer
from tests.simulate.test_object_capacity import Fill, node

SMALL = node("a", pods="7")
TRAINER = description("roles: [{template: spec.template, replicas: spec.size}]")


@pytest.fixture
def fill(tmp_path, capsys):
    return Fill(tmp_path, capsys)


@pytest.mark.parametrize(
    ("document", "needed"),
    [(sample("TrainJob"), sample("ClusterTrainingRuntime")), (trainer("{size: 3, template: POD}"), TRAINER)],
)
def test_runtimes_and_descriptions_may_be_in_either_input(fill, document, needed):
    for cluster, copied in (([SMALL, needed], [document]), ([SMALL], [document, needed])):
        found = fill.result(cluster, copied)
        assert (found["copies"], found["findings"]) == (2, [])


def test_a_rollout_may_refer_to_a_deployment_of_the_cluster(fill):
    rollout = sample("Rollout")
    deployment = rollout | {"apiVersion": "apps/v1", "kind": "Deployment", "spec": rollout["spec"] | {"replicas": 0}}
    rollout["spec"] = {"replicas": 2, "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "x"}}
    found = fill.result([SMALL, deployment], [rollout])
    assert (found["copies"], found["findings"]) == (3, [])


def test_an_object_may_also_run_in_the_cluster(fill):
    assert fill.result([SMALL, sample("PyTorchJob")], [sample("PyTorchJob")])["copies"] == 1


def test_two_objects_are_an_error(fill):
    assert fill.status([SMALL], [sample("JobSet"), sample("RayCluster")]) == 2
    assert "found 2 pods or workloads; --fill needs exactly one" in fill.err


def test_other_objects_are_reported(fill):
    (finding,) = fill.result([SMALL], [sample("JobSet"), node("b")])["findings"]
    assert finding["message"] == "--fill ignores the Node in this file; pass other objects with -f"
