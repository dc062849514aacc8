"""The suggestion to remove pods."""

from __future__ import annotations

from scheduler.framework.explain.removal import removal
from tests.builders import info, pod


def there(name, on="a", priority=0):
    return pod(name).on(on).priority(priority)


def test_names_the_pods_their_nodes_and_their_priority() -> None:
    one = removal([info(there("x", priority=3))], solves=())
    assert one.sentence(["a"]) == "removing default/x from a (1 pod of priority 3) opens a"
    two = removal([info(there("x", priority=3)), info(there("y", "b"))], solves=())
    assert two.sentence(["a", "b"]) == (
        "removing default/x and default/y from a and b (2 pods of priority 3 at most) opens a and b"
    )


def test_more_pods_cost_more() -> None:
    pods = [info(there(f"p{number}")) for number in range(3)]
    costs = [removal(pods[:number], solves=()).cost for number in (1, 2, 3)]
    assert costs == sorted(set(costs))
