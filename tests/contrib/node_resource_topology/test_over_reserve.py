"""The over-reserve cache."""

import asyncio

import msgspec
import pytest

from scheduler.contrib.node_resource_topology.fingerprint import fingerprint
from tests.contrib.node_resource_topology.numa import Cluster, cpus, pod, topology

FULL, STALE = "cannot align container", "invalid node topology data"
ASKING = pod(cpus(3))


def counting(*names, free=(1, 4), **attributes):
    """The topology that an exporter writes once it has seen these pods."""
    attributes["nodeTopologyPodsFingerprint"] = fingerprint(("default", name) for name in names)
    return topology(*(cpus(amount, "8Gi") for amount in free), **attributes)


def cached(**cache):
    """A node with two cells of 4 CPUs, on which the pod "first" was just placed with 3."""
    cluster = Cluster(counting(free=(4, 4)), cacheResyncPeriodSeconds=5, cache=cache)
    cluster.first = cluster.place(pod(cpus(3), name="first", phase="Pending"))
    return cluster


def start(cluster):
    cluster.put(pod(cpus(3), name="first", phase="Running"))


def after_resync(cluster):
    cluster.message(ASKING)
    assert cluster.plugin.ledger.resync() == 5
    return cluster.message(ASKING)


def test_a_reserved_pod_counts_in_every_cell_until_it_is_unreserved():
    cluster = cached()
    assert (cluster.message(ASKING), cluster.message(pod(cpus(1)))) == (FULL, "")
    cluster.plugin.unreserve(cluster.first, "n")
    assert cluster.message(ASKING) == ""


def test_only_a_matching_fingerprint_resyncs_and_retries_the_waiting_pods():
    cluster = cached()
    start(cluster)
    for manifest in (counting(), counting("first", "other"), topology(cpus(1), cpus(4))):
        cluster.publish(manifest)
        assert (after_resync(cluster), cluster.activated) == (FULL, [])
    cluster.publish(counting("first"))
    assert cluster.message(ASKING) == FULL
    assert (after_resync(cluster), cluster.activated) == ("", ["default/p"])


def test_a_node_that_rejected_nothing_is_not_resynced():
    cluster = cached()
    start(cluster)
    cluster.publish(counting("first"))
    cluster.plugin.ledger.resync()
    assert cluster.message(ASKING) == FULL


def test_a_pod_that_has_not_started_keeps_its_reservation():
    cluster = cached()
    assert (after_resync(cluster), cluster.activated) == (FULL, [])
    cluster.publish(counting(free=(5, 5)))
    assert after_resync(cluster) == FULL


def test_a_deleted_pod_loses_its_reservation_at_the_next_resync():
    cluster = cached()
    cluster.state.remove_pod("first")
    assert cluster.message(ASKING) == FULL
    assert after_resync(cluster) == ""


def test_a_match_is_dropped_if_the_pods_change_before_the_next_attempt():
    cluster = cached()
    cluster.message(ASKING)
    with cluster.state.what_if() as trial:
        trial.remove(cluster.state.pods.get("first"))
        cluster.plugin.ledger.resync()
    start(cluster)
    assert cluster.message(ASKING) == FULL


@pytest.mark.parametrize(
    ("method", "published", "names"),
    [
        ("Autodetect", "all", ["first", "shared"]),
        ("Autodetect", "with-exclusive-resources", ["first"]),
        ("All", "with-exclusive-resources", ["first", "shared"]),
        ("OnlyExclusiveResources", "all", ["first"]),
    ],
)
def test_the_resync_method_selects_the_pods(method, published, names):
    cluster = cached(resyncMethod=method)
    start(cluster)
    cluster.put(pod({}, name="shared", phase="Running"))
    cluster.publish(counting(*names, nodeTopologyPodsFingerprintMethod=published))
    assert after_resync(cluster) == ""


@pytest.mark.parametrize(("mode", "expected"), [("Dedicated", ""), ("Shared", FULL)])
def test_an_annotated_fingerprint_covers_all_pods_of_the_informer_mode(mode, expected):
    cluster, manifest = cached(resyncMethod="OnlyExclusiveResources", informerMode=mode), topology(cpus(4))
    start(cluster)
    cluster.put(pod({}, name="lost", phase="Unknown"))
    value = fingerprint([("default", "first"), ("default", "lost")])
    manifest["metadata"]["annotations"] = {"topology.node.k8s.io/fingerprint": value}
    cluster.publish(manifest)
    assert after_resync(cluster) == expected


@pytest.mark.parametrize(
    ("mode", "requests", "expected"),
    [
        ("All", {}, STALE),
        ("None", cpus(1), ""),
        ("OnlyExclusiveResources", {}, ""),
        ("OnlyExclusiveResources", cpus(1), STALE),
    ],
)
def test_a_foreign_pod_closes_its_node_until_a_resync(mode, requests, expected):
    cluster = cached(foreignPodsDetect=mode)
    start(cluster)
    cluster.put(pod(requests, name="alien", schedulerName="other", phase="Running"))
    assert cluster.message(pod(cpus(1))) == expected
    cluster.publish(counting("first", "alien"))
    assert after_resync(cluster) == ""


@pytest.mark.parametrize(("scope", "expected"), [("All", ""), ("OnlyResources", FULL)])
def test_a_new_policy_needs_no_fingerprint(scope, expected):
    cluster = cached(resyncScope=scope)
    cluster.publish(topology(cpus(1), policy="none"))
    assert after_resync(cluster) == expected


def test_a_standby_follows_the_objects():
    cluster = Cluster(counting(), cacheResyncPeriodSeconds=5)
    assert cluster.message(ASKING) == ""
    cluster.publish(counting("placed-by-the-leader", free=(1, 1)))
    assert cluster.message(ASKING) == FULL


def test_invalid_and_deleted_objects_apply_at_once():
    cluster = cached()
    cluster.publish(topology({"cpu": "?"}))
    assert after_resync(cluster) == STALE
    cluster.publish(counting(free=(4, 4)))
    assert cluster.message(ASKING) == FULL
    cluster.withdraw("n")
    assert after_resync(cluster) == ""


async def test_the_first_attempt_starts_resyncs_which_work_in_batches():
    names, tasks, retried = [f"n{index}" for index in range(150)], [], asyncio.Event()
    cluster = Cluster(*(counting(name, name=name) for name in names))
    cluster.handle = msgspec.structs.replace(
        cluster.handle, spawn=lambda work: tasks.append(asyncio.create_task(work)), activate=lambda _: retried.set()
    )
    cluster.plugin = cluster.new_plugin(cacheResyncPeriodSeconds=3600)
    for name in names:
        cluster.put(pod({}, name=name, schedulerName="other", phase="Running"), name)
    assert set(cluster.messages(ASKING).values()) == {STALE}
    while STALE in cluster.messages(ASKING).values():
        await retried.wait()
        retried.clear()
    assert len(tasks) == 1
