"""Measure how often Berth and kube-scheduler allocate the same device when both get pods at the same time."""

from __future__ import annotations

import argparse
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path

from e2e import berth, devices, tools
from e2e.barriers import wait_for_nodes
from e2e.chart import Helm
from e2e.device_lab import Lab, control_plane
from e2e.rivals import SCHEDULERS
from e2e.volcano import eventually

_NODES, _DEVICES_PER_NODE = 50, 8


def measure(lab: Lab, nodes: list[str], pods: int, rate: float) -> str:
    """Create pods for the two schedulers in turn, `rate` a second or all at once, and describe the result."""
    for node in nodes:
        lab.add_pool(_DEVICES_PER_NODE, node)
    schedulers = list(SCHEDULERS.values())
    manifests = []
    for number in range(pods):
        lab.add_claim(name := f"pod-{number}")
        manifests.append(berth.pod(name, lab.namespace, scheduler=schedulers[number % 2], **devices.using(name)))
    if rate:
        for manifest in manifests:
            lab.api.create(manifest)
            time.sleep(1 / rate)
    else:
        lab.api.create_all(manifests)
    eventually("all pods are bound", lambda: lab.bound("pod") == pods)
    scheduler_of = {each["metadata"]["name"]: each["spec"]["schedulerName"] for each in manifests}
    writers = defaultdict(list)
    for claim in sorted(lab.api.list(lab.claims), key=lambda claim: int(claim["metadata"]["resourceVersion"])):
        for device in devices.allocated(claim):
            writers[device].append(scheduler_of[claim["metadata"]["name"]])
    events = berth.events(lab.cluster, lab.namespace)
    gave_way = {event["regarding"]["name"] for event in events if "lost a race" in event["note"]}
    twice = Counter(names[-1] for names in writers.values() if len(names) > 1)
    return (
        f"{len(gave_way)} of Berth's pods gave way; devices that stayed allocated twice, by last writer: {dict(twice)}"
    )


def main() -> None:
    """Run the command line."""
    parser = argparse.ArgumentParser(prog="python -m e2e.device_race", description=__doc__)
    parser.add_argument("--rates", type=float, nargs="+", default=[0, 20], help="pods a second; 0 is a burst")
    options = parser.parse_args()
    pods = _NODES * _DEVICES_PER_NODE * 3 // 4
    with tempfile.TemporaryDirectory() as home, control_plane(Helm(str(tools.binary("helm")), Path(home))) as cluster:
        nodes = cluster.add_nodes(_NODES, prefix="gpu", cpu="64")
        cluster.start_kube_scheduler()
        with berth.Berth(cluster):
            wait_for_nodes(cluster, nodes[0], *SCHEDULERS.values())
            for number, rate in enumerate(options.rates):
                lab = Lab(cluster, f"race-{number}")
                print(f"{pods} pods, rate {rate or 'burst'}: {measure(lab, nodes, pods, rate)}", flush=True)
                lab.clear()


if __name__ == "__main__":
    main()
