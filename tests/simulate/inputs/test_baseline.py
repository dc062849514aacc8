"""A dump gives the same verdict however it is split into files."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.cli.main import main

Json = dict[str, Any]
CONF = 'actions: "enqueue, allocate"\ntiers: [{plugins: [{name: gang}]}]'


def stored(version: str, kind: str, name: str, *, metadata: Json | None = None, **fields: Any) -> Json:
    stamps = {"name": name, "uid": f"{kind}-{name}", "creationTimestamp": "2025-01-01T00:00:00Z"}
    return {"apiVersion": version, "kind": kind, "metadata": stamps | (metadata or {}), **fields}


def node(name: str, cpu: int) -> Json:
    return stored("v1", "Node", name, status={"allocatable": {"cpu": str(cpu), "pods": "9"}})


def template(name: str, cpu: int) -> Json:
    containers = [{"name": "c", "resources": {"requests": {"cpu": str(cpu)}}}]
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers}}


def stateful_set(name: str, cpu: int, replicas: int, nodes: list[str]) -> list[Json]:
    """A StatefulSet, and a running pod on each of `nodes`."""
    pod = template(name, cpu)
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod}
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name, "uid": f"StatefulSet-{name}"}
    metadata = pod["metadata"] | {"ownerReferences": [owner | {"controller": True}]}
    pods = [
        stored("v1", "Pod", f"{name}-{index}", metadata=metadata, spec=pod["spec"] | {"nodeName": where})
        | {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
        for index, where in enumerate(nodes)
    ]
    return [stored("apps/v1", "StatefulSet", name, spec=spec, status={"replicas": len(nodes)}), *pods]


HUGE = template("huge", 99)
DUMP = [
    node("n1", 2),
    node("n2", 8),
    *stateful_set("web", 1, 1, ["n1"]),
    *stateful_set("db", 5, 2, ["n2"]),  # its second pod has never fitted
    stored("apps/v1", "Deployment", "huge", spec={"template": HUGE}),
    stored("v1", "Pod", "waiting", spec=HUGE["spec"], status={"phase": "Pending"}),
    stored(
        "argoproj.io/v1alpha1",
        "Rollout",
        "canary",
        spec={"selector": {"matchLabels": {"app": "huge"}}, "template": HUGE},
    ),
    stored("example.com/v1", "Fleet", "old", spec={"template": HUGE}),
    stored("scheduling.volcano.sh/v1beta1", "Queue", "default", spec={"weight": 1}, status={"running": 1}),
    stored(
        "batch.volcano.sh/v1alpha1", "Job", "gang", spec={"tasks": [{"name": "t", "replicas": 1, "template": HUGE}]}
    ),
]


def verdict(files: list[list[Json]], flags: str, check: str = "new-pending") -> int:
    with tempfile.TemporaryDirectory() as directory:
        arguments = flags.replace("CONF", f"{directory}/conf").split()
        Path(directory, "conf").write_text(CONF)
        for index, items in enumerate(files):
            path = Path(directory, f"{index}.json")
            path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
            arguments += ["-f", str(path)]
        return main(["simulate", *arguments, "--fail-on", check])


def test_the_dump_has_old_failures() -> None:
    assert verdict([DUMP], "", "pending") == 1


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ("", 0),
        ("--drain n1", 0),
        ("--drain n1 --volcano-conf CONF", 0),
        ("--drain n2", 1),
        ("--scale deployment/huge=2", 1),
    ],
)
@settings(max_examples=10, deadline=None)
@given(order=st.permutations(DUMP), files=st.lists(st.integers(0, 3), min_size=len(DUMP), max_size=len(DUMP)))
def test_any_split_and_order_gives_the_same_verdict(
    flags: str, expected: int, order: list[Json], files: list[int]
) -> None:
    split = [[item for item, file in zip(order, files, strict=True) if file == each] for each in sorted(set(files))]
    assert verdict(split, flags) == expected


def test_a_workload_exported_from_another_cluster_is_the_change() -> None:
    exported = stateful_set("exported", 99, 1, ["elsewhere"])[:1]
    assert verdict([DUMP, exported], "") == verdict([DUMP + exported], "") == 1
