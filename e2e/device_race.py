"""Measure how often Berth and kube-scheduler allocate the same device when both get pods at the same time."""

from __future__ import annotations

import tempfile
from collections import Counter, defaultdict
from pathlib import Path

from e2e import berth, devices, races, tools
from e2e.chart import Helm
from e2e.device_lab import Lab, control_plane
from e2e.rivals import SCHEDULERS
from e2e.volcano import eventually

_NODES, _DEVICES_PER_NODE = 50, 8


def measure(lab: Lab, nodes: list[str], pods: int, rate: float) -> tuple[int, str]:
    """Create pods for the two schedulers in turn. Return the number of devices allocated twice, and a remark."""
    for node in nodes:
        lab.add_pool(_DEVICES_PER_NODE, node)
    schedulers = list(SCHEDULERS.values())
    manifests = []
    for number in range(pods):
        lab.add_claim(name := f"pod-{number}")
        manifests.append(berth.pod(name, lab.namespace, scheduler=schedulers[number % 2], **devices.using(name)))
    races.create(lab.cluster, manifests, rate)
    eventually("all pods are bound", lambda: lab.bound("pod") == pods)
    scheduler_of = {each["metadata"]["name"]: each["spec"]["schedulerName"] for each in manifests}
    writers = defaultdict(list)
    for claim in sorted(lab.api.list(lab.claims), key=lambda claim: int(claim["metadata"]["resourceVersion"])):
        for device in devices.allocated(claim):
            writers[device].append(scheduler_of[claim["metadata"]["name"]])
    events = berth.events(lab.cluster, lab.namespace)
    gave_way = {event["regarding"]["name"] for event in events if "lost a race" in event["note"]}
    twice = Counter(names[-1] for names in writers.values() if len(names) > 1)
    return twice.total(), f"by last writer: {dict(twice)}; {len(gave_way)} of Berth's pods gave way"


def main() -> None:
    """Run the command line."""
    options = races.parse_options("e2e.device_race", __doc__)
    pods = _NODES * _DEVICES_PER_NODE * 3 // 4
    with tempfile.TemporaryDirectory() as home, control_plane(Helm(str(tools.binary("helm")), Path(home))) as cluster:
        nodes = cluster.add_nodes(_NODES, prefix="gpu", cpu="64")

        def run(name: str, rate: float) -> tuple[int, str]:
            lab = Lab(cluster, name)
            result = measure(lab, nodes, pods, rate)
            lab.clear()
            eventually("the devices are free", lambda: not any(map(devices.allocated, lab.api.list(lab.claims))))
            return result

        with races.both_schedulers(cluster, nodes[0], kube_qps=options.kube_qps, yield_timeout=options.yield_timeout):
            races.report(options, "devices allocated twice", run)


if __name__ == "__main__":
    main()
