"""The Kubernetes profile of a conf."""

from typing import Any

import pytest

from scheduler.volcano.nodes.profile import build_profile
from tests.builders import state
from tests.plugins.harness import handle
from tests.volcano.nodes.harness import option

HANDLE = handle(state())


def test_resources_are_checked_and_pods_bound_without_predicates() -> None:
    profile = build_profile(None, HANDLE, "volcano")
    assert set(profile.plugins) == {"NodeResourcesFit", "DynamicResources", "DefaultBinder"}


def test_a_reload_replaces_only_plugins_whose_arguments_changed() -> None:
    old = build_profile(option("predicates"), HANDLE, "volcano")
    new = build_profile(option("predicates", {"volumebinding.bindTimeoutSeconds": 5}), HANDLE, "volcano", old)
    assert [name for name, plugin in new.plugins.items() if plugin is not old.plugins[name]] == ["VolumeBinding"]
    assert new.arguments["VolumeBinding"].bind_timeout_seconds == 5


@pytest.mark.parametrize(
    ("key", "value"), [("bindTimeoutSeconds", -1), ("shape", [1]), ("shape", [{"utilization": 101, "score": 1}])]
)
def test_invalid_volume_arguments_are_named(key: str, value: Any) -> None:
    with pytest.raises(ValueError, match=f"predicates: volumebinding.*{key}"):
        build_profile(option("predicates", {f"volumebinding.{key}": value}), HANDLE, "volcano")
