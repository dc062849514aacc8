import pytest
import yaml

from scheduler import sdk
from scheduler.cli.main import main
from scheduler.contrib.trimaran.report import Load, Report
from scheduler.metrics.exposition import render
from tests.builders import pod, state
from tests.contrib.trimaran.loads import (
    BALANCING,
    END,
    PACKING,
    Running,
    bound,
    document,
    limited,
    node_metrics,
    small,
    stamp,
)

GAUGE = 'berth_load_unmeasured_nodes{plugin="TargetLoadPacking",profile="berth"}'
PROMETHEUS = {"type": "Prometheus", "address": "http://127.0.0.1:1"}
JOB = pod("job").cpu("100m")


def test_missing_load_shows_in_scores_log_metric_and_explanation(caplog):
    running = Running(PACKING, state([small("a"), small("b")]), {"a": Load(5)})
    assert running.scores(JOB) == running.scores(JOB) == {"a": 70, "b": 0}
    (message,) = caplog.messages
    assert "nodes without load data score 0: b (metrics.k8s.io has no measurements under these names)" in message
    assert f"{GAUGE} 1\n" in render(running.handle.metrics.registry).decode()

    running.poll.publish(None, "it is down")
    assert running.explained(JOB) == "a has no load data; b has no load data"
    assert running.note() == "nodes without load data score 0: a, b (metrics.k8s.io: it is down)"
    assert running.scores(JOB) == {"a": 0, "b": 0}
    assert f"{GAUGE} 2\n" in render(running.handle.metrics.registry).decode()

    running.poll.publish(Report({"a": Load(5), "b": Load(25)}, END))
    assert running.scores(JOB) == {"a": 70, "b": 100}
    assert f"{GAUGE} 0\n" in render(running.handle.metrics.registry).decode()
    assert running.note() == ""

    running.poll.publish(running.poll.value, "it is down")
    assert running.note() == "the load is from an earlier fetch (metrics.k8s.io: it is down)"


def test_an_explanation_counts_a_placed_pod_once():
    placed = bound(limited("p", "200m"), "a", END)
    running = Running(PACKING, state([small("a"), small("b")], [placed]), {"a": Load(10), "b": Load(10)})
    assert running.explained(placed).count("from 10% to 30%") == 2


def simulated(name, pods, metrics, **args):
    objects = [{"apiVersion": "v1", "kind": "Node", **small(each).document} for each in "ab"]
    objects += [{"apiVersion": "v1", "kind": "Pod", **each.document} for each in pods]
    return sdk.simulate([*objects, *metrics], config=document(name, **args), self_check=True)


@pytest.mark.parametrize("args", [{}, {"metricProvider": PROMETHEUS}, {"watcherAddress": "http://127.0.0.1:1"}])
@pytest.mark.parametrize(("name", "node"), [(PACKING, "a"), (BALANCING, "b")])
def test_a_simulation_reads_node_metrics_for_every_source(name, node, args):
    result = simulated(name, [JOB], [node_metrics("a", "200m"), node_metrics("b", 0)], **args)
    assert (result["default/job"].node, result.findings) == (node, ())


@pytest.mark.parametrize("fields", [{}, {"timestamp": stamp(0)}, {"timestamp": stamp(2**32)}])
def test_simulated_placements_count_but_the_running_pods_of_the_input_do_not(fields):
    pods = [pod("running").cpu("500m").on("b"), *(pod(f"p{number}").cpu("200m") for number in (1, 2))]
    result = simulated(BALANCING, pods, [node_metrics("a", "100m", **fields), node_metrics("b", "0", **fields)])
    assert [decision.node for decision in result.values()] == ["b", "a"]


@pytest.mark.parametrize(
    ("metrics", "messages"),
    [
        ([], ["the input has no NodeMetrics (metrics.k8s.io/v1beta1), so every node scores 0"]),
        ([node_metrics("a", "0")], ["nodes without NodeMetrics score 0: b"]),
        ([node_metrics("a", "0"), node_metrics("b", "much")], ["NodeMetrics b is invalid", "score 0: b"]),
    ],
)
def test_a_simulation_reports_missing_load(metrics, messages):
    result = simulated(PACKING, [JOB], metrics)
    assert result["default/job"].node
    for finding, message in zip(result.findings, messages, strict=True):
        assert (finding.kind, finding.subject) == ("NotSimulated", PACKING)
        assert message in finding.message


@pytest.mark.parametrize(("args", "verbs"), [({}, [["list"]]), ({"metricProvider": PROMETHEUS}, [])])
def test_only_the_metrics_api_needs_a_permission(args, verbs, tmp_path, capsys):
    (file := tmp_path / "config.yaml").write_text(yaml.safe_dump(document(PACKING, **args)))
    assert main(["config", "rbac", "--config", str(file)]) == 0
    rules = yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]
    assert [rule["verbs"] for rule in rules if rule["apiGroups"] == ["metrics.k8s.io"]] == verbs
