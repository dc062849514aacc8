"""The new allocations that cases report."""

from tests.testing.device_cases import USES_CLAIM, claim, decide, node


def test_allocations_are_reported_by_node_and_claim() -> None:
    held = decide(*node("a"), *node("b"), claim(), **USES_CLAIM)["reserve"]
    assert {name: one["devices"] for name, one in held.items()} == {"a": ["d/a/g"], "b": ["d/b/g"]}
    assert held["b"]["claims"]["gpu"]["devices"] == {
        "results": [{"request": "r", "driver": "d", "pool": "b", "device": "g"}]
    }


def test_admin_access_uses_no_device() -> None:
    held = decide(*node("a"), claim(adminAccess=True), **USES_CLAIM)["reserve"]["a"]
    assert list(held["claims"]) == ["gpu"]
    assert "devices" not in held


def test_the_claim_for_extended_resources_is_reported() -> None:
    held = decide(*node("a"), gpus=1)["reserve"]["a"]
    assert (list(held["claims"]), held["devices"]) == (["<extended-resources>"], ["d/a/g"])


def test_a_device_plugin_needs_no_reservation() -> None:
    found = decide(*node("a", plugin_gpus=1), gpus=1)
    assert found["best"] == ["a"]
    assert "reserve" not in found


def test_no_empty_claim_is_reserved_for_what_a_device_plugin_provides() -> None:
    held = decide(*node("a", plugin_gpus=1), claim(), gpus=1, **USES_CLAIM)["reserve"]["a"]
    assert list(held["claims"]) == ["gpu"]
