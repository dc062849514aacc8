"""Adding a plugin with typed arguments by one registration."""

import json
import re
import sys

import pytest
import yaml

from scheduler import sdk
from scheduler.cli.main import main
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.plugins.registry import IN_TREE
from tests.docs.console import section

PAGE = section("plugins.md", "Typed arguments")
SAMPLES = dict(re.findall(r"^```(\w+)\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL))
ENTRY = sdk.Registration("Tier", "berth_tier:Tier", args="berth_tier:TierArgs")


@pytest.fixture(params=["in-tree", "installed"])
def config(request, tmp_path, monkeypatch):
    """Register the documented plugin, and return the documented configuration."""
    (tmp_path / "berth_tier.py").write_text(SAMPLES["python"])
    if request.param == "in-tree":
        for module in ("configuration", "profiles"):
            monkeypatch.setattr(f"scheduler.assembly.{module}.IN_TREE", {**IN_TREE, ENTRY.name: ENTRY})
    else:
        metadata = tmp_path / "berth_tier-1.0.0.dist-info"
        metadata.mkdir()
        entries = SAMPLES["toml"].replace("project.entry-points.", "").replace('"', "")
        (metadata / "entry_points.txt").write_text(entries)
    monkeypatch.syspath_prepend(tmp_path)
    yield yaml.safe_load(SAMPLES["yaml"])
    sys.modules.pop("berth_tier", None)


@pytest.fixture
def berth_config(tmp_path, capsys):
    def run(config):
        path = tmp_path / "config.json"
        path.write_text(json.dumps(config))
        return main(["config", "--config", str(path)]), capsys.readouterr()

    return run


@pytest.mark.parametrize(("configured", "tier"), [(True, "silver"), (False, "gold")])
def test_berth_config_prints_the_defaulted_arguments(config, berth_config, configured, tier):
    if not configured:
        del config["profiles"][0]["pluginConfig"]
    _, output = berth_config(config)
    args = {"apiVersion": config["apiVersion"], "kind": "TierArgs", "preferredTier": tier, "match.score": 100}
    assert {"name": "Tier", "args": args} in yaml.safe_load(output.out)["profiles"][0]["pluginConfig"]


def test_berth_config_reports_every_invalid_argument(config, berth_config):
    config["profiles"][0]["pluginConfig"][0]["args"] = {"match.score": 101, "preferedTier": "gold"}
    code, output = berth_config(config)
    assert code != 0
    assert "profiles[0].pluginConfig[0].args.match.score: Invalid value: 101" in output.err
    assert 'did you mean "preferredTier"' in output.err


@pytest.mark.parametrize("tier", ["gold", "silver"])
def test_the_arguments_decide_the_placement(config, tier):
    config["profiles"][0]["pluginConfig"][0]["args"] = {"preferredTier": tier}
    status = {"allocatable": {"cpu": "1", "memory": "1Gi", "pods": "10"}}
    nodes = [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"tier": name}}, "status": status}
        for name in ("gold", "silver")
    ]
    spec = {"containers": [{"name": "c", "image": "app"}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}
    assert sdk.simulate([*nodes, pod], config=config, self_check=True)["default/p"].node == tier


@pytest.mark.parametrize("enabled", [True, False])
def test_a_plugin_is_imported_only_if_enabled(config, berth_config, enabled):
    if not enabled:
        del config["profiles"][0]["plugins"]
    assert berth_config(config)[0] == 0
    assert ("berth_tier" in sys.modules) == enabled


def test_arguments_that_were_loaded_without_the_registry_are_untyped_and_rejected(config):
    loaded = load_config(config, source="", known_plugins={"Tier"}, feature_gates=FeatureGates())
    args = loaded.profiles[0].args("Tier")
    assert args == {"preferredTier": "silver"}
    with pytest.raises(ValueError, match="args must be a TierArgs"):
        ENTRY(args, None)


class NoDefault(sdk.PluginArgs, frozen=True):
    key: str


class Unresolved(sdk.PluginArgs, frozen=True):
    key: "Missing" = None  # noqa: F821


@pytest.mark.parametrize(
    ("factory", "args", "message"),
    [
        ("no_such_module:make", None, "cannot import 'no_such_module:make'"),
        ("math:pi", None, "is not callable"),
        (print, "math:Args", "cannot import 'math:Args'"),
        (print, dict, "not a subclass of PluginArgs"),
        (print, NoDefault, "needs a valid default.*key"),
        (print, Unresolved, "annotation.*Missing"),
    ],
)
def test_a_broken_registration_is_reported_with_the_plugin_name(factory, args, message):
    with pytest.raises(sdk.ConfigError, match=f'plugin "Mine": .*{message}'):
        sdk.simulate([], plugins={"Mine": sdk.Registration("Mine", factory, args)})
