import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.contrib.trimaran.columns import LoadColumns
from scheduler.contrib.trimaran.report import Load, Report
from tests.builders import info, node, pod, state
from tests.contrib.trimaran.loads import END, bound, small, stamp


def columns_of(cluster, report, *, trust_creation=True):
    columns = LoadColumns(cluster, lambda shape: (1, 2), trust_creation=trust_creation)
    columns.update(report)
    return columns


@pytest.mark.parametrize(("offset", "count"), [(-61, 0), (-60, 0), (-59, 1), (0, 1), (200, 1)])
def test_a_pod_is_unseen_until_a_minute_after_its_binding(offset, count):
    cluster = state([small()], [bound(pod("p"), "a", END + offset)])
    assert columns_of(cluster, Report({}, END)).unseen.tolist() == [[count], [2 * count]]


@pytest.mark.parametrize("trusted", [True, False])
def test_a_pod_created_on_its_node(trusted):
    cluster = state([small()], [pod("p").on("a").set("metadata.creationTimestamp", stamp(END))])
    assert columns_of(cluster, Report({}, END), trust_creation=trusted).unseen[0, 0] == trusted


def test_an_assumed_pod_counts_until_it_is_forgotten():
    cluster, report = state([small()]), Report({}, END)
    columns = columns_of(cluster, report)
    placed = cluster.assume(info(pod("p"), cluster), "a")
    assert not columns.update(report)
    assert columns.unseen[0, 0] == 1
    cluster.forget(placed.uid)
    columns.update(report)
    assert columns.unseen[0, 0] == 0


def test_amounts_become_percentages_of_capacity():
    cluster = state([small().set("status.capacity", {"cpu": "2"}), node("b").capacity(), small("c")])
    loads = dict.fromkeys("ab", Load(500, 500, 2**28))
    load = columns_of(cluster, Report(loads, END, absolute=True)).load
    np.testing.assert_array_equal(load[:3].T, [[25, 25, 25], [0, 0, 0], [np.nan] * 3])


ACTIONS = st.sampled_from(["node", "no node", "bind", "assume", "delete", "report", "no report"])


@given(st.lists(st.tuples(ACTIONS, st.sampled_from("abc"), st.integers(0, 3), st.booleans()), max_size=30))
def test_updates_equal_a_rebuild(steps):
    cluster, report = state(), None
    columns = columns_of(cluster, report)
    for action, name, number, check in steps:
        record = info(bound(pod(f"p{number}"), name, END + 45 * number), cluster)
        if action == "node":
            cluster.set_node(node(name).capacity(cpu=str(number)).build())
        elif action == "no node":
            cluster.remove_node(name)
        elif action == "bind":
            cluster.set_pod(record)
        elif action == "delete":
            cluster.remove_pod(record.uid)
        elif action == "assume" and cluster.pods.get(record.uid) is None:
            cluster.assume(record, name)
        elif action.endswith("report"):
            report = Report({name: Load(number)}, END + 70 * number, absolute=True) if action == "report" else None
        if check:
            columns.update(report)
            fresh = columns_of(cluster, report)
            for field in ("load", "capacity", "unseen"):
                np.testing.assert_array_equal(getattr(columns, field), getattr(fresh, field))
