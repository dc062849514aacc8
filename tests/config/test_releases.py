"""The configuration of Kubernetes 1.38, which loads on every release."""

import pytest

from scheduler.assembly.configuration import check_plugins
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.config.ineffective import ineffective_settings
from scheduler.config.load import load_config
from scheduler.config.render import to_json_value
from scheduler.config.types import API_VERSION, KIND
from scheduler.plugins.registry import IN_TREE

OLD, NEW = (1, 37), (1, 38)
GANGS = {"GenericWorkload": True, "TopologyAwareWorkloadScheduling": True}
DEFERRED = {"enabled": [{"name": "DeferredPodScheduling"}]}


def document(**fields):
    return {"apiVersion": API_VERSION, "kind": KIND, **fields}


def loaded(given, release, gates=None):
    """Return the rendered configuration and its first profile."""
    gates = FeatureGates(gates or {}, release)
    config = load_config(given, source="test", known_plugins=IN_TREE, feature_gates=gates)
    return to_json_value(config), check_plugins(config, gates=gates, registry=IN_TREE, source="test")[0]


def test_the_defaults_of_1_38():
    old, new = (loaded(document(), release)[0] for release in (OLD, NEW))
    before, after = old["profiles"][0]["plugins"], new["profiles"][0]["plugins"]
    assert "placementFeasible" not in before
    assert after["placementFeasible"] == {}
    assert (before["reserve"], after["reserve"]) == ({}, {"disabled": [{"name": "DefaultPreemption", "weight": 0}]})
    names = [plugin["name"] for plugin in after["multiPoint"]["enabled"]]
    assert names[names.index("NodeResourcesFit") - 1] == "DeferredPodScheduling"
    assert "percentageOfPlacementsToScore" not in {*old, *new}
    assert loaded(document(), NEW, GANGS)[0]["percentageOfPlacementsToScore"] == 0


@pytest.mark.parametrize("release", [OLD, NEW])
@pytest.mark.parametrize("gates", [{}, GANGS], ids=["default", "gangs"])
def test_the_written_defaults_of_1_38_run_the_same_plugins(release, gates):
    written, _ = loaded(document(), NEW, gates)
    (_, given), (_, default) = loaded(written, release, gates), loaded(document(), release, gates)
    for point in ("pre_filter", "filter", "bind", "placement_feasible"):
        assert [one.name for one in getattr(given, point)] == [one.name for one in getattr(default, point)]


@pytest.mark.parametrize("release", [OLD, NEW])
def test_placement_feasible_is_an_extension_point(release):
    def running(plugin_set):
        _, profile = loaded(document(profiles=[{"plugins": {"placementFeasible": plugin_set}}]), release, GANGS)
        return [plugin.name for plugin in profile.placement_feasible]

    assert running({}) == ["GangScheduling"]
    assert running({"disabled": [{"name": "GangScheduling"}]}) == []
    with pytest.raises(ConfigError, match='"NodeName" does not extend PlacementFeasiblePlugin'):
        running({"enabled": [{"name": "NodeName"}]})


@pytest.mark.parametrize("release", [OLD, NEW])
def test_settings_without_effect_load_are_rendered_and_cause_warnings(release):
    profile = {"percentageOfPlacementsToScore": 20, "plugins": {"filter": DEFERRED}}
    given = document(percentageOfPlacementsToScore=50, profiles=[profile])
    written, _ = loaded(given, release, GANGS)
    first = written["profiles"][0]
    assert (written["percentageOfPlacementsToScore"], first["percentageOfPlacementsToScore"]) == (50, 20)
    assert first["plugins"]["filter"]["enabled"][0]["name"] == "DeferredPodScheduling"
    assert ineffective_settings(given, "a.yaml") == [
        "a.yaml: profiles[0].plugins: DeferredPodScheduling is ignored: Berth does not preempt for deferred resizes",
        "a.yaml: percentageOfPlacementsToScore is ignored: Berth scores every placement",
        "a.yaml: profiles[0].percentageOfPlacementsToScore is ignored: Berth scores every placement",
    ]


def test_defaults_and_a_disabled_plugin_cause_no_warning():
    profile = {"percentageOfPlacementsToScore": 100, "plugins": {"multiPoint": {"disabled": DEFERRED["enabled"]}}}
    given = document(percentageOfPlacementsToScore=0, profiles=[profile])
    loaded(given, OLD)
    assert ineffective_settings(given) == []


def test_the_percentage_has_a_range():
    with pytest.raises(ConfigError, match=r"percentageOfPlacementsToScore: Invalid value: 101: not in valid range"):
        loaded(document(percentageOfPlacementsToScore=101), NEW, GANGS)
