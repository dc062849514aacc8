"""Tests for combining inputs."""

from __future__ import annotations

import pytest
import yaml

from scheduler.simulate.inputs.manifests import ManifestError, Manifests, add_document
from tests.cli.runs import DEPLOYMENT


def test_a_workload_may_repeat_only_in_a_later_input() -> None:
    found, value = Manifests(), yaml.safe_load(DEPLOYMENT)
    add_document(found, "first", value)
    found.begin("later")
    add_document(found, "second", value)
    with pytest.raises(ManifestError, match="third: Deployment default/shop is defined twice; it is also in second"):
        add_document(found, "third", value)


def test_generated_names_are_distinct() -> None:
    found = Manifests()
    add_document(found, "", [yaml.safe_load(DEPLOYMENT) | {"metadata": {"generateName": "run-"}}] * 2)
    assert [name[:-5] for _, _, name in found.workloads] == ["run-", "run-"]
