"""Berth beside the real kube-scheduler on the same nodes."""

import re
from types import SimpleNamespace

import pytest

from e2e import berth, device_lab, node_race, races
from e2e.barriers import wait_for_permission
from e2e.faults import HELD, Refusal
from e2e.rivals import OURS, SCHEDULERS, THEIRS, behind_proxy, staged
from e2e.volcano import eventually

LOST = "changed before the bind"


def overcommits(stage, port):
    """Read berth_node_overcommits_total as the default service account of the stage's namespace."""
    account = {"kind": "ServiceAccount", "name": "default", "namespace": stage.namespace}
    header = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding"}
    role = {"kind": "ClusterRole", "name": "system:monitoring"}
    stage.create({**header, "metadata": {"name": stage.namespace}, "roleRef": role, "subjects": [account]})
    wait_for_permission(stage.cluster, f"system:serviceaccount:{stage.namespace}:default", verb="get", path="/metrics")
    status, text = berth.get(port, "/metrics", stage.cluster.service_account_token(stage.namespace, "default"))
    assert status == 200, text
    return int(re.search(r"^berth_node_overcommits_total (\d+)", text, re.MULTILINE)[1])


@pytest.fixture(scope="class")
def schedulers(contested):
    with (
        behind_proxy(contested, OURS, flags=["--yield-timeout=90s"]) as (ours, port),
        behind_proxy(contested, THEIRS) as (theirs, _),
    ):
        yield {OURS: ours, THEIRS: theirs}, port


@pytest.fixture
def stage(contested, schedulers):
    """Berth's stage, whose node has two units."""
    with staged(contested, schedulers[0], ["case"]) as stages:
        yield stages["case"][OURS]


def add_rival(stage):
    manifest = stage.pod("rival", units="2")
    manifest["spec"]["schedulerName"] = SCHEDULERS[THEIRS]
    stage.create(manifest)


class TestBehindProxies:
    def test_a_retry_is_not_sent_once_the_room_is_gone(self, stage):
        binding = f"POST */{stage.namespace}/pods/p/binding"
        busy = stage.fail(binding, outcome=Refusal(code=429, retry_after="1"), times=1000)
        stage.create(stage.pod("p"))
        eventually("the bind is being retried", lambda: busy.hits)
        add_rival(stage)
        eventually("the bind is aborted", lambda: any(LOST in event["note"] for event in stage.events("p")))
        eventually("the pod is pending", lambda: "0/" in str(stage.read("p")["status"].get("conditions")))
        assert (stage.read("rival")["spec"]["nodeName"], stage.read("p")["spec"].get("nodeName")) == (stage.node, None)

    def test_berth_yields_to_a_bind_in_flight(self, stage, schedulers, capsys):
        proxies, port = schedulers
        held = proxies[THEIRS].fail(f"POST */{stage.namespace}/pods/rival/binding", outcome=HELD)
        add_rival(stage)
        eventually("kube-scheduler has chosen the node", held.spent)
        stage.create(stage.pod("p"))
        running = SimpleNamespace(port=port)

        def explanation():
            text = device_lab.explain(stage.cluster, running, f"{stage.namespace}/p", capsys)
            return "is pending and yielding to default-scheduler" in text and text

        assert f"/p would go to {stage.node}" in eventually("it yields", explanation)
        held.release.set()
        eventually("the bind is aborted", lambda: any(LOST in event["note"] for event in stage.events("p")))
        assert (stage.read("rival")["spec"]["nodeName"], stage.read("p")["spec"].get("nodeName")) == (stage.node, None)

    def test_an_overcommit_is_reported(self, stage, schedulers):
        held = stage.fail(f"POST */{stage.namespace}/pods/p/binding", outcome=HELD)
        stage.create(stage.pod("p"))
        eventually("the bind is on its way", held.spent)
        add_rival(stage)
        stage.wait_event("rival", "Scheduled")
        held.release.set()
        stage.wait_event("p", "NodeOvercommitted")
        eventually("an event on the node", lambda: berth.events(stage.cluster, "default", stage.node))
        assert overcommits(stage, schedulers[1]) == 1


@pytest.mark.parametrize(("yield_timeout", "overcommitted"), [("", 0), ("0", 2)], ids=["default", "control"])
def test_as_the_chart_starts_it(vacant, yield_timeout, overcommitted):
    """Both get pods for the same room, while kube-scheduler's binds are held. Only yielding avoids the overcommit."""
    cluster = vacant
    cluster.add_nodes(2, cpu="1")
    flags = [f"--yield-timeout={yield_timeout}"] if yield_timeout else []
    with behind_proxy(cluster, THEIRS) as (proxy, _), races.as_the_chart_starts_it(cluster, *flags) as ours:
        eventually("Berth leads", lambda: "Scheduling pods of" in ours.log)
        held = proxy.fail("POST */binding", outcome=HELD, times=2)
        theirs = SCHEDULERS[THEIRS]
        cluster.api.create_all(berth.pod(f"theirs-{n}", "default", cpu="1", scheduler=theirs) for n in range(2))
        eventually("kube-scheduler has chosen the nodes", held.spent)
        cluster.api.create_all(berth.pod(f"ours-{n}", "default", cpu="1") for n in range(2))
        cluster.api.create(berth.pod("small", "default", cpu="0"))
        bound = lambda: sum(map(bool, berth.placements(cluster, "default").values()))  # noqa: E731
        eventually("Berth has decided", lambda: bound() >= 1 + overcommitted)
        held.release.set()
        pods = "/api/v1/namespaces/default/pods"
        eventually("all are decided", lambda: all(map(node_race.is_decided, cluster.api.list(pods))))
        assert (bound(), len(berth.overcommitted(cluster))) == (3 + overcommitted, overcommitted)
