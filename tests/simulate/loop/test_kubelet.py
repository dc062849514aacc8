"""Pods that have a node and cannot start."""

import pytest

from tests.simulate.loop.clusters import manifest, node, running, stored, workload

DATA = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
CSI = {"csi": {"driver": "disk", "volumeHandle": "h"}}


def disk(mode="ReadWriteOnce", source=CSI, driver=None):
    common = {"accessModes": [mode], "storageClassName": ""}
    volume = {**common, **source, "capacity": {"storage": "1Gi"}, "claimRef": {"namespace": "default", "name": "data"}}
    claim = {**common, "volumeName": "pv", "resources": {"requests": {"storage": "1Gi"}}}
    bound = {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
    return [
        stored("v1", "PersistentVolume", "pv", volume),
        stored("v1", "PersistentVolumeClaim", "data", claim, metadata=bound),
        *([] if driver is None else [stored("storage.k8s.io/v1", "CSIDriver", "disk", driver)]),
    ]


def rollout(simulate, storage, strategy=None, room=1):
    dump = [node("a", room), node("b", 1), *storage, *workload("Deployment", "wiki", "a", strategy, **DATA)]
    return simulate(dump, apply=[manifest("Deployment", "wiki", spec=strategy, image="new", **DATA)])


@pytest.mark.parametrize(
    ("storage", "stuck"),
    [
        (disk(driver={"attachRequired": True}), True),
        (disk(driver={"storageCapacity": False}), True),
        (disk(source={"awsElasticBlockStore": {"volumeID": "vol-1"}}), True),
        (disk(driver={"attachRequired": False}), False),
        (disk("ReadWriteMany", driver={"attachRequired": True}), False),
        (disk(source={"nfs": {"server": "s", "path": "/"}}), False),
    ],
)
def test_a_surge_pod_cannot_attach_the_disk_of_the_old_pod(simulate, storage, stuck):
    end = rollout(simulate, storage)
    assert (end.fails, list(end.fates.values()), end.available) == (
        stuck,
        ["NotStarted" if stuck else "b"],
        {"wiki": 1},
    )
    for kind in ("NotStarted", "StuckRollout"):
        assert end.messages(kind).endswith("the ReadWriteOnce claim data is attached to a for wiki-0") == stuck


def test_an_unknown_driver_is_assumed_to_attach(simulate):
    assert "unless its driver sets attachRequired: false" in rollout(simulate, disk()).messages("NotStarted")


@pytest.mark.parametrize("strategy", [{"type": "Recreate"}, {"rollingUpdate": {"maxUnavailable": 1}}])
def test_the_new_pod_starts_once_the_old_one_is_gone(simulate, strategy):
    end = rollout(simulate, disk(), {"strategy": strategy})
    assert (end.fails, end.available) == (False, {"wiki": 1})


def test_pods_on_one_node_share_the_disk(simulate):
    end = simulate([node("a", 2), node("b", 2), *disk()], apply=[manifest("Deployment", "wiki", 4, **DATA)])
    assert (end.available, sorted(end.fates.values()).count("NotStarted")) == ({"wiki": 2}, 2)


def test_a_drained_pod_takes_its_disk_along(simulate):
    end = simulate([node("a"), node("b"), *disk(), *workload("Deployment", "wiki", "a", **DATA)], "--drain=a")
    assert (end.fails, end.fates) == (False, {"wiki-0": "b"})


PORT = [{"name": "main", "image": "app", "ports": [{"containerPort": 80, "hostPort": 80}]}]


@pytest.mark.parametrize(
    ("pod", "started", "reason"),
    [
        ({"nodeName": "a"}, 2, ""),
        ({"nodeName": "a", "cpu": 2}, 1, "OutOfcpu"),
        ({"nodeName": "a", "containers": PORT}, 1, "NodePorts"),
        ({"nodeName": "a", "nodeSelector": {"no": "label"}}, 0, "NodeAffinity"),
        ({"nodeName": "b"}, 0, "TaintToleration"),
        ({"nodeName": "c"}, 0, "no such node"),
    ],
)
def test_the_kubelet_checks_pods_that_bypass_the_scheduler(simulate, pod, started, reason):
    nodes = [
        node("a", taints=[{"key": "k", "effect": "NoSchedule"}]),
        node("b", taints=[{"key": "k", "effect": "NoExecute"}]),
    ]
    end = simulate([*nodes, running("old", "a")], apply=[manifest("Deployment", "pinned", 2, **pod)])
    assert list(end.fates.values()) == ["a"] * started + ["NotStarted"] * (2 - started)
    assert (end.fails, end.available) == (bool(reason), {"pinned": started})
    assert end.messages("NotStarted").endswith(reason)


def test_a_rejected_pod_leaves_its_room_to_others(simulate):
    apply = [manifest("Deployment", "pinned", nodeName="a", cpu=5), manifest("Deployment", "web", cpu=4)]
    assert simulate([node("a")], apply=apply).available == {"pinned": 0, "web": 1}


@pytest.mark.parametrize(("unavailable", "fails"), [(0, True), (1, False)])
def test_a_pinned_rollout_needs_the_room_of_its_old_pod(simulate, unavailable, fails):
    spec = {"strategy": {"rollingUpdate": {"maxUnavailable": unavailable}}}
    dump = [node("a", 1), node("b"), *workload("Deployment", "pinned", "a", spec, nodeName="a")]
    end = simulate(dump, apply=[manifest("Deployment", "pinned", spec=spec, image="new", nodeName="a")])
    assert (end.fails, end.available) == (fails, {"pinned": 1})


def test_a_pinned_pod_does_not_survive_its_node(simulate):
    end = simulate([node("a"), node("b"), *workload("Deployment", "pinned", "a", nodeName="a")], "--without-node=a")
    assert (end.fails, end.fates) == (True, {"pinned-0": "NotStarted"})
