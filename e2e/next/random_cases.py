"""Generated device cases that mix lists, fractional ranges and both forms of a capacity's name.

Each has one node with one slice, and pods that come one at a time, so that a scheduler has no choice.
"""

from __future__ import annotations

import random
from typing import TYPE_CHECKING

from e2e.next.case import Case
from e2e.next.device_cases import OPTIONAL_OPERATIONS, asking, ranged, shared

if TYPE_CHECKING:
    from e2e.next.case import Object

_VALUES: dict[str, list[object]] = {
    "int": [0, 1, 2, 3],
    "string": ["0", "x", "y", "z"],
    "version": ["1.0.0", "1.0.0-rc.1", "1.0.0+build", "2.0.0"],
    "bool": [True, False],
}


def case(seed: int) -> Case:
    """Return the case of a seed."""
    rng, made = random.Random(seed), Case(f"seed-{seed}")
    kind = rng.choice(list(_VALUES))
    made.node("a", OPTIONAL_OPERATIONS)
    offered = [_device(rng, made.driver, kind) for _ in range(rng.randint(3, 5))]
    made.pool("a", *offered, skipNodeOperations=["*"] if rng.random() < 0.2 else [])
    for number in range(4):
        requests = [_request(rng, made.driver) for _ in range(rng.randint(1, 2))]
        constraint = rng.choice(["", "matchAttribute", "distinctAttribute"])
        constraints = [{constraint: f"{made.driver}/cell"}] if constraint else []
        made.user(f"pod-{number}", "", *requests, constraints=constraints)
    return made


def _named(rng: random.Random, driver: str, name: str) -> str:
    return rng.choice([name, f"{driver}/{name}"])


def _device(rng: random.Random, driver: str, kind: str) -> Object:
    kind = kind if rng.random() < 0.9 else rng.choice(list(_VALUES))
    values = rng.sample(_VALUES[kind], rng.randint(1, 2))
    cell = {kind: values[0]} if rng.random() < 0.25 else {f"{kind}s": values}
    device = {"attributes": {_named(rng, driver, "cell"): cell}}
    name = _named(rng, driver, "share")
    if rng.random() < 0.15:
        return device | {"capacity": {name: {"value": "1500m"}}}
    return device | shared(**{name: _capacity(rng)})


def _capacity(rng: random.Random) -> Object:
    least, step = rng.choice([0, 100, 250, 500, 1000]), rng.choice([1, 100, 250, 300, 1000])
    most = least + step * rng.randint(1, 3)
    limits = {"min": f"{least}m"}
    if rng.random() < 0.85:
        limits["step"] = f"{step}m"
    if rng.random() < 0.25:
        limits["max"] = f"{most}m"
    return ranged(f"{most + rng.randrange(0, 3000, 250)}m", f"{least + step}m", **limits)


def _request(rng: random.Random, driver: str) -> Object:
    amount = rng.choice([f"{rng.randrange(50, 1200, 50)}m", f"{rng.randint(1, 1200)}m", "1"])
    request = asking({_named(rng, driver, "share"): amount}) if rng.random() < 0.85 else {}
    return request | {"count": rng.choice([1, 1, 2])}
