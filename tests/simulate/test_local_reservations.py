"""A local evaluation respects the reservations of other schedulers, and a simulation ignores all."""

from __future__ import annotations

from functools import partial

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import Node, Pod
from scheduler.api.reservation import KEY, taint_for
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.explain.reported import reported_groups
from scheduler.explain.text.pending import waiting
from scheduler.explain.views import Pending
from scheduler.simulate.inputs.collection import RESERVATIONS_IGNORED
from scheduler.simulate.inputs.decoding import decode_declared
from scheduler.simulate.inputs.live import Live
from scheduler.simulate.inputs.manifests import read_manifests
from scheduler.simulate.local_explain import LocalCluster
from scheduler.simulate.volcano.local import LocalInput, simulation_of
from tests.builders import pod
from tests.explain.text.test_groups import lines
from tests.fakes.reserved import FACT, HOLDER, UID, reserved
from tests.gangs.explain import inputs
from tests.gangs.explain.conftest import berth

__all__ = ["berth"]

KUBE = "default-scheduler"
WEB = pod("web").cpu("1").scheduler(KUBE).build()
OBJECTS = [reserved("n1").build(), HOLDER.build(), WEB]


def config(*names):
    if not names:
        return None
    profiles = [{"schedulerName": name} for name in names]
    kind = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    return load_config({**kind, "profiles": profiles}, source="config.yaml", feature_gates=FeatureGates())


def reserved_manifest(owner="berth"):
    return inputs.node("n1", 4, taints=[{"key": KEY, "value": taint_for(owner, UID).value, "effect": "NoSchedule"}])


@pytest.mark.parametrize("profiles", [(), ("berth",), ("other",)])
class TestPods:
    def test_only_the_owners_pods_ignore_a_reservation(self, profiles):
        cluster = LocalCluster(OBJECTS, {KUBE, "berth"}, config(*profiles))
        for _ in range(2):
            assert cluster.pod(WEB).evaluation.why_not.facts == (FACT,)
            assert cluster.pod(HOLDER.build()).evaluation.decision.feasible.names == ("n1",)

    def test_pending_names_the_holder(self, profiles):
        groups = LocalCluster(OBJECTS, {KUBE, "berth"}, config(*profiles)).pending(reported_groups(OBJECTS[1:]))
        found = {group.example: (group.plugins, group.facts) for group in groups}
        assert found == {"bank/urgent": ((), ()), "default/web": (("TaintToleration",), (FACT,))}
        assert f"{FACT}." in lines(waiting(Pending(time="", total=2, queues={}, groups=tuple(groups))))


def test_the_profiles_of_one_configuration_share_their_reservations():
    packed = pod("packed").scheduler("binpack").build()
    cluster = LocalCluster([*OBJECTS, packed], {"binpack"}, config("berth", "binpack"))
    assert cluster.pod(packed).evaluation.decision.feasible.names == ("n1",)


@pytest.mark.parametrize(("names", "keys"), [((), [KEY]), (("berth",), [])])
def test_a_prepared_simulation_keeps_all_reservations_unless_it_is_given_a_scheduler(monkeypatch, names, keys):
    async def read_cluster(*_, **__):
        return Live(OBJECTS)

    async def read_kinds(*_):
        return [], []

    monkeypatch.setattr("scheduler.simulate.volcano.local.read_cluster", read_cluster)
    monkeypatch.setattr("scheduler.simulate.volcano.local.read_kinds", read_kinds)
    found = LocalInput([], ("", ""), print)
    build = partial(simulation_of, config("berth"), FeatureGates(), None, "volcano")
    nodes = found.prepared(build, found.world((), "volcano"), *names).scheduler.state.nodes
    assert [taint.key for taint in nodes.node(nodes.rows["n1"]).spec.taints] == keys


@pytest.mark.parametrize("kind", inputs.KINDS)
class TestGangs:
    @pytest.fixture
    def explain(self, berth, monkeypatch, kind):
        """Explain a gang of two pods in a cluster whose only node a scheduler has reserved."""

        def run(owner):
            group, *members = inputs.gang(kind, "g", 2)
            objects = [decode_as(Node, reserved_manifest(owner)), *(decode_as(Pod, one) for one in members)]

            async def read_cluster(*_, **__):
                return Live([*objects, HOLDER.cpu("9").scheduler(owner).build()])

            async def read_kinds(_kubeconfig, _context, kinds):
                return [decode_declared("the cluster", group, kinds)], []

            async def connection_of(_flags):
                return None

            monkeypatch.setattr("scheduler.simulate.volcano.local.read_cluster", read_cluster)
            monkeypatch.setattr("scheduler.simulate.volcano.local.read_kinds", read_kinds)
            monkeypatch.setattr("scheduler.cli.remote.connection_of", connection_of)
            return berth.json("explain", "podgroup", "default/g", "--from-cluster")

        return run

    def test_a_gang_is_told_of_another_schedulers_reservation(self, berth, explain):
        view = explain("second")
        assert FACT.replace("berth", "second") in view["facts"]
        assert list(inputs.helps(view)) == ["addNode"]
        assert KEY not in berth.out
        assert RESERVATIONS_IGNORED not in berth.err

    def test_a_gang_ignores_its_own_schedulers_reservation(self, explain, kind):
        assert explain("volcano" if kind == inputs.VOLCANO else "berth")["result"] == "Admitted"

    def test_files_are_explained_without_reservations(self, berth, kind):
        assert berth.explain([reserved_manifest("second"), *inputs.gang(kind, "g", 2)])["result"] == "Admitted"
        assert RESERVATIONS_IGNORED in berth.err


class TestSimulations:
    def test_pods_use_reserved_nodes_and_their_copies(self, berth):
        second = {**reserved_manifest(), "metadata": {"name": "n2"}}
        path = berth.file([reserved_manifest(), second, *(inputs.pod(name, 4, schedulerName=KUBE) for name in "abc")])
        decisions = berth.json("simulate", "-f", path, "--add-nodes", "1=n1")["decisions"]
        assert len({one["node"] for one in decisions if one["node"]}) == 3
        assert berth.err.count(RESERVATIONS_IGNORED) == 1

    def test_a_daemon_set_gets_a_pod_on_a_reserved_node(self, berth):
        template = {"metadata": {"labels": {"app": "agent"}}, "spec": inputs.pod("agent")["spec"]}
        spec = {"selector": {"matchLabels": {"app": "agent"}}, "template": template}
        daemons = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent"}, "spec": spec}
        decisions = berth.json("simulate", "-f", berth.file([reserved_manifest(), daemons]))["decisions"]
        assert [one["node"] for one in decisions] == ["n1"]

    def test_an_input_without_reservations_gets_no_note(self, berth):
        assert berth.json("simulate", "-f", berth.file([inputs.node("n1"), inputs.pod("a")]))["decisions"]
        assert RESERVATIONS_IGNORED not in berth.err

    @pytest.mark.parametrize("flags", [(), ("--anonymize",)])
    def test_a_snapshot_keeps_only_the_other_taints(self, berth, tmp_path, flags):
        manifest, target = reserved_manifest(), str(tmp_path / "s.tar.zst")
        manifest["spec"]["taints"].append({"key": "gpu", "effect": "NoExecute"})
        assert berth.run("simulate", "-f", berth.file([manifest]), "--snapshot", target, *flags) == 0
        assert RESERVATIONS_IGNORED in berth.err
        saved = read_manifests([target])
        assert ([taint.effect for taint in saved.objects[0].spec.taints], saved.reserved) == (["NoExecute"], [])
