"""What holds for all plugins of scheduler-plugins."""

import subprocess
import sys
from importlib.metadata import EntryPoint
from pathlib import Path

import pytest

from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.config.load import UNSUPPORTED_PLUGINS, load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.framework.registry import discover
from scheduler.plugins.registry import IN_TREE
from scheduler.sdk import simulate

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


@pytest.mark.parametrize("name", ["Coscheduling", "NodeOrder"])
def test_an_installed_plugin_keeps_a_name_that_was_free_in_the_first_release(name):
    assert discover(IN_TREE, [EntryPoint(name, "acme:make", "berth.plugins")])[name] is not IN_TREE[name]


def test_a_plugin_that_is_not_enabled_is_not_imported():
    code = "import sys; from scheduler.cli.main import main; main(['demo']); "
    code += "sys.exit(any(name.startswith('scheduler.contrib') for name in sys.modules))"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, check=False).returncode == 0
