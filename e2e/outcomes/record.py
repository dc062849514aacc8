"""Stores a scenario's real outcome with the inputs for Berth, and compares it with what `berth simulate` predicts."""

from __future__ import annotations

import io
import json
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING, Self

from scheduler.cli.main import main as berth

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane.api import Objects
    from e2e.outcomes.scenario import Scenario
    from e2e.outcomes.state import State

FALSE_GREEN, FALSE_ALARM, REPLICAS, NO_ANSWER = MISMATCHES = (
    "false green",
    "false alarm",
    "replica difference",
    "no answer",
)
_REAL = "real.json"


@dataclass(frozen=True, kw_only=True)
class Record:
    """The recorded outcome of a change on a real cluster.

    `inputs` has the objects of each file for `-f`, and `flags` the what-if flags. `available` counts the ready pods
    of each workload after the change. The change is safe if there are no `failures`. `pods` is for the reader.
    """

    seed: int
    change: str
    flags: list[str]
    available: dict[str, int]
    failures: list[str]
    pods: dict[str, str | None]
    inputs: dict[str, Objects]

    @classmethod
    def of(cls, scenario: Scenario, before: Objects, after: State, failures: list[str]) -> Self:
        """Return the record of a performed scenario."""
        flags = scenario.flags()
        return cls(
            seed=scenario.seed,
            change=scenario.change,
            flags=flags,
            available=after.available(),
            failures=failures,
            pods={pod["metadata"]["name"]: pod["spec"].get("nodeName") for pod in after.of("Pod")},
            inputs={"before.json": before} | ({} if flags else {"change.json": scenario.applied}),
        )

    @classmethod
    def load(cls, folder: Path) -> Self:
        """Read a record that `save` wrote."""
        fields = json.loads((folder / _REAL).read_text())
        inputs = {name: json.loads((folder / name).read_text())["items"] for name in fields.pop("inputs")}
        return cls(**fields, inputs=inputs)

    def save(self, folder: Path) -> None:
        """Write the input files and the real outcome."""
        folder.mkdir(parents=True, exist_ok=True)
        for name, items in self.inputs.items():
            (folder / name).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}, indent=1))
        (folder / _REAL).write_text(json.dumps(asdict(self) | {"inputs": list(self.inputs)}, indent=1))

    def arguments(self, folder: Path) -> list[str]:
        """Return Berth's arguments for the record saved in `folder`."""
        files = (part for name in self.inputs for part in ("-f", str(folder / name)))
        return ["simulate", *files, *self.flags, "--fail-on", "new-pending", "-o", "compact-json"]


def mismatches(folder: Path) -> dict[str, str]:
    """Run Berth on a saved record, and return a description of each kind of mismatch that it shows."""
    record = Record.load(folder)
    output = io.BytesIO()
    stdout = io.TextIOWrapper(output, encoding="utf-8")  # Berth writes JSON to the underlying buffer.
    with redirect_stdout(stdout), redirect_stderr(io.StringIO()) as errors:
        code = berth(record.arguments(folder))
    if code not in (0, 1) or not output.getvalue():
        return {NO_ANSWER: f"exit {code}: {errors.getvalue().strip()}"}
    found = {}
    if record.failures and code == 0:
        found[FALSE_GREEN] = "; ".join(record.failures)
    if not record.failures and code == 1:
        found[FALSE_ALARM] = errors.getvalue().strip()
    predicted = {each["workload"]: each["available"] for each in json.loads(output.getvalue()).get("workloads", ())}
    if predicted != record.available:
        found[REPLICAS] = "; ".join(
            f"{name} has {record.available.get(name)} available, predicted {predicted.get(name)}"
            for name in sorted({*predicted, *record.available})
            if predicted.get(name) != record.available.get(name)
        )
    return found


def report(folder: Path, found: dict[str, str]) -> str:
    """Describe the mismatches of a saved record, with the commands that reproduce them."""
    record = Record.load(folder)
    return "\n".join(
        [
            f"seed {record.seed} ({record.change})",
            *(f"  {kind}: {description}" for kind, description in found.items()),
            f"  Berth alone:    berth {' '.join(record.arguments(folder))}",
            f"  compare again:  python -m e2e.outcomes --replay {folder}",
            f"  perform again:  python -m e2e.outcomes --seed {record.seed} --scenarios 1",
        ]
    )
