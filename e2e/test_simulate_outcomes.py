"""The end state and the verdict of `berth simulate` against those of a real control plane."""

from __future__ import annotations

import shlex
from dataclasses import replace
from typing import TYPE_CHECKING

import pytest

from e2e.outcomes.__main__ import main
from e2e.outcomes.generate import scenario
from e2e.outcomes.real import perform
from e2e.outcomes.record import FALSE_ALARM, FALSE_GREEN, NO_ANSWER, REPLICAS, Record, mismatches
from e2e.outcomes.scenario import CHANGES
from scheduler.simulate.loop.replacements import Replacements

if TYPE_CHECKING:
    from pathlib import Path

pytestmark = pytest.mark.timeout(900)

# A change to the generator changes the scenarios of these seeds. `python -m e2e.outcomes --keep FOLDER` shows others.
SAFE = {"apply": 66, "scale": 13, "rollout": 14, "drain": 21, "node-loss": 82, "priority": 11}
UNSAFE = {"apply": 18, "scale": 55, "rollout": 50, "drain": 33, "node-loss": 76, "priority": 23}
SEEDS = sorted([*SAFE.values(), *UNSAFE.values()])


@pytest.fixture(scope="module")
def real_outcomes(tmp_path_factory: pytest.TempPathFactory) -> dict[int, Path]:
    """The folder of each seed's record."""
    root = tmp_path_factory.mktemp("outcomes")
    for record in perform([*map(scenario, SEEDS)]):
        record.save(root / str(record.seed))
    return {seed: root / str(seed) for seed in SEEDS}


def test_outcomes_equal_the_real_ones(real_outcomes: dict[int, Path]) -> None:
    assert main(["--replay", *map(str, real_outcomes.values())]) == 0


def test_scenarios_cover_both_verdicts_and_every_failure(real_outcomes: dict[int, Path]) -> None:
    records = [*map(Record.load, real_outcomes.values())]
    assert {each.change: each.seed for each in records if not each.failures} == SAFE
    assert {each.change: each.seed for each in records if each.failures} == UNSAFE
    assert set(SAFE) == set(UNSAFE) == set(CHANGES)
    assert {failure.partition(":")[0] for each in records for failure in each.failures} == {
        "new pending pod",
        "short of pods",
        "unfinished rollout",
        "lost bare pod",
        "unfinished drain",
        "occupied node",
    }


def test_comparison_fails_if_victims_are_not_recreated(
    real_outcomes: dict[int, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Replacements, "step", lambda _: False)
    assert REPLICAS in mismatches(real_outcomes[SAFE["priority"]])
    assert set(mismatches(real_outcomes[UNSAFE["priority"]])) == {FALSE_GREEN, REPLICAS}


def test_each_kind_of_mismatch_is_detected(real_outcomes: dict[int, Path], tmp_path: Path) -> None:
    safe, unsafe = (Record.load(real_outcomes[seeds["drain"]]) for seeds in (SAFE, UNSAFE))
    altered = {
        FALSE_GREEN: replace(safe, failures=unsafe.failures),
        FALSE_ALARM: replace(unsafe, failures=[]),
        REPLICAS: replace(safe, available={name: count + 1 for name, count in safe.available.items()}),
        NO_ANSWER: replace(safe, flags=["--drain", "no-such-node"]),
    }
    for kind, record in altered.items():
        record.save(tmp_path / kind)
        assert list(mismatches(tmp_path / kind)) == [kind]


def test_a_mismatch_prints_the_command_that_replays_it(
    real_outcomes: dict[int, Path], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    replace(Record.load(real_outcomes[UNSAFE["apply"]]), failures=[]).save(tmp_path)
    assert main(["--replay", str(tmp_path)]) == 1
    command = next(line for line in capsys.readouterr().out.splitlines() if "compare again" in line)
    assert main(shlex.split(command.partition("e2e.outcomes")[2])) == 1


def test_a_seed_determines_its_scenario() -> None:
    for seed in range(1, 201):
        # Nodes have the time of their creation.
        assert replace(scenario(seed), nodes=[]) == replace(scenario(seed), nodes=[])


def test_the_default_seeds_cover_every_feature() -> None:
    assert {feature for seed in range(1, 201) for feature in scenario(seed).features} == {
        *("Deployment", "RollingUpdate", "Recreate", "StatefulSet", "OrderedReady", "Parallel", "DaemonSet", "Job"),
        *("Pod", "budget", "quota", "deleted class", "preemptionPolicy Never", "irreplaceable victim", "taint"),
        *("tolerates all", "nodeName", "anti-affinity", "selector", "pending before", "backoffLimit 0"),
    }
