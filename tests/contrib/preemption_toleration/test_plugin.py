"""Preemption with tolerations."""

import json
import time

import pytest

from scheduler.api.objects import ObjectMeta, PriorityClass
from scheduler.api.times import format_time
from scheduler.cli.main import main
from scheduler.contrib.preemption_toleration.policy import MINIMUM_PRIORITY, SECONDS
from scheduler.sdk import ConfigError
from tests.contrib.preempting import EXAMPLES, Cluster, configuration, member


def full_node(seconds, minimum="100"):
    """One node, filled ten minutes ago by a pod of class "kept"."""
    rig = Cluster(configuration("preemption-toleration"), 1)
    annotations = {MINIMUM_PRIORITY: minimum, SECONDS: seconds}
    rig.put(PriorityClass(metadata=ObjectMeta(name="kept", annotations=annotations), value=10), resident("kept"))
    return rig


def resident(priority_class, name="old", on="n1"):
    bound = {"type": "PodScheduled", "status": "True", "lastTransitionTime": format_time(time.time() - 600)}
    made = member(f"a/{name}", 1, 10, on=on).set("spec.priorityClassName", priority_class)
    return made.set("status.conditions", [bound])


@pytest.mark.parametrize(
    ("seconds", "priority", "winner"),
    [
        ("-1", 100, "new"),
        ("3600", 100, "new"),
        ("0", 99, "new"),
        ("60", 99, "new"),
        ("invalid", 99, "new"),
        ("-1", 99, "old"),
        ("3600", 99, "old"),
        ("0", 10, "old"),
    ],
)
async def test_who_keeps_the_node(seconds, priority, winner):
    assert await full_node(seconds).run(member("a/new", 1, priority)) == {f"a/{winner}"}


async def test_pods_that_differ_only_in_their_class_are_told_apart():
    rig = Cluster(configuration("preemption-toleration"), 1, 1)
    annotations = {MINIMUM_PRIORITY: "100", SECONDS: "-1"}
    rig.put(PriorityClass(metadata=ObjectMeta(name="kept", annotations=annotations), value=10))
    rig.put(resident("kept"), resident("", "plain", "n2"))
    assert await rig.run(member("a/x", 1, 50), member("a/y", 1, 50)) == {"a/old", "a/x"}


async def test_a_deleted_class_protects_its_node_and_is_named():
    rig = full_node("0")
    assert await rig.run(resident("gone"), member("a/new", 1, 500)) == {"a/old"}
    assert rig.messages["a/new"].endswith('priorityclass.scheduling.k8s.io "gone" not found')


async def test_nothing_is_evicted_while_classes_cannot_be_watched():
    rig = full_node("0")
    rig.state.objects.set_error("PriorityClass", "grant the permission")
    assert await rig.run(member("a/new", 1, 500)) == {"a/old"}
    assert rig.messages["a/new"].endswith("grant the permission")


async def test_the_explanation_names_the_class_and_the_priority_that_is_enough():
    rig = full_node("3600")
    await rig.run(member("a/new", 1, 50))
    assert rig.messages["a/new"].endswith(
        "cpu. 0/1 nodes are available: 1 No victims found on node n1 for preemptor pod new."
    )
    assert rig.preview("a/new").sentence == (
        "Preemption would not help: 1 node has no pod with a priority below 50 that is not exempt "
        "(PriorityClass kept tolerates priorities below 100 for 3600s)"
    )
    assert [one.change["priority"] for one in rig.why_not("a/new").helps if one.kind == "raisePriority"] == ["100"]


def test_arguments_are_validated():
    entry = {"name": "PreemptionToleration", "args": {"minCandidateNodesPercentage": 101}}
    with pytest.raises(ConfigError, match=r"minCandidateNodesPercentage.*not in valid range"):
        Cluster(configuration("preemption-toleration", pluginConfig=[entry]))


@pytest.mark.parametrize("snapshot", [None, [], ["--anonymize"]], ids=["manifests", "snapshot", "anonymized"])
def test_the_example(snapshot, tmp_path, capsys):
    example = EXAMPLES / "preemption-toleration"
    source, config = example / "cluster.yaml", f"--config={example}/config.yaml"
    if snapshot is not None:
        assert main(["simulate", f"-f{source}", config, f"--snapshot={tmp_path}/saved.tar.zst", *snapshot]) == 0
        source = tmp_path / "saved.tar.zst"
        capsys.readouterr()
    assert main(["simulate", f"-f{source}", config, "--self-check", "-o", "json"]) == 0
    output = capsys.readouterr().out
    victims = sorted(one["victims"] for one in json.loads(output)["decisions"])
    assert [len(some) for some in victims] == [0, 1]
    assert snapshot or victims[1] == ["default/report"]
    assert "a priority above 999" in output
