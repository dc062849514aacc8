"""The check for one victim decides as filtering all members does, with work that does not grow with the group."""

from __future__ import annotations

import random
from collections import Counter

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
from scheduler.api.topology_labels import HOSTNAME_LABEL
from scheduler.framework.per_node import NodeFilterPlugin
from scheduler.framework.status import unschedulable
from scheduler.gangs import search
from scheduler.gangs.search import GroupSearch
from scheduler.plugins.registry import IN_TREE
from tests.builders import pod_term
from tests.contrib.capacity_scheduling.quotas import quota
from tests.gangs.rig import RACK, TOGETHER, GangRig, machine, member, members, plain

QUOTAS = {"CapacityScheduling": IN_TREE["CapacityScheduling"]}
SEEDS = 25
KEYS = (HOSTNAME_LABEL, RACK)
CLAIMS = {"own-0": "ReadWriteOncePod", "own-1": "ReadWriteOncePod", "shared": "ReadWriteMany"}


class Crowd(NodeFilterPlugin):
    """Rejects every node while the cluster has six pods with the label app=b."""

    name = "Crowd"

    def __init__(self, _args, _handle):
        pass

    def filter_node(self, cycle, node):
        crowded = sum(pod.shape.labels.get("app") == "b" for pod in cycle.state.pods) >= 6
        return unschedulable("crowded") if crowded else None


def host(name, cpu, rack):
    return machine(name, cpu, rack).label({HOSTNAME_LABEL: name})


def term(choices):
    scope = choices.choice([{}, {}, {"namespaceSelector": {}}, {"namespaces": ["other"]}])
    return pod_term(choices.choice(KEYS), {"app": choices.choice("abc")}, **scope)


def spread(choices):
    return {
        "labelSelector": {"matchLabels": choices.choice([{"app": "a"}, {"app": "a"}, {"app": "b"}, {}])},
        "minDomains": choices.choice([1, 1, 4]),
        "nodeTaintsPolicy": choices.choice(["Honor", "Ignore"]),
    }


def constrained(choices, pod, kinds, chance):
    """Give a pod a label, and each kind of constraint with some chance."""
    app = choices.choice("aabc")
    edits = {
        "anti": lambda pod: pod.requires_pods(term(choices), anti=True),
        "affinity": lambda pod: pod.requires_pods(pod_term(choices.choice(KEYS), {"app": app})),
        "follower": lambda pod: pod.requires_pods(pod_term(RACK, {"app": "a"})),
        "spread": lambda pod: pod.spreads(choices.choice(KEYS), choices.choice([1, 1, 2]), **spread(choices)),
        "ports": lambda pod: pod.host_port(choices.choice([80, 81])),
        "disks": lambda pod: pod.volume("disk", iscsi={"iqn": choices.choice("xy"), "lun": 0, "targetPortal": "p"}),
        "claims": lambda pod: pod.volume("data", persistentVolumeClaim={"claimName": choices.choice(list(CLAIMS))}),
    }
    pod = pod.label(app=app)
    for kind in kinds:
        if kind in edits and choices.random() < chance:
            pod = edits[kind](pod)
    return pod


def add_claims(rig):
    for name, mode in CLAIMS.items():
        meta = {"name": name, "namespace": "default", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        rig.cluster.put(decode_as(PersistentVolume, {"metadata": {"name": name}}))
        spec = {"accessModes": [mode], "volumeName": name}
        rig.cluster.put(decode_as(PersistentVolumeClaim, {"metadata": meta, "spec": spec}))


def generated(seed, kinds):
    """Return full nodes with possible victims and nominated pods, and the pending gang "new"."""
    choices = random.Random(seed)
    rig = GangRig(plugins={**(QUOTAS if "quota" in kinds else {}), **({"Crowd": Crowd} if "custom" in kinds else {})})
    add_claims(rig)
    rig.group("old", 1, **TOGETHER)
    nodes = [f"n{index}" for index in range(choices.randint(3, 7))]
    for name in nodes:
        node = host(name, 4, choices.choice(["r1", "r1", "r2", "r2", "r3", ""]))
        rig.put(node.taint("t") if choices.random() < 0.1 else node)
        for index in range(4):
            pod = member(f"old-{name}{index}") if choices.random() < 0.1 else plain(f"{name}p{index}", index % 3)
            pod = constrained(choices, pod.on(name), kinds, 0.2)
            pod = pod.namespace("other") if choices.random() < 0.2 else pod
            rig.put(pod.terminating() if choices.random() < 0.1 else pod)
    for index in range(choices.choice([0, 0, 2])):
        rival = constrained(choices, plain(f"rival{index}", 9), kinds, 0.2).build()
        rig.state.nominations.add(rig.state.info(rival), choices.choice(nodes))
    size = choices.randint(2, 6)
    if "quota" in kinds:
        rig.cluster.put(quota("default", choices.randint(6, 16), choices.randint(8, 24)))
        rig.cluster.put(quota("other", choices.randint(0, 8)))
    rig.group("new", choices.randint(1, size), priority=9)
    templates = [constrained(choices, plain("", 9).cpu(choices.choice("112")), kinds, 0.7) for _ in range(2)]
    for index in range(size):
        pod = choices.choice(templates).set("metadata.name", f"new-{index}").uid(f"new-{index}")
        rig.put(pod.set("spec.schedulingGroup", {"podGroupName": "new"}))
    return rig


@pytest.mark.parametrize(
    "kinds",
    [
        *("amounts", "anti", "affinity follower", "spread", "spread spread", "ports disks claims", "quota", "custom"),
        "anti affinity spread ports quota",
    ],
)
async def test_each_verdict_is_that_of_filtering_all_members(monkeypatch, kinds):
    incremental, verdicts = GroupSearch.reprieve_check, Counter()

    def compared(self, assignments):
        check = incremental(self, assignments)

        def both(pods):
            expected = self.fits(assignments)
            verdicts[expected, check(pods)] += 1
            return expected

        return both

    monkeypatch.setattr(GroupSearch, "reprieve_check", compared)
    for seed in range(SEEDS):
        rig = generated(seed, kinds.split())
        await rig.step()
        assert rig.verdict("new")[1] != "SchedulerError", seed
        assert set(verdicts) <= {(True, True), (False, False)}, seed
    assert min(verdicts[True, True], verdicts[False, False]) > SEEDS


@pytest.mark.parametrize("kind", ["amounts", "anti", "affinity", "rack", "host", "ports", "quota"])
@pytest.mark.parametrize("cpu", ["2", "4"])
async def test_a_victim_costs_at_most_one_filter_run_per_member_on_its_node(monkeypatch, kind, cpu):
    size, runs, filter_node = 24, [], search.filter_node
    monkeypatch.setattr(search, "filter_node", lambda *args: runs.append(args[2]) or filter_node(*args))
    rig = GangRig(plugins=QUOTAS if kind == "quota" else None, checked=False)
    rig.cluster.put(quota("default", 4 * size, 4 * size))
    rig.put(*(host(f"n{index}", 4, f"r{index % 3}").label(all="yes") for index in range(size)))
    labels = [{"app": "new" if index % 2 else "old"} for index in range(4 * size)]
    rig.put(*(plain(f"p{index}").label(each).on(f"n{index // 4}") for index, each in enumerate(labels)))
    selector = {"matchLabels": {"app": "new"}}
    edit = {
        "anti": lambda pod: pod.requires_pods(pod_term(HOSTNAME_LABEL, {"app": "new"}), anti=True),
        "affinity": lambda pod: pod.requires_pods(pod_term("all", {"app": "new"})),
        "rack": lambda pod: pod.spreads(RACK, labelSelector=selector),
        "host": lambda pod: pod.spreads(HOSTNAME_LABEL, labelSelector=selector),
        "ports": lambda pod: pod.host_port(80),
    }.get(kind, lambda pod: pod)
    rig.group("new", size, priority=9)
    rig.put(*(edit(pod.cpu(cpu).label(app="new")) for pod in members("new", size, 9)))
    await rig.step()
    assert "found a placement" in rig.verdict("new")[2]
    assert len(runs) <= 2 * len(labels)
