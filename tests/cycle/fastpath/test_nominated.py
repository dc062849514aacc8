"""With nominated pods, the fast path decides as an uncached evaluation does, and refilters only when it must."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.cycle import self_check
from scheduler.cycle.algorithm import Algorithm, FitError
from scheduler.cycle.fastpath import nominated
from tests.builders import info, node, pod, pod_term, state
from tests.plugins.harness import default_profile

HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
NODES = [f"n{number}" for number in range(5)]
PLAIN = pod("p").label(app="web").cpu("1")
KINDS = {
    "plain": PLAIN,
    "port": PLAIN.host_port(80),
    "spread": PLAIN.spreads(ZONE, labelSelector={"matchLabels": {"app": "web"}}),
    "apart": PLAIN.requires_pods(pod_term(HOST, {"app": "web"}), anti=True),
}


class World:
    """Five nodes of 4 CPUs, and a plan for one kind of pod."""

    def __init__(self, kind=PLAIN):
        nodes = [node(name).capacity(cpu="4").label(**{HOST: name}).zone(f"z{i % 2}") for i, name in enumerate(NODES)]
        self.cluster, self.kind, self.fallbacks = state(nodes), kind, []
        self.profile = default_profile(self.cluster)
        self.algorithm = Algorithm(self.cluster, strict=True, on_fallback=self.fallbacks.append)
        self.decide()
        self.decide()
        self.fallbacks.clear()

    def pod(self, name, builder):
        return info(builder.set("metadata.name", name).set("metadata.uid", name), self.cluster)

    def nominate(self, name, node_name, cpu=4, priority=5):
        self.cluster.nominations.add(self.pod(name, self.kind.cpu(str(cpu)).priority(priority)), node_name)

    def run(self, name, node_name, cpu=1):
        self.cluster.set_pod(self.pod(name, pod(name).cpu(str(cpu)).on(node_name)))

    def decide(self, priority=5, name="p"):
        """Return the feasible nodes, after the self-check has accepted the decision."""
        waiting, begun = self.pod(name, self.kind.priority(priority)), []
        try:
            self.algorithm.decide(self.profile, waiting, observe=begun.append)
        except FitError:
            assert not len(begun[0].feasible)
        self_check.check(self.profile, waiting, begun[0])
        return [self.cluster.nodes.name(row) for row in begun[0].feasible]


@pytest.fixture
def refilters(monkeypatch):
    calls, apply = [], nominated.apply_nominations
    monkeypatch.setattr(nominated, "apply_nominations", lambda *arguments: calls.append(apply(*arguments)))
    return calls


@pytest.mark.parametrize("kind", KINDS)
def test_a_nominated_node_is_rejected_on_the_fast_path(kind):
    world = World(KINDS[kind])
    world.nominate("rival", "n1")
    assert world.decide() == ["n0", "n2", "n3", "n4"]
    assert world.decide(priority=6) == world.decide(name="rival") == NODES
    assert world.fallbacks == []


def test_changes_to_other_nodes_cause_no_refilter(refilters):
    world = World()
    world.nominate("rival", "n1", cpu=3)
    for other in ("n0", "n2", "n3"):
        world.run(other, other)
        assert world.decide() == NODES
    assert len(refilters) == 1
    world.run("late", "n1")
    assert "n1" not in world.decide()
    assert len(refilters) == 2


def test_a_nominated_pod_that_was_assumed_elsewhere_frees_its_node():
    world = World()
    world.nominate("rival", "n1")
    assert "n1" not in world.decide()
    world.run("rival", "n0")
    assert "n1" in world.decide()


def test_the_self_check_notices_a_stale_result(monkeypatch):
    monkeypatch.setattr(nominated.NominatedNodes, "_unchanged", lambda *_: True)
    world = World()
    world.nominate("rival", "n1", cpu=3)
    world.decide()
    world.run("late", "n1")
    with pytest.raises(self_check.SelfCheckError):
        world.decide()


NAMES, CPUS, PRIORITIES = st.sampled_from("abcd"), st.integers(1, 4), st.sampled_from([4, 5, 6])
STEPS = st.one_of(
    st.tuples(st.just("nominate"), NAMES, st.sampled_from([*NODES, "", "missing"]), CPUS, PRIORITIES),
    st.tuples(st.just("run"), NAMES, st.sampled_from(NODES), CPUS),
    st.tuples(st.just("decide"), PRIORITIES, NAMES),
)


@pytest.mark.parametrize("kind", KINDS)
@settings(max_examples=40, deadline=None)
@given(st.lists(STEPS, max_size=12))
def test_any_history_passes_the_self_check_on_the_fast_path(kind, steps):
    world = World(KINDS[kind])
    for method, *arguments in steps:
        getattr(world, method)(*arguments)
        world.decide()
    assert world.fallbacks == []
