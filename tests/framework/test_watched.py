import pytest

from scheduler.api.kinds import Kind
from scheduler.cache.objects import ObjectStore
from scheduler.framework.status import PluginError
from scheduler.framework.watched import Watched
from tests.fakes.kinds import GROUPS, OTHER_GROUPS, Group, group


@pytest.fixture
def store():
    store = ObjectStore()
    store.declared.add(GROUPS.key)
    store.set(GROUPS.key, GROUPS.stored(group()))
    return store


def test_undeclared_kind_cannot_be_read(store):
    with pytest.raises(PluginError, match="add it to `watches`"):
        Watched(store, OTHER_GROUPS).all()


def test_unsynced_kind_can_be_read_only_if_optional(store):
    store.set_error(GROUPS.key, "forbidden")
    with pytest.raises(PluginError, match="forbidden"):
        Watched(store, GROUPS).get("ns", "g")
    optional = Watched(store, Kind("a.example/v1", "PodGroup", "podgroups", optional=True))
    assert (optional.synced, optional.all("ns"), optional.all("other")) == (False, [group()], [])


def test_invalid_object_affects_only_its_readers(store):
    store.set(GROUPS.key, GROUPS.stored(group("many", name="bad")))
    groups = Watched(store, GROUPS)
    errors: list[str] = []
    assert groups.all(on_invalid=errors.append) == [groups.get("ns", "g")]
    assert len(errors) == 1
    with pytest.raises(PluginError, match="ns/bad is invalid"):
        groups.all()


def test_subscription_replays_survives_errors_and_ends_with_its_owner(store):
    seen = []

    class Owner:
        def changed(self, old, new):
            seen.append((old, new))
            if new == Group(2):
                raise RuntimeError

    owner = Owner()
    Watched(store, GROUPS).subscribe(Owner().changed)
    seen.clear()
    Watched(store, GROUPS).subscribe(owner.changed)
    for size in ("many", 2):
        store.set(GROUPS.key, GROUPS.stored(group(size)))
    store.remove(GROUPS.key, "ns", "g")
    assert seen == [(None, Group(1)), (Group(1), Group(2)), (Group(2), None)]
