"""Runs the differential test: ``python -m e2e.workloads --sets 300``."""

from __future__ import annotations

import argparse
import sys
from collections import Counter
from itertools import groupby

from e2e.controlplane import ControlPlane
from e2e.workloads.compare import difference
from e2e.workloads.generate import cluster_objects, workload_set
from e2e.workloads.real import OPTIONS, created_objects

_SETS_PER_CLUSTER = 100


def main() -> int:
    """Print each difference and a summary. Return 1 if a set differs."""
    parser = argparse.ArgumentParser(prog="python -m e2e.workloads", description=__doc__)
    parser.add_argument("--sets", type=int, default=300, help="the number of sets")
    parser.add_argument("--seed", type=int, default=1, help="the number of the first set")
    arguments = parser.parse_args()
    if arguments.sets < 1:
        parser.error("--sets must be at least 1")
    kinds: Counter[str] = Counter()
    different = 0
    seeds = range(arguments.seed, arguments.seed + arguments.sets)
    for variant, batch in groupby(seeds, lambda seed: (seed - 1) // _SETS_PER_CLUSTER):
        shared, sets = cluster_objects(variant), [*map(workload_set, batch)]
        with ControlPlane(OPTIONS) as cluster:
            real = created_objects(cluster, shared, sets)
        for case in sets:
            kinds.update(item["kind"] for item in real[case.namespace])
            if diff := difference(shared, case, real[case.namespace]):
                different += 1
                print(diff, flush=True)
    claims = kinds["PersistentVolumeClaim"] + kinds["ResourceClaim"]
    print(f"{len(seeds)} sets, {kinds['Pod']} pods, {claims} claims: {different} sets differ")
    return int(different > 0)


if __name__ == "__main__":
    sys.exit(main())
