"""Measures how `berth simulate` grows with the number of Deployments, each with four pods.

    python -m e2e.perf.workloads                    2,000 and 20,000 Deployments
    python -m e2e.perf.workloads --deployments 500

Inputs: `pods` has only running pods, `running` adds their Deployments and ReplicaSets, and `new` has only the
Deployments, whose pods are created and scheduled. There is one node for every four Deployments.
"""

from __future__ import annotations

import argparse
import json
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any

from e2e.perf.inputs import cluster
from e2e.perf.simulate import run

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

REPLICAS = 4
INPUTS = {"pods": {"Pod"}, "running": {"Deployment", "ReplicaSet", "Pod"}, "new": {"Deployment"}}
_SPEC = {"containers": [{"name": "main", "image": "app:1", "resources": {"requests": {"cpu": "100m"}}}]}


def objects(deployments: int, kinds: set[str], node_size: int = 1) -> Iterator[dict[str, Any]]:
    """Yield the nodes, and the objects of these kinds for each Deployment.

    With a `node_size` of 10, there are a tenth as many nodes, each ten times as large.
    """
    nodes = []
    size = {"cpu": str(16 * node_size), "memory": f"{65_842_208 * node_size}Ki", "pods": str(110 * node_size)}
    for node in cluster(max(deployments // 4 // node_size, 1), 0, 0):
        for field in ("capacity", "allocatable"):
            node["status"][field] |= size
        nodes.append(node["metadata"]["name"])
        yield node
    for number in range(deployments):
        yield from (item for item in _application(number, nodes) if item["kind"] in kinds)


def _application(number: int, nodes: list[str]) -> Iterator[dict[str, Any]]:
    name = f"app-{number}"
    labels = {"app": name}
    owners: list[dict[str, Any]] = []
    for kind, own_name in (("Deployment", name), ("ReplicaSet", f"{name}-5d")):
        head, identity = {"apiVersion": "apps/v1", "kind": kind}, {"name": own_name, "uid": own_name}
        template = {"metadata": {"labels": labels}, "spec": _SPEC}
        spec = {"replicas": REPLICAS, "selector": {"matchLabels": labels}, "template": template}
        yield {**head, "metadata": {**identity, "labels": labels, "ownerReferences": owners}, "spec": spec}
        owners = [{**head, **identity, "controller": True}]
        labels = labels | {"pod-template-hash": "5d"}
    for index in range(REPLICAS):
        metadata = {"name": f"{name}-5d-{index}", "resourceVersion": "1", "labels": labels, "ownerReferences": owners}
        spec = {**_SPEC, "nodeName": nodes[(number * REPLICAS + index) % len(nodes)]}
        yield {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": {"phase": "Running"}}


def write(path: Path, deployments: int, kinds: set[str], node_size: int = 1) -> None:
    """Write a List item by item, because a child's peak memory starts at its parent's."""
    with path.open("w", encoding="utf-8") as out:
        out.write('{"apiVersion": "v1", "kind": "List", "items": [')
        for index, item in enumerate(objects(deployments, kinds, node_size)):
            out.write(("," if index else "") + json.dumps(item))
        out.write("]}")


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the CPU time and peak memory for each size and input."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.workloads", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--deployments", type=int, nargs="+", default=[2_000, 20_000], metavar="N")
    parser.add_argument("--inputs", nargs="+", choices=INPUTS, default=list(INPUTS))
    options = parser.parse_args(arguments)
    print("deployments  input      CPU s     MiB")
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory) / "input.json"
        for size in options.deployments:
            for name in options.inputs:
                write(path, size, INPUTS[name])
                used = run(["scheduler"], path, "table")
                print(f"{size:11,}  {name:8}{used.seconds:8.1f}{used.memory:8,.0f}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
