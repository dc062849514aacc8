"""The chart value that selects the recommended profile for GPU clusters."""

import shutil

import pytest
import yaml

from e2e.berth import ROOT
from e2e.chart import CHART, configuration, one

ENABLED = "--set=gpuPacking.enabled=true"
EXAMPLE = yaml.safe_load((ROOT / "docs" / "examples" / "gpu-packing" / "config.yaml").read_text())


def test_renders_the_example(helm):
    assert EXAMPLE.items() <= configuration(helm.render(ENABLED)).items()
    assert configuration(helm.render())["profiles"] == [{"schedulerName": "berth"}]


def test_keeps_the_scheduler_name(helm):
    profiles = configuration(helm.render(ENABLED, "--set=schedulerName=gpus"))["profiles"]
    assert profiles == [{**EXAMPLE["profiles"][0], "schedulerName": "gpus"}]


def test_needs_no_restart_and_no_further_permission(helm):
    before, after = helm.render(), helm.render(ENABLED)
    assert [item for item in after if item not in before] == [one(after, "ConfigMap")]


@pytest.mark.parametrize("key", ["profiles", "config.profiles"])
def test_is_refused_together_with_profiles(helm, key):
    assert "gpuPacking.enabled is set, but" in helm.refusal(ENABLED, f"--set={key}[0].schedulerName=berth")


def test_values_of_a_release_without_it_can_be_reused(helm, tmp_path):
    chart = shutil.copytree(CHART, tmp_path / "berth")
    values = yaml.safe_load((chart / "values.yaml").read_text())
    del values["gpuPacking"]
    (chart / "values.yaml").write_text(yaml.safe_dump(values))
    assert helm("template", "berth", str(chart)) == helm("template", "berth", str(CHART))
