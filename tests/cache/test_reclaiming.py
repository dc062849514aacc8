"""Tables keyed by values from objects shrink again when the objects are gone."""

from __future__ import annotations

import weakref

from scheduler.api.objects import ObjectMeta, PersistentVolumeClaim
from tests.builders import info, node, pod, state
from tests.cycle.test_node_churn import reachable_strings


def test_unused_label_columns_are_dropped_and_referenced_ones_stay_current():
    table = state([node("a").label(held="1", dropped="1")]).nodes
    held, dropped, version = table.labels("held"), weakref.ref(table.labels("dropped")), table.labels("dropped").version
    for number in range(300):
        table.labels(f"key-{number}")
    table.set(node("a").label(held="2", dropped="2").build())
    assert dropped() is None
    assert held.values[held.ids[0]] == "2"
    assert table.labels("held") is held
    assert table.labels("dropped").values == [None, "2"]
    assert table.labels("dropped").version != version


def test_usages_of_past_nominations_are_dropped_while_another_nomination_lasts():
    cluster = state([node("a")])
    for number in range(1, 200):
        cluster.nominations.add(info(pod("stays" if number == 5 else "changes").cpu(f"{number}m"), cluster), "a")
    rivals = cluster.nominations.competing(info(pod("other")), cluster.nodes, cluster.pods)
    assert len(rivals.usages) < 25
    assert rivals.loads(cluster.nodes)[0, 0] == 5 + 199


def test_the_assumed_version_of_a_deleted_object_is_dropped():
    cluster, claim = state(), PersistentVolumeClaim(metadata=ObjectMeta(namespace="a", name="b"))
    cluster.set_object("PersistentVolumeClaim", claim)
    cluster.assumed_objects.assume("PersistentVolumeClaim", claim)
    cluster.remove_object("PersistentVolumeClaim", "a", "b")
    assert not list(cluster.assumed_objects)


def test_selector_keys_that_no_pod_has_are_dropped():
    cluster = state()
    for number in range(1000):
        cluster.counters.match(number, bool, terminating=False, label=(f"gone-{number}", "x"))
    assert len(reachable_strings(cluster, "gone-")) < 200


def test_the_resize_cache_of_a_long_lived_pod_is_bounded():
    cluster = state([node("a")])
    for number in range(1, 600):
        status = {"name": "main", "allocatedResources": {"cpu": f"{number}m"}}
        record = info(pod("p").on("a").add("status.containerStatuses", status), cluster)
        assert record.usage.requests["cpu"] == number
    assert len(record.shape.body.usages) <= 256
