"""Records kube-scheduler's states, and compares another run with them."""

from __future__ import annotations

import gzip
import json
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.gangs.scenarios import Scenario, theme

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.gangs.lane import Lane, Write
    from e2e.gangs.observer import State

FOLDER = Path(__file__).with_name("recorded")


@dataclass(frozen=True)
class Step:
    """Writes, and the state at rest after them."""

    writes: list[Write]
    state: State


def seeds() -> list[int]:
    """Return the recorded seeds."""
    return sorted(int(file.name.partition(".")[0]) for file in FOLDER.glob("*.json.gz"))


def load(seed: int) -> list[Step]:
    """Read a recording. Raises FileNotFoundError."""
    return [Step(**step) for step in json.loads(gzip.decompress((FOLDER / f"{seed}.json.gz").read_bytes()))]


def save(seed: int, steps: list[Step]) -> None:
    """Write a recording. Equal steps give equal files."""
    FOLDER.mkdir(exist_ok=True)
    text = json.dumps([vars(step) for step in steps], sort_keys=True)
    (FOLDER / f"{seed}.json.gz").write_bytes(gzip.compress(text.encode(), mtime=0))


def record(lane: Lane, seed: int) -> list[Step]:
    """Generate a scenario against the lane's scheduler."""
    steps: list[Step] = []

    def step(writes: list[Write]) -> State:
        steps.append(Step(writes, lane.step(writes)))
        return steps[-1].state

    Scenario(seed, step).play()
    return steps


def replay(lane: Lane, steps: list[Step]) -> list[str]:
    """Return the differences of the first step that has any, after a line that names the step."""
    for number, step in enumerate(steps, 1):
        if found := list(differences(step.state, lane.step(step.writes, step.state))):
            return [f"step {number} of {len(steps)}: {_writes(step)}", *found]
    return []


def differences(expected: State, actual: State, labels: tuple[str, str] = ("expected", "actual")) -> Iterator[str]:
    """Yield a description of each field that differs."""
    for key in sorted(expected.keys() | actual.keys()):
        left, right = (state.get(key, {"absent": True}) for state in (expected, actual))
        for name in sorted(left.keys() | right.keys()):
            if left.get(name) != right.get(name):
                yield f"  {key} {name}\n    {labels[0]:8} {left.get(name)}\n    {labels[1]:8} {right.get(name)}"


def describe(seed: int) -> Iterator[str]:
    """Yield a recording's writes, each followed by what changed."""
    yield f"scenario {seed} ({theme(seed).name})"
    before: State = {}
    for number, step in enumerate(load(seed), 1):
        yield f"step {number}: {_writes(step)}"
        for key, entry in sorted(step.state.items()):
            old = before.get(key, {})
            changed = {
                name: entry.get(name) for name in sorted(entry.keys() | old.keys()) if entry.get(name) != old.get(name)
            }
            if "conditions" in changed:
                changed["conditions"] = entry["conditions"][len(old.get("conditions", ())) :] or entry["conditions"]
            if changed and (old or "conditions" in entry):
                yield f"  {key} {changed}"
        before = step.state


def _writes(step: Step) -> str:
    return "; ".join(
        " ".join([operation, name, *(f"{key}={value}" for key, value in arguments.items())])
        for operation, name, arguments in step.writes
    )
