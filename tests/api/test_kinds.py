import pytest

from scheduler.api.decode import DecodeError
from scheduler.api.kinds import Kind, built_in
from scheduler.api.objects import Service
from tests.fakes.kinds import GROUPS, OTHER_GROUPS, Group, group


def test_kinds_are_identified_by_group():
    assert GROUPS.key != OTHER_GROUPS.key
    assert Kind("serving.example/v1", "Service", "services").custom
    assert built_in("Service")[0].resource.type is Service


def test_two_declarations_read_one_object_in_their_own_types():
    stored = GROUPS.stored(group(3))
    assert GROUPS.read(stored) == Group(3)
    assert Kind("a.example/v1", "PodGroup", "podgroups").read(stored) == group(3)


def test_invalid_object_is_named():
    with pytest.raises(DecodeError, match="PodGroup ns/g is invalid: size"):
        GROUPS.read(GROUPS.stored(group("many")))


def test_invalid_declarations_are_rejected():
    with pytest.raises(ValueError, match="expected names like"):
        Kind("a.example/v1", "racks", "Rack")
    with pytest.raises(ValueError, match="omit `type`"):
        Kind("v1", "Service", "services", type=Group)
    with pytest.raises(ValueError, match="invalid verbs"):
        GROUPS.allow("write")
