"""`berth config`."""

from __future__ import annotations

import json

import pytest
import yaml

from scheduler.cli.main import main

FILE = """\
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
- schedulerName: mine
"""


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "berth.yaml"
    path.write_text(FILE)
    return path


def test_prints_the_default_configuration_without_a_file(capsys):
    assert main(["config"]) == 0
    config = yaml.safe_load(capsys.readouterr().out)
    assert [profile["schedulerName"] for profile in config["profiles"]] == ["berth"]
    assert config["leaderElection"]["resourceName"] == "berth"


@pytest.mark.parametrize(("output", "read"), [("yaml", yaml.safe_load), ("json", json.loads)])
def test_prints_a_file_with_defaults_applied(file, output, read, capsys):
    assert main(["config", "--config", str(file), "-o", output]) == 0
    config = read(capsys.readouterr().out)
    assert config["profiles"][0]["schedulerName"] == "mine"
    assert config["podMaxBackoffSeconds"] == 10


def test_an_unknown_field_error_names_the_field_and_file(file, capsys):
    file.write_text(FILE + "  plugin: []\n")
    assert main(["config", "--config", str(file)]) == 2
    told = capsys.readouterr()
    assert told.out == ""
    assert told.err.startswith(f'berth: error: {file}: unknown field "profiles[0].plugin"')
    assert len(told.err.splitlines()) == 1


def test_reports_errors_found_while_building_plugins(file, capsys):
    file.write_text(FILE.replace("profiles:", "extenders: [{urlPrefix: x, tlsConfig: {caFile: /no}}]\nprofiles:"))
    assert main(["config", "--config", str(file)]) == 2
    assert "extenders" in capsys.readouterr().err


def test_a_missing_file_is_named(tmp_path, capsys):
    assert main(["config", "--config", str(tmp_path / "none.yaml")]) == 2
    assert capsys.readouterr().err == f"berth: error: {tmp_path / 'none.yaml'}: No such file or directory\n"


def test_features_lists_the_gates(capsys):
    assert main(["config", "features", "--feature-gates", "SchedulerAsyncAPICalls=true"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert "SchedulerAsyncAPICalls=true (BETA - default=false)" in lines


def test_warns_about_setting_a_ga_feature_gate(capsys):
    assert main(["config", "features", "--feature-gates", "DRAAdminAccess=true"]) == 0
    assert capsys.readouterr().err.startswith("berth: warning: setting GA feature gate")


def test_a_setting_without_effect_causes_a_warning(file, capsys):
    file.write_text(FILE + "  plugins: {multiPoint: {enabled: [{name: DeferredPodScheduling}]}}\n")
    assert main(["config", "--config", str(file)]) == 0
    assert "profiles[0].plugins: DeferredPodScheduling is ignored" in capsys.readouterr().err
