"""Slow extenders do not cost the leader its lease, and a stuck leader gives the lease up."""

import threading

import pytest

from e2e.berth import Berth, configuration, events, overcommitted, placements, pod
from e2e.controlplane import wait_until
from tests.fakes.extender import FakeExtender, names_of

pytestmark = pytest.mark.usefixtures("rights")


@pytest.fixture
def respond():
    """The event that the extender waits for before it responds."""
    return threading.Event()


@pytest.fixture
def extender(respond):
    def first_node(request):
        respond.wait()
        return {"NodeNames": [min(names_of(request))]}

    with FakeExtender(filter=first_node) as running:
        yield running
        respond.set()


def start(control_plane, extender, *flags, **fields):
    config = configuration(
        leaderElection={"leaderElect": True, "leaseDuration": "8s", "renewDeadline": "6s", "retryPeriod": "500ms"},
        extenders=[{"urlPrefix": extender.url, "filterVerb": "filter", "nodeCacheCapable": True, **fields}],
    )
    return Berth(control_plane, *flags, name="slow-attempts", config=config)


def lease(control_plane):
    return control_plane.api.get("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/berth")["spec"]


def wait_for_renewals(control_plane, berth, number):
    renewals = set()

    def renewed():
        assert (berth.get("/livez")[0], berth.get("/readyz")[0]) == (200, 200)
        renewals.add(lease(control_plane)["renewTime"])
        return len(renewals) > number

    wait_until(f"{number} lease renewals", renewed)


def test_lease_probes_and_watches_continue_while_an_extender_is_slow(
    control_plane, add_nodes, emptied, extender, respond
):
    first, second = sorted(add_nodes(2, cpu="1"))
    with start(control_plane, extender, httpTimeout="50s") as berth:
        control_plane.api.create(pod("slow", emptied, cpu="1"))
        wait_until("the extender is called", lambda: extender.asked)
        control_plane.api.create(pod("foreign", emptied, cpu="1", scheduler="other", nodeName=first))
        wait_for_renewals(control_plane, berth, 13)
        respond.set()
        assert wait_until("the pod is bound", lambda: placements(control_plane, emptied)["slow"]) == second
        assert berth.stop() == 0
    assert overcommitted(control_plane) == {}
    assert events(control_plane, emptied, "slow")[0]["note"].endswith("changed during the attempt: Insufficient cpu")


def test_pods_are_bound_past_a_hung_ignorable_extender(control_plane, nodes, emptied, extender):
    with start(control_plane, extender, httpTimeout="4s", ignorable=True) as berth:
        for number in range(3):
            control_plane.api.create(pod(f"web-{number}", emptied))
        wait_until("the extender is called", lambda: extender.asked)
        wait_for_renewals(control_plane, berth, 13)
        wait_until("all pods are bound", lambda: all(placements(control_plane, emptied).values()))
        assert berth.stop() == 0


def test_a_stuck_leader_releases_the_lease_and_exits(control_plane, nodes, emptied, extender):
    with start(control_plane, extender, "--stall-timeout=5s", httpTimeout="1h") as berth:
        control_plane.api.create(pod("stuck", emptied))
        assert berth.wait() == 1
        assert "a scheduling attempt did not end within 5s" in berth.log
    assert not lease(control_plane).get("holderIdentity")
    assert placements(control_plane, emptied) == {"stuck": ""}
