"""Applying the printed advice starts a gang of each kind on the real API server."""

import itertools
import json
import shlex

import pytest

from e2e import berth, volcano
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.gangs import manifests
from e2e.gangs.scenarios import GATES
from e2e.test_coscheduling import CRDS
from e2e.test_kubectl import kubectl  # noqa: F401 (fixture)
from e2e.volcano import install_crds
from scheduler.cli.main import main
from tests.gangs.explain import inputs
from tests.gangs.explain.inputs import COSCHEDULING, FLAGS, KINDS, KUBERNETES, VOLCANO

pytestmark = pytest.mark.timeout(300)

NUMBERS = itertools.count()
PLUGINS = {"multiPoint": {"enabled": [{"name": "Coscheduling"}]}, "queueSort": {"disabled": [{"name": "PrioritySort"}]}}


@pytest.fixture(scope="module")
def running():
    """Yield a control plane, and one Berth that schedules all three kinds."""
    options = Options(
        feature_gates=dict.fromkeys(GATES, True),
        runtime_config={manifests.GROUPS: "true"},
        disable_admission=("TaintNodesByCondition", "PodGroupProtection", "ServiceAccount"),
    )
    with ControlPlane(options) as plane:
        install_crds(plane, CRDS)
        install_crds(plane, volcano.CRDS)
        config = berth.configuration(profiles=[{"schedulerName": "berth", "plugins": PLUGINS}], podMaxBackoffSeconds=2)
        with berth.Berth(
            plane, *FLAGS[KUBERNETES], *FLAGS[VOLCANO], config=config, kubeconfig=plane.kubeconfig()
        ) as one:
            yield plane, one
            assert "Traceback" not in one.log


class Scenario:
    """A namespace and its nodes. Each node has room for one pod, and is in rack `a`."""

    def __init__(self, running, name, capsys):
        (self.plane, self._berth), self.name, self._capsys, self._nodes = running, name, capsys, 0
        self.plane.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})

    def add_nodes(self, count):
        for number in range(self._nodes + 1, self._nodes + count + 1):
            self.plane.api.create(inputs.node(f"{self.name}-{number}", 1, "a"))
        self._nodes += count

    def create(self, *objects):
        for one in objects:
            one["metadata"]["namespace"] = self.name
            self.plane.api.create(one)

    def bound(self):
        return sorted(name for name, node in berth.placements(self.plane, self.name).items() if node)

    def wait_until_rejected(self, name):
        path = f"/api/v1/namespaces/{self.name}/pods/{name}"
        wait_until(f"{name} is rejected", lambda: "PodScheduled" in str(self.plane.api.get(path)["status"]))

    def run(self, *arguments, local=False):
        server = (
            ["--from-cluster"]
            if local
            else [f"--server=https://127.0.0.1:{self._berth.port}", "--insecure-skip-tls-verify"]
        )
        status = main(["explain", *arguments, "-n", self.name, f"--kubeconfig={self.plane.kubeconfig()}", *server])
        return status, *self._capsys.readouterr()

    def explain(self, *arguments, local=False):
        status, out, err = self.run(*arguments, "-o", "json", local=local)
        assert status == 0, err
        return json.loads(out)


@pytest.fixture
def scenario(running, capsys):
    one = Scenario(running, f"gang{next(NUMBERS)}", capsys)
    yield one
    one.plane.api.delete(f"/api/v1/namespaces/{one.name}/pods", grace=0)
    one.plane.api.delete("/api/v1/nodes")


def suggestion(view, kind):
    return next(one for one in view["helps"] if one["kind"].startswith(kind))


@pytest.mark.usefixtures("kubectl")
@pytest.mark.parametrize("kind", KINDS)
def test_the_printed_command_starts_the_gang(scenario, kind):
    scenario.add_nodes(2)
    scenario.create(*inputs.gang(kind, "g", 3))
    scenario.wait_until_rejected("g-2")
    live, local = scenario.explain("pg", "g"), scenario.explain("pg", "g", local=True)
    assert (live["apiGroup"], live["fit"], live.get("source"), scenario.bound()) == (kind, 2, None, [])
    assert (local["sentence"], local["source"]) == (live["sentence"], "simulated")
    for is_local in (False, True):
        member = scenario.explain("pod", "g-2", local=is_local)["evaluation"]
        assert (member["decision"]["summary"]["result"], member["group"]["fit"]) == ("Unschedulable", 2)
    (line,) = suggestion(live, "lowerMin")["commands"]
    scenario.plane.kubectl(*shlex.split(line)[1:])
    wait_until("two members are bound", lambda: len(scenario.bound()) == 2)


@pytest.mark.parametrize("kind", KINDS)
def test_the_suggested_nodes_start_the_gang_although_another_pod_waits_too(scenario, kind):
    scenario.add_nodes(1)
    scenario.create(inputs.pod("running", nodeName=f"{scenario.name}-1"), inputs.pod("rival"))
    scenario.wait_until_rejected("rival")
    scenario.create(*inputs.gang(kind, "g", 2, in_one_rack=kind == KUBERNETES))
    scenario.wait_until_rejected("g-1")
    advice = suggestion(scenario.explain("pg", "g"), "addNode")
    assert advice["sentence"].endswith("which also places 1 other waiting pod")
    assert advice["change"] == {"like": f"{scenario.name}-1", "count": "3"}
    scenario.add_nodes(1)
    wait_until("the other pod has taken a new node", lambda: "rival" in scenario.bound())
    scenario.add_nodes(1)
    wait_until("one node is missing", lambda: scenario.explain("pg", "g")["fit"] == 1)
    assert scenario.bound() == ["rival", "running"]
    scenario.add_nodes(1)
    wait_until("the gang is bound", lambda: scenario.bound() == ["g-0", "g-1", "rival", "running"])


def test_one_name_in_two_kinds(scenario):
    other = inputs.pod_group(COSCHEDULING, "g", 2), inputs.member(COSCHEDULING, "g", "other")
    scenario.create(*inputs.gang(KUBERNETES, "g", 1), *other)
    scenario.wait_until_rejected("other")
    status, _, err = scenario.run("pg", "g")
    assert (status, "in each of scheduling.k8s.io and scheduling.x-k8s.io: name the kind" in err) == (1, True)
    assert scenario.explain(f"podgroups.{COSCHEDULING}", "g")["blockers"][0]["limit"] == "members"
