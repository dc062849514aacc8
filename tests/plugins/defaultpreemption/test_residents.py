"""The index of nodes by their pods' namespaces and priorities."""

from scheduler.plugins.defaultpreemption.residents import Residents
from tests.builders import state
from tests.plugins.defaultpreemption.attempts import small, there


def test_a_node_is_listed_while_it_has_a_matching_pod():
    cluster = state([small("a"), small("b")], [there("x", "a"), there("y", "a"), there("z", "b", priority=5)])
    residents = Residents(cluster.pods)

    def below(limit):
        return residents.nodes_with(lambda namespace, priority: namespace == "default" and priority < limit)

    assert (below(0), below(1), below(6)) == (set(), {"a"}, {"a", "b"})
    with cluster.what_if() as trial:
        first, second = cluster.pods.on_node("a")
        trial.remove(first)
        assert below(1) == {"a"}
        trial.remove(second)
        assert below(1) == set()
    assert below(1) == {"a"}
