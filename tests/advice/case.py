"""A simulation's input and flags as a user has them, and the advice in its JSON output."""

from __future__ import annotations

import io
import json
import tempfile
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from scheduler.cli.main import main

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

Json = dict[str, Any]
WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "Job")


@dataclass
class Case:
    """The objects of a cluster, the manifests applied over them, and flags. All objects are in the default namespace.

    `files` has the text of further files by the flag that names each, such as "--config". No workload's name may be a
    prefix of another workload's or of a bare pod's.
    """

    cluster: list[Json] = field(default_factory=list)
    applied: list[Json] = field(default_factory=list)
    flags: list[str] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)

    def all(self, *kinds: str) -> list[Json]:
        """Return the objects of these kinds, the applied ones first."""
        return [one for one in (*self.applied, *self.cluster) if one["kind"] in kinds]

    def find(self, kind: str, name: str) -> Json | None:
        """Return the latest version of an object."""
        return next((one for one in self.all(kind) if one["metadata"]["name"] == name), None)

    def get(self, kind: str, name: str) -> Json:
        """Return an object that must exist."""
        found = self.find(kind, name)
        assert found is not None, f"the input has no {kind} {name}"
        return found

    def remove(self, item: Json) -> None:
        """Remove an object from its file."""
        self.cluster = [one for one in self.cluster if one is not item]
        self.applied = [one for one in self.applied if one is not item]

    def workload_of(self, pod: str) -> Json | None:
        """Return the workload that a pod is named after."""
        return next((one for one in self.all(*WORKLOADS) if pod.startswith(one["metadata"]["name"] + "-")), None)

    def write(self, directory: Path) -> list[str]:
        """Write the files, and return the arguments of `berth simulate`."""
        arguments = []
        for name, objects in (("cluster.json", self.cluster), ("applied.json", self.applied)):
            if objects:
                (directory / name).write_text(json.dumps(objects))
                arguments += ["-f", str(directory / name)]
        for flag, text in self.files.items():
            (directory / flag.lstrip("-")).write_text(text)
            arguments += [flag, str(directory / flag.lstrip("-"))]
        return [*arguments, *self.flags]

    def simulate(self, *flags: str) -> Json:
        """Run `berth simulate` with further flags, which select a JSON format, and return its output."""
        out, err = io.TextIOWrapper(io.BytesIO(), "utf-8", write_through=True), io.StringIO()
        with tempfile.TemporaryDirectory() as directory, redirect_stdout(out), redirect_stderr(err):
            status = main(["simulate", *self.write(Path(directory)), *flags])
        assert status == 0, err.getvalue()
        return json.loads(out.buffer.getvalue())


class Advice(NamedTuple):
    """The explanation of a pod or gang called `name`. `is_placed` judges the output of a later simulation."""

    name: str
    explanation: Json
    is_placed: Callable[[Json], bool]


class Step(NamedTuple):
    """A single change for the pod or gang called `name`. `node` is the one that the user chose among those named."""

    name: str
    kind: str
    change: dict[str, str]
    node: str


def pod_advice(case: Case, output: Json) -> Iterator[Advice]:
    """Yield the explanation of each pending pod that is not in a gang."""
    for decision in output["decisions"]:
        if "whyNot" in decision and "podGroup" not in decision:
            name = decision["pod"].removeprefix("default/")
            yield Advice(name, decision["whyNot"], partial(_is_placed, name, case.workload_of(name)))


def _is_placed(name: str, workload: Json | None, output: Json) -> bool:
    """Return whether a pod runs and its rollout is not stuck. Without a decision, its workload must lack no pod."""
    statuses = {one["pod"].removeprefix("default/"): one["status"] for one in output["decisions"]}
    if workload is None:
        return statuses.get(name) == "Scheduled"
    title = f"{workload['kind']} default/{workload['metadata']['name']}"
    stuck = [one["subject"] for one in output.get("findings", ()) if one["kind"] == "StuckRollout"]
    if title in stuck:
        return False
    if statuses.get(name, "Deleted") != "Deleted":
        return statuses[name] == "Scheduled"
    (outcome,) = (one for one in output["workloads"] if one["workload"] == title)
    return outcome["available"] >= outcome["desired"]
