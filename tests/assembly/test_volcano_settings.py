"""The Volcano flags of `berth config` and `berth run`."""

import pytest
import yaml

from scheduler.cli.main import main


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "good").write_text("actions: allocate\ntiers: [{plugins: [{name: gang, enableOverused: false}]}]")
    (tmp_path / "bad").write_text("actions: shuffle")
    plugin = "{name: predicates, arguments: {volumebinding.shape: [1]}}"
    (tmp_path / "shape").write_text(f"actions: allocate\ntiers: [{{plugins: [{plugin}]}}]")


def test_config_prints_the_effective_conf_and_its_warnings(capsys):
    assert main(["config", "--volcano-conf=good"]) == 0
    out, err = capsys.readouterr()
    assert yaml.safe_load(out) == {"actions": "allocate", "tiers": [{"plugins": [{"name": "gang"}]}]}
    assert "good: tiers[0].plugins[0].enableOverused is ignored" in err


@pytest.mark.parametrize("command", [["config"], ["run", "--write-config-to=out"]])
@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("--volcano-conf=bad", 'does not implement Volcano\'s action "shuffle"'),
        ("--volcano-conf=shape", "shape: predicates: volumebinding"),
        ("--volcano-conf=", "--volcano-conf must not be empty"),
        ("--volcano-conf=good --volcano-scheduler-name=", "--volcano-scheduler-name must not be empty"),
        ("--volcano-conf=good --volcano-scheduler-name=berth", "already the name of a profile"),
        ("--volcano-scheduler-name=batch", "--volcano-scheduler-name requires --volcano-conf"),
        ("--volcano-operator", "--volcano-operator requires --volcano-conf"),
    ],
)
def test_invalid_flags_exit_with_2(command, flags, message, capsys):
    assert main([*command, *flags.split()]) == 2
    assert message in capsys.readouterr().err


def test_rbac_covers_only_what_is_enabled(capsys):
    def group_verbs(*flags):
        assert main(["config", "rbac", *flags]) == 0
        rules = yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]
        return {verb for rule in rules if rule["resources"] == ["podgroups"] for verb in rule["verbs"]}

    assert not group_verbs()
    assert group_verbs("--volcano-conf=good", "--volcano-operator=false") == {"get", "list", "watch", "patch"}
    assert "create" in group_verbs("--volcano-conf=good")
