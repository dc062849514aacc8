"""Out-of-tree plugins see the right pod, and their invalid results are reported."""

from operator import attrgetter

import numpy as np
import pytest

from scheduler import sdk
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.plugins.registry import IN_TREE
from scheduler.simulate.simulation import Simulation
from tests.builders import expression, node, pod, term

NODES = [node("a"), node("b")]


def want(shape):
    return shape.pod.metadata.annotations["want"]


def wanting(name, target):
    return pod(name).set("metadata.annotations", {"want": target})


def names(nodes):
    return np.array([nodes.table.name(row) for row in nodes.indices])


class Base(sdk.Plugin):
    name = "Mine"
    read = staticmethod(want)


class PerNode(Base, sdk.NodeFilterPlugin):
    def filter_node(self, cycle, node):
        return None if self.read(cycle.shape).endswith(node.name) else sdk.unschedulable("unwanted")


class Filter(Base, sdk.FilterPlugin):
    def filter(self, cycle, nodes):
        return names(nodes) != self.read(cycle.shape)[-1]

    def status(self, cycle, code):
        return sdk.unschedulable(f"not {self.read(cycle.shape)}")


class Score(Base, sdk.ScorePlugin):
    def score(self, cycle, nodes):
        return 100 * (names(nodes) == self.read(cycle.shape)[-1])


def variant(*bases, **members):
    return type("Variant", bases, members)


def simulate(plugin, objects, **options):
    return sdk.simulate([one.build() for one in objects], plugins={"Mine": lambda *_: plugin()}, **options)


def simulation(plugin, objects, *, enabled=True):
    """Return a simulation without details, so that it takes the fast path."""
    registry = {**IN_TREE, "Mine": lambda *_: plugin()}
    profile = {"plugins": {"multiPoint": {"enabled": [{"name": "Mine"}] * enabled}}}
    config = load_config(
        {"apiVersion": API_VERSION, "kind": KIND, "profiles": [profile]},
        source="",
        known_plugins=registry,
        feature_gates=FeatureGates(),
    )
    return Simulation([one.build() for one in objects], config, registry=registry, gates=FeatureGates(), takes_all=True)


async def placed(running):
    return {one.pod.removeprefix("default/"): one.node for one in await running.run()}


TARGETS = {f"p{index}{target}": target for index, target in enumerate("aaaababbbbab")}
PODS = [wanting(name, target) for name, target in TARGETS.items()]


@pytest.mark.parametrize("base", [PerNode, Filter, Score])
@pytest.mark.parametrize(
    "members",
    [
        {},
        {"read": attrgetter("pod.metadata.name")},
        {"read": attrgetter("pod.spec.priority_class_name")},
        {"read": staticmethod(lambda shape: shape.memo.setdefault("Mine", want(shape)))},
        {"depends": sdk.Change.LABELS, "sees_labels": False, "bounded": True},
        {"depends": sdk.Change.LABELS, "filter_key": lambda _, cycle: want(cycle.shape)},
    ],
    ids=["annotation", "name", "priority class", "memo", "cached", "keyed"],
)
async def test_a_plugin_reads_the_pod_that_is_being_scheduled(base, members):
    pods = [one.priority(0).set("spec.priorityClassName", one.get("metadata.name", "")[-1]) for one in PODS]
    assert await placed(simulation(variant(base, **members), NODES + pods)) == TARGETS


async def test_pinned_pods_have_their_own_fields():
    pin = term(fields=[expression("metadata.name", "In", "a")])
    found = await placed(simulation(Filter, NODES + [one.requires_node(pin) for one in PODS]))
    assert found == {name: "a" if target == "a" else None for name, target in TARGETS.items()}


async def test_results_follow_node_changes_without_a_declaration():
    plugin = variant(Filter, filter=lambda _, cycle, nodes: nodes.requested("pods") >= 5)
    assert list((await placed(simulation(plugin, NODES + PODS))).values()).count(None) == 2


async def test_depends_turns_caching_on():
    calls = []
    plugin = variant(Filter, depends=sdk.Change.LABELS, filter=lambda _, cycle, nodes: calls.append(want(cycle.shape)))
    await simulation(plugin, NODES + PODS).run()
    assert calls == ["a", "b"]


async def test_a_disabled_plugin_keeps_pods_complete_and_caches_shared():
    running = simulation(Filter, NODES + PODS, enabled=False)
    await running.run()
    (profile,) = running.scheduler.profiles.values()
    assert {one.name: want(one.shape) for one in running.scheduler.state.pods} == TARGETS
    assert len({profile.caches.of(one.shape) for one in running.scheduler.state.pods}) == 1


class Gate(PerNode, sdk.PreEnqueuePlugin):
    def pre_enqueue(self, pod):
        return sdk.unresolvable("gated") if want(pod.shape) == "c" else None


@pytest.mark.parametrize("plugin", [Filter, Gate])
async def test_an_update_of_the_pod_is_seen(plugin):
    running = simulation(plugin, [*NODES, wanting("p", "c"), wanting("q", "c")])
    assert await placed(running) == {"p": None, "q": None}
    running.cluster.put(running.adopted(wanting("q", "b").build()))
    assert await placed(running) == {"p": None, "q": "b"}


async def test_hints_run_for_each_pod():
    def hint(waiting, old, new):
        return sdk.QueueingHint(want(waiting.shape) == new.metadata.name)

    events = [sdk.EventHint(sdk.EventResource.NODE, sdk.ActionType.ADD, hint)]
    plugin = variant(Filter, sdk.EnqueueExtensions, events_to_register=lambda _: events)
    running = simulation(plugin, [*NODES, wanting("p", "c"), wanting("q", "d")])
    await running.run()
    running.cluster.put(node("d").build())
    assert await placed(running) == {"p": None, "q": "d"}


@pytest.mark.parametrize("depends", [sdk.Change.NONE, sdk.Change.LABELS])
def test_preemption_evicts_from_the_wanted_node(depends):
    victims = [pod(f"v{name}").cpu("32").on(name) for name in "ab"]
    pods = [wanting(name, name).cpu("1").priority(9) for name in "ab"]
    found = simulate(variant(Filter, depends=depends), NODES + victims + pods, self_check=True)
    assert [found[f"default/{name}"].victims for name in "ab"] == [("default/va",), ("default/vb",)]


def test_each_pod_gets_its_own_explanation():
    found = simulate(Filter, [*NODES, wanting("p", "x"), wanting("q", "y")])
    assert "not y" in repr(found["default/q"].why_not)
    assert "not x" not in repr(found["default/q"].why_not)


def test_self_check_finds_a_cached_plugin_that_reads_the_name():
    plugin = variant(Filter, read=attrgetter("pod.metadata.name"))
    objects = [*NODES, pod("a"), pod("b")]
    assert simulate(plugin, objects, self_check=True)["default/b"].node == "b"
    decision = simulate(variant(plugin, depends=sdk.Change.LABELS), objects, self_check=True)["default/b"]
    assert decision.status == "Error"
    assert "self-check of pod default/b: plugin Mine" in decision.message


@pytest.mark.parametrize("depends", [sdk.Change.NONE, sdk.Change.LABELS])
@pytest.mark.parametrize(
    ("base", "method", "result", "message"),
    [
        (Score, "score", np.array([0.5, 1.5]), "score() returned float64 values, expected integers"),
        (Score, "score", np.array([1]), "shape (1,), expected (2,)"),
        (Score, "score", None, "returned None, expected ndarray"),
        (Score, "score", np.array([1, 101]), "invalid score 101"),
        (variant(Score, normalizes=True), "normalize", np.ones(2), "normalize() returned float64"),
        (sdk.NodeScorePlugin, "score_node", None, "returned None"),
        (sdk.NodeScorePlugin, "score_node", float("nan"), "returned nan"),
        (sdk.NodeScorePlugin, "score_node", 2**70, "expected a 64-bit integer"),
        (Filter, "filter", [0, 1], "returned list"),
        (Filter, "filter", np.array([0, -1]), "negative code"),
        (Filter, "status", "no", "returned str, expected Status"),
        (Filter, "status", sdk.error("broken"), "broken"),
        (PerNode, "filter_node", True, "got bool"),
        (sdk.PreFilterPlugin, "pre_filter", False, "returned bool"),
        (sdk.PreScorePlugin, "pre_score", 1, "returned int"),
    ],
)
def test_an_invalid_result_fails_the_attempt_and_names_the_plugin(base, method, result, message, depends):
    plugin = variant(base, name="Mine", bounded=True, depends=depends, **{method: lambda *_: result})
    decision = simulate(plugin, [*NODES, wanting("p", "a")])["default/p"]
    assert decision.status == "Error"
    assert message in decision.message
    assert '"Mine"' in decision.message


def test_a_float_from_score_node_is_truncated_as_in_the_first_release():
    plugin = variant(
        sdk.NodeScorePlugin, name="Mine", score_node=lambda _self, _cycle, node: 100.9 * (node.name == "b")
    )
    assert simulate(plugin, [*NODES, pod("p")])["default/p"].node == "b"


@pytest.mark.parametrize("result", [None, True])
def test_the_result_of_a_coroutine_is_checked(result):
    async def pre_bind(self, cycle, node):
        return result

    decision = simulate(variant(Base, sdk.PreBindPlugin, pre_bind=pre_bind), [*NODES, pod("p")])["default/p"]
    assert ("pre_bind() returned bool" if result else "Successfully assigned") in decision.message
