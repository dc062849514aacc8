"""`berth explain`."""

from __future__ import annotations

import json

import pytest
import yaml

from scheduler.api.objects import Pod
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.skew import ClusterVersion
from scheduler.cli import remote
from scheduler.cli.main import main
from scheduler.cli.remote import asking
from scheduler.client.auth import Connection
from scheduler.remote.api_client import DecisionsClient, ForbiddenError, RefusedError
from scheduler.remote.leader import NoSchedulerError, ReachError
from scheduler.simulate.inputs.live import Live
from tests.builders import node, pod
from tests.fakes.decisions import BIG, WEB, FakeDecisions


class FakeScheduler(DecisionsClient):
    """A scheduler client without a network. `asked` lists the methods that were called.

    `cluster` has the objects of the API server, and `denied` the requests to it that are forbidden.
    """

    def __init__(self):
        self.decisions_known = FakeDecisions()
        self.asked = []
        self.cluster = []
        self.denied = set()
        self.views = {WEB.pod: WEB, BIG.pod: BIG}

    async def overview(self):
        return self.decisions_known.overview()

    async def pod(self, namespace, name):
        self.asked.append("pod")
        return self.views.get(f"{namespace}/{name}")

    async def decision(self, number):
        self.asked.append("decision")
        return self.decisions_known.decision(number)

    async def comparison(self, number, other=""):
        self.asked.append("comparison")
        return self.decisions_known.comparison(number, other)

    async def evaluation(self, namespace, name):
        self.asked.append("evaluation")
        return await self.decisions_known.evaluate("shop", "big")

    async def pending(self, selector=""):
        self.asked.append(selector)
        return self.decisions_known.pending()

    async def node(self, name):
        found = self.decisions_known.node(name)
        if found is None:
            raise ReachError(f"the scheduler knows no node '{name}'")
        return found

    async def nodes(self):
        return self.decisions_known.nodes()


@pytest.fixture
def scheduler(monkeypatch):
    """A fake scheduler that every lookup finds. The kubeconfig's namespace is shop."""
    fake = FakeScheduler()

    class Way:
        async def __aenter__(self):
            return fake

        async def __aexit__(self, *error):
            return None

    async def connection_of(namespace):
        return Connection("https://cluster.example.com", namespace="shop")

    def pods(verb, namespace):
        if verb in fake.denied:
            raise ReachError(f"cannot {verb} pods: forbidden")
        return [one for one in fake.cluster if isinstance(one, Pod) and namespace in ("", one.metadata.namespace)]

    async def get_pod(connection, namespace, name):
        return next((one for one in pods("get", namespace) if one.metadata.name == name), None)

    async def list_pending(connection, namespace, selector):
        return [one for one in pods("list", namespace) if not one.spec.node_name]

    async def read_cluster(kubeconfig, context, **options):
        if "read" in fake.denied:
            raise ManifestError("you have no permission to list nodes")
        return Live(fake.cluster, {"services": "default spread constraints"})

    monkeypatch.setattr("scheduler.remote.pods.get_pod", get_pod)
    monkeypatch.setattr("scheduler.remote.pods.list_pending", list_pending)
    monkeypatch.setattr("scheduler.simulate.inputs.live.read_cluster", read_cluster)
    monkeypatch.setattr(remote, "asking", lambda namespace, connection: Way())
    monkeypatch.setattr(remote, "connection_of", connection_of)
    return fake


def test_explains_a_placed_pod_from_its_record_only(scheduler, capsys):
    assert main(["explain", "pod", "web-1", "--node", "c"]) == 0
    out = capsys.readouterr().out
    assert out.startswith("shop/web-1 is on a: 187 points, 57 more than b")
    assert "c was rejected by NodeName" in out
    assert scheduler.asked == ["pod", "comparison", "comparison"]


def test_shows_the_record_and_a_fresh_evaluation_of_a_pending_pod(scheduler, capsys):
    assert main(["explain", "pod", "shop/big", "-n", "elsewhere"]) == 0
    out = capsys.readouterr().out
    assert out.index("Attempt 3") < out.index("Fresh evaluation") < out.index("no node has 8 CPUs")
    assert out.index("no node has 8 CPUs") < out.index("Preemption would help now: it would evict shop/idle")


@pytest.mark.parametrize("form", ["json", "yaml"])
def test_structured_output_includes_preemption(scheduler, capsys, form):
    assert main(["explain", "pod", "big", "-o", form]) == 0
    read = json.loads if form == "json" else yaml.safe_load
    told = read(capsys.readouterr().out)["evaluation"]["preemption"]
    assert (told["helps"], told["node"]) == (True, "a")
    assert [one.get("worseBy", "") for one in told["candidates"]] == ["", "pdbViolations"]


@pytest.mark.parametrize(
    ("flag", "asked", "shown", "hidden"),
    [
        ("--recorded", ["pod"], "Attempt 3", "Fresh evaluation"),
        ("--fresh", ["pod", "evaluation"], "Fresh evaluation", "Attempt 3"),
    ],
)
def test_recorded_and_fresh_flags_select_one_section(scheduler, capsys, flag, asked, shown, hidden):
    assert main(["explain", "pod", "big", flag]) == 0
    out = capsys.readouterr().out
    assert (scheduler.asked, shown in out, hidden in out) == (asked, True, False)


def test_a_placed_pod_without_a_record_is_evaluated(scheduler):
    scheduler.views["shop/web-1"] = WEB.__class__(pod="shop/web-1", state="Scheduled", node="a")
    assert main(["explain", "pod", "web-1"]) == 0
    assert scheduler.asked == ["pod", "evaluation"]


def test_attempt_flag_selects_a_recorded_attempt(scheduler, capsys):
    assert main(["explain", "pod", "big", "--attempt", "7"]) == 0
    shown = capsys.readouterr()
    assert "187 points" in shown.out
    assert "attempt 7 belongs to pod shop/web-1, not to shop/big" in shown.err
    assert scheduler.asked == ["pod", "decision", "comparison"]


def test_json_and_yaml_contain_the_full_explanation(scheduler, capsys):
    assert main(["explain", "pod", "web-1", "-o", "json"]) == 0
    value = json.loads(capsys.readouterr().out)
    assert (value["kind"], value["pod"]["node"], value["decision"]["feasible"]["totals"]) == (
        "PodExplanation",
        "a",
        [187, 130],
    )
    assert main(["explain", "pod", "web-1", "-o", "yaml"]) == 0
    assert yaml.safe_load(capsys.readouterr().out) == value


def test_explains_a_node_and_its_pods(scheduler, capsys):
    assert main(["explain", "node", "a"]) == 0
    assert "1 pod\n  shop/web-1\n" in capsys.readouterr().out
    assert main(["explain", "node", "a", "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out) == {"name": "a", "pods": ["shop/web-1"]}
    assert main(["explain", "node", "zzz"]) == 1


def test_reports_an_unknown_pod(scheduler, capsys):
    assert main(["explain", "pod", "gone"]) == 1
    assert "the cluster has no pod shop/gone: set its namespace with -n NAMESPACE" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["node", "a", "--node", "b"], "--node, --attempt and --from-cluster apply only to explain pod"),
        (["pod", "a", "--attempt", "3", "--fresh"], "--attempt selects a recorded attempt"),
    ],
)
def test_rejects_conflicting_flags(capsys, arguments, problem):
    assert main(["explain", *arguments]) == 2
    assert problem in capsys.readouterr().err


class TestWithoutAScheduler:
    @pytest.fixture(autouse=True)
    def nobody(self, scheduler, monkeypatch):
        class Nobody:
            async def __aenter__(self):
                raise NoSchedulerError("no Berth in namespace kube-system")

            async def __aexit__(self, *error):
                return None

        pending = pod("big").namespace("shop").cpu("9").scheduler("default-scheduler").build()
        scheduler.cluster += [node("a").capacity(cpu="4").build(), pending]
        monkeypatch.setattr(remote, "asking", lambda namespace, connection: Nobody())

    def test_falls_back_to_local_evaluation_with_a_notice(self, capsys):
        assert main(["explain", "pod", "big"]) == 0
        shown = capsys.readouterr()
        assert "no Berth in namespace kube-system\nEvaluating locally instead" in shown.err
        assert "Skipped because you have no permission to list services" in shown.err
        assert "Evaluated locally, from the objects you can read" in shown.out
        assert "big does not fit on the only node: a is too small for the pod's CPU" in shown.out
        assert "one more node like a but with 9 CPU" in shown.out
        assert "In the queue" not in shown.out

    def test_from_cluster_evaluates_locally_without_a_notice(self, capsys):
        assert main(["explain", "pod", "big", "--from-cluster", "-o", "json"]) == 0
        shown = capsys.readouterr()
        assert json.loads(shown.out)["source"] == "simulated"
        assert "no Berth" not in shown.err

    @pytest.mark.parametrize("flags", [["--recorded"], ["--attempt", "7"]])
    def test_recorded_attempts_require_a_scheduler(self, capsys, flags):
        assert main(["explain", "pod", "big", *flags]) == 1
        assert "no Berth in namespace kube-system" in capsys.readouterr().err


def test_reports_a_missing_kubeconfig(capsys, tmp_path):
    assert main(["explain", "pod", "big", "--kubeconfig", str(tmp_path / "none")]) == 2
    assert str(tmp_path / "none") in capsys.readouterr().err


@pytest.mark.parametrize("flags", [[], ["--recorded"], [f"--attempt={WEB.latest.summary.id}"]])
@pytest.mark.parametrize(("error", "code"), [(ForbiddenError(403, "", "no"), 0), (RefusedError(500, "", "no"), 1)])
def test_a_placed_pod_needs_only_the_paths_of_its_namespace(scheduler, capsys, flags, error, code):
    async def reject(*_):
        raise error

    scheduler.overview = scheduler.comparison = scheduler.decision = reject
    assert main(["explain", "pod", "web-1", "-o", "json", *flags]) == code
    assert ('"compared"' in capsys.readouterr().out) == (code == 0)


@pytest.mark.parametrize("line", ["pod/web-1", "po web-1", "pods/web-1", "Pod -n shop web-1", "po/shop/web-1"])
def test_kubectl_forms_name_a_pod(scheduler, capsys, line):
    assert main(["explain", *line.split()]) == 0
    assert capsys.readouterr().out.startswith("shop/web-1 is on a")


@pytest.mark.parametrize("line", ["pod", "pod/", "pod/a b", "pod a/b/c", "deploy /a"])
def test_a_malformed_target_is_rejected(scheduler, capsys, line):
    assert main(["explain", *line.split()]) == 2
    assert "name one object" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["explain pod web-1", "pending"])
@pytest.mark.parametrize(("release", "warns"), [((1, 34), False), ((1, 39), True)])
def test_an_unsupported_cluster_version_is_a_warning(scheduler, capsys, monkeypatch, command, release, warns):
    monkeypatch.setattr(remote, "asking", asking)
    monkeypatch.setattr("scheduler.remote.api_client.DecisionsClient", lambda _requests: scheduler)
    overview = ClusterVersion("v1", "Upgrade Berth.", release).added_to(scheduler.decisions_known.overview())
    scheduler.decisions_known.overview = lambda: overview
    assert main(command.split()) == 0
    assert ("berth: warning: Upgrade Berth." in capsys.readouterr().err) == warns
