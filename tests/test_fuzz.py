"""The targets of `make fuzz` on seeded mutations of their seed inputs."""

from __future__ import annotations

import random

import pytest

from e2e.fuzz.targets import SEEDS, TARGETS


def fuzz(name):
    rng = random.Random(name)
    for _ in range(2000):
        data, donor = bytearray(rng.choice(SEEDS[name])), rng.choice(SEEDS[name])
        for _ in range(rng.randrange(4)):
            at, start = rng.randint(0, len(data)), rng.randint(0, len(donor))
            digit, piece = b"%d" % rng.randrange(10), donor[start : start + rng.randrange(12)]
            data[at : at + rng.randrange(3)] = rng.choice((rng.randbytes(1), digit, piece))
        TARGETS[name](bytes(data))


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=pytest.mark.compiled if name == "kernels" else ()) for name in TARGETS]
)
def test_mutated_inputs_show_no_defect(name):
    fuzz(name)


@pytest.mark.parametrize(
    ("name", "function", "result"),
    [
        ("quantities", "scheduler.api.amount._divided_away_from_zero", 0),
        ("times", "e2e.fuzz.values.parse_time", 0.0),
        ("selectors", "scheduler.api.selectors._bounds", None),
        ("device-selectors", "scheduler.devices.cel.selector.Selector.matches", None),
        ("watch-lines", "scheduler.cache.state.ClusterState.remove_pod", None),
        pytest.param("kernels", "scheduler.kernels._compiled.narrowed", 0, marks=pytest.mark.compiled),
    ],
)
def test_a_planted_defect_is_found(name, function, result, monkeypatch):
    monkeypatch.setattr(function, lambda *_: result)
    with pytest.raises(AssertionError):
        fuzz(name)
