"""Following the cached objects of a kind."""

from scheduler.cache.objects import ObjectStore
from scheduler.operator.cached import following
from scheduler.volcano.kinds import QUEUES


def put(store, name):
    store.set(QUEUES.key, QUEUES.stored({"metadata": {"name": name}, "spec": {"parent": name.upper()}}))


def test_cached_objects_and_changes_are_delivered_until_the_block_ends():
    store, seen = ObjectStore(), []
    put(store, "a")
    with following(store, QUEUES, lambda event, body: seen.append((event, body["metadata"]["name"], body.get("spec")))):
        put(store, "b")
        store.remove(QUEUES.key, "", "a")
    put(store, "c")
    assert seen == [(None, "a", {"parent": "A"}), (None, "b", {"parent": "B"}), ("DELETED", "a", None)]


def test_a_failing_handler_is_logged_and_gets_the_next_event(caplog):
    store = ObjectStore()
    put(store, "a")
    with following(store, QUEUES, lambda _event, body: body["missing"]):
        put(store, "b")
    assert caplog.messages == [f"Failed to handle an event for queues.scheduling.volcano.sh {name}" for name in "ab"]
