"""The check of minResources."""

import pytest

from scheduler.contrib.coscheduling.pod_group import POD_GROUPS
from scheduler.contrib.coscheduling.resources import gap_message, resource_gap
from scheduler.sdk import PluginError
from tests.builders import state
from tests.contrib.coscheduling.rig import group, node, pod, stored

GPU = "example.com/gpu"
NODES = [node("a", 4, **{GPU: "2"}), node("b", 4)]
PODS = [pod("own", "g", 1, nodeName="a"), pod("other", cpu=2, nodeName="b")]


def gap(wanted, *, size=2, own=(), pods=PODS):
    cluster = state(map(stored, NODES), map(stored, pods))
    return resource_gap(cluster, POD_GROUPS.read(stored(group("g", size, minResources=wanted))), own)


@pytest.mark.parametrize(
    ("wanted", "missing"),
    [
        ({"cpu": 5, "memory": "16Gi", GPU: "2"}, {}),
        ({"cpu": "5001m"}, {"cpu": "1m"}),
        ({"memory": "17Gi", GPU: "3"}, {"memory": "1Gi", GPU: "1"}),
        ({"example.com/absent": "1"}, {"example.com/absent": "1"}),
        ({"example.com/absent": "0", "pods": "1000"}, {}),
    ],
)
def test_free_amounts_are_summed_over_nodes(wanted, missing):
    assert {name: str(amount) for name, amount in gap(wanted).items()} == missing


def test_the_groups_own_pods_count_as_free():
    assert gap({"cpu": "6"}, size=219).keys() == {"cpu", "pods"}
    assert not gap({"cpu": "6"}, size=219, own=["default.own"])


def test_an_overcommitted_node_counts_only_until_the_amount_is_reached():
    assert not gap({"cpu": "4"}, pods=[pod("big", cpu=6, nodeName="b")])
    assert str(gap({"cpu": "4"}, pods=[pod("big", cpu=6, nodeName="a")])["cpu"]) == "2"


def test_the_message_has_gos_format():
    assert gap_message(gap({"memory": "17Gi", "cpu": "7"})) == (
        "resource gap: map[cpu:{{2000 -3} {<nil>}  DecimalSI} memory:{{1073741824 0} {<nil>}  BinarySI}]"
    )


def test_an_invalid_quantity_names_its_field():
    with pytest.raises(PluginError, match=r"PodGroup default/g: spec\.minResources\.cpu"):
        gap({"cpu": "many"})
