"""What holds for all plugins of scheduler-plugins."""

import json
import subprocess
import sys
from importlib.metadata import EntryPoint
from pathlib import Path

import pytest

from scheduler.cli.main import main
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.config.load import UNSUPPORTED_PLUGINS, load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.framework.registry import discover
from scheduler.plugins.registry import IN_TREE
from scheduler.sdk import simulate
from tests.cli.runs import Run
from tests.simulate.volcano.gangs import node, pod

ROOT = Path(__file__).parents[2]


def test_the_example():
    decisions = simulate([ROOT / "docs/examples/scheduler-plugins"], self_check=True)
    assert {name: each.node for name, each in decisions.items()} == {
        "default/guaranteed": "small",
        "default/burstable": "large",
    }


@pytest.mark.parametrize("name", sorted(UNSUPPORTED_PLUGINS))
def test_the_other_plugins_are_refused_by_name_and_documented(name):
    profile = {"plugins": {"score": {"enabled": [{"name": name}]}}}
    document = {"apiVersion": API_VERSION, "kind": KIND, "profiles": [profile]}
    with pytest.raises(ConfigError, match=f'plugin "{name}" of scheduler-plugins is not supported'):
        load_config(document, source="", known_plugins=IN_TREE, feature_gates=FeatureGates())
    assert name in (ROOT / "docs/scheduler-plugins.md").read_text(encoding="utf-8")


@pytest.mark.parametrize("name", sorted(UNSUPPORTED_PLUGINS))
def test_the_other_plugins_may_be_disabled_or_configured(name, tmp_path, capsys):
    profile = {
        "plugins": {point: {"disabled": [{"name": name}]} for point in ("multiPoint", "score")},
        "pluginConfig": [{"name": name, "args": {"weightsName": "x"}}],
    }
    run = Run(tmp_path, capsys)
    config = run.write("config.json", json.dumps({"apiVersion": API_VERSION, "kind": KIND, "profiles": [profile]}))
    assert main(["config", "--config", config]) == 0
    assert name in capsys.readouterr().out
    objects = run.write("in.json", json.dumps([node(), pod("p", schedulerName="default-scheduler")]))
    assert [each["node"] for each in run.decisions("--config", config, "-f", objects)] == ["n"]


@pytest.mark.parametrize("name", ["Coscheduling", "NodeOrder"])
def test_an_installed_plugin_keeps_a_name_that_was_free_in_the_first_release(name):
    assert discover(IN_TREE, [EntryPoint(name, "acme:make", "berth.plugins")])[name] is not IN_TREE[name]


def test_a_plugin_that_is_not_enabled_is_not_imported():
    code = "import sys; from scheduler.cli.main import main; main(['demo']); "
    code += "sys.exit(any(name.startswith('scheduler.contrib') for name in sys.modules))"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, check=False).returncode == 0
