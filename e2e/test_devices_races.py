"""Berth beside kube-scheduler on the same pools, and after a takeover with an outdated cache."""

import pytest

from e2e import devices
from e2e.berth import Berth, configuration, events
from e2e.device_lab import ELECTION
from e2e.faults import HELD
from e2e.rivals import OURS, SCHEDULERS, THEIRS, behind_proxy
from e2e.volcano import eventually

FIRST, SECOND = ["node-0/gpu-0"], ["node-0/gpu-1"]


def test_a_new_leader_has_current_claims_before_it_allocates(lab):
    lab.add_pool(2)
    for name in ("first", "second"):
        lab.add_claim(name)
    with Berth(lab.cluster, name="old-leader", config=configuration(leaderElection=ELECTION)) as leader:
        eventually("a leader", lambda: "Scheduling pods of" in leader.log)
        with behind_proxy(lab.cluster, OURS, leaderElection=ELECTION) as (proxy, port):
            eventually("the standby's watch", lambda: proxy.silence("GET */resourceclaims"))
            lab.add_pod("first", **devices.using("first"))
            assert lab.wait_for_devices("first") == FIRST
            assert leader.stop() == 0
            lab.add_pod("second", **devices.using("second"))
            assert lab.wait_for_devices("second") == SECOND
            assert (proxy.answers("PUT */resourceclaims/*"), lab.conflicts(port)) == ([200], 0)


@pytest.fixture(scope="class")
def rivals(device_cluster):
    """The proxy of each scheduler, and Berth's port."""
    with behind_proxy(device_cluster, OURS) as (ours, port), behind_proxy(device_cluster, THEIRS) as (theirs, _):
        yield {OURS: ours, THEIRS: theirs}, port


def race(lab, proxies, first, last):
    """Let both choose the same device, and hold back the write of `last` until the pod of `first` is bound."""
    lab.add_pool(2)
    write = proxies[last].fail(f"PUT */{lab.namespace}/resourceclaims/*/status", outcome=HELD)
    lab.add_user(last, SCHEDULERS[last])
    eventually("the allocation is on its way", write.spent)
    lab.add_user(first, SCHEDULERS[first])
    assert lab.wait_for_devices(first) == FIRST
    write.release.set()


class TestBesideKubeScheduler:
    def test_berth_gives_way_before_binding_if_kube_scheduler_writes_first(self, lab, rivals):
        race(lab, rivals[0], THEIRS, OURS)
        assert (lab.wait_for_devices(OURS), lab.wait_for_devices(THEIRS)) == (SECOND, FIRST)
        lab.wait_for_event(OURS, "lost a race with another claim")

    def test_berth_reports_the_device_if_kube_scheduler_writes_last(self, lab, rivals):
        proxies, port = rivals
        race(lab, proxies, OURS, THEIRS)
        assert lab.wait_for_devices(OURS) == lab.wait_for_devices(THEIRS) == FIRST
        for name in (OURS, THEIRS):
            lab.wait_for_event(name, f"DeviceAllocatedTwice: device {lab.driver}/node-0/gpu-0 is allocated to more")
        warnings = [event for event in events(lab.cluster, lab.namespace) if event["reason"] == "DeviceAllocatedTwice"]
        assert {(event["type"], event["regarding"]["kind"]) for event in warnings} == {("Warning", "ResourceClaim")}
        assert lab.conflicts(port) == 1
