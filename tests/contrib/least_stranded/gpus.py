"""Generated GPU clusters and workloads, as manifests."""

import random

import yaml

from e2e.perf import packing
from e2e.perf.packing import Pod
from scheduler import sdk

RECOMMENDED = yaml.safe_load(packing.RECOMMENDED.read_text(encoding="utf-8"))
WHOLE_MIX = {Pod(4000, 8192, 1, 1000, ""): 8, Pod(20000, 8192, 1, 1000, ""): 6, Pod(16000, 8192, 0, 0, ""): 8}
WHOLE_MIX |= {Pod(16000, 8192, 2, 1000, ""): 2, Pod(80000, 8192, 8, 1000, ""): 1}
SHARED_MIX = WHOLE_MIX | {Pod(2000, 1024, 1, share, ""): 6 for share in (250, 400, 600)}


def machine(name, gpus=8, cores=96, model="a"):
    return {"sn": name, "cpu_milli": 1000 * cores, "memory_mib": 262144, "gpu": gpus, "model": model}


def job(gpus, cores=1, share=1000, models=""):
    return Pod(1000 * cores, 1024, gpus, share, models)


def manifests(nodes, pods, *, shared=False, on=None, gated=()):
    """Pods are named p000000 and so on. `on` has the node of some by index, and `gated` are indices too."""
    items = [packing.manifest(index, pod, shared=shared) for index, pod in enumerate(pods)]
    for index, name in (on or {}).items():
        items[index]["spec"]["nodeName"] = name
    for index in gated:
        items[index]["spec"]["schedulingGates"] = [{"name": "later"}]
    return [*packing.cluster(nodes, pods, shared=shared), *items]


def placed(items, config=RECOMMENDED, **options):
    """Return each attempted pod's node by index."""
    decisions = sdk.simulate(items, config=config, **options)
    assert not [each.message for each in decisions.values() if each.status == "Error"]
    return {int(key.removeprefix("default/p")): each.node for key, each in decisions.items()}


def saturating(mix, gpus, seed):
    rng, pods, left = random.Random(seed), [], 1000 * gpus
    while left > 0:
        pods += rng.choices(list(mix), list(mix.values()))
        left -= pods[-1].gpus * pods[-1].share
    return pods
