"""Switch defaults and the typing rules of arguments."""

import pytest

from scheduler.config.volcano.types import Arguments, PluginOption, Switch


def test_switches_are_on_by_default_except_hierarchy_and_cluster_order():
    option = PluginOption("gang", {"enablePreemptable": False})
    off = {switch for switch in Switch if not option.enabled(switch)}
    assert off == {"enablePreemptable", "enableHierarchy", "enabledClusterOrder"}
    with pytest.raises(KeyError):
        option.enabled("enableOverused")


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (0, (0, 0.0, True, "")),
        (2.0, (7, 2.0, True, "")),
        ("2", (7, 7.5, True, "2")),
        (False, (7, 7.5, False, "")),
        ("False", (7, 7.5, False, "False")),
        ("no", (7, 7.5, True, "no")),
        (None, (7, 7.5, True, "")),
    ],
)
def test_getters_return_the_default_for_another_type(value, expected):
    args = Arguments({"k": value})
    assert (args.get_int("k", 7), args.get_float("k", 7.5), args.get_bool("k", True), args.get_str("k")) == expected
