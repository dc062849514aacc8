"""Real capabilities and usage of queues."""

from __future__ import annotations

from scheduler.volcano.model.resource import UNLIMITED
from scheduler.volcano.plugins.accounts import flat_accounts, tree_accounts
from tests.volcano.plugins.fake_session import GPU, FakeSession, cores, cpu


def test_guarantees_of_idle_queues_reduce_the_capability():
    s = FakeSession()
    s.queue("idle", guarantee=cpu(3))
    s.queue("unset", capability=cpu(0))
    s.queue("capped", capability=cpu(2))
    assert [cores(account.capability) for account in flat_accounts(s).values()] == [10, 7, 2]


def test_limits_are_inherited_and_usage_is_summed():
    s = FakeSession(**{GPU: "8"})
    s.queue("root")
    s.queue("team", capability={"cpu": "6", GPU: "2"})
    s.queue("a", parent="team", guarantee=cpu(2))
    s.queue("b", parent="team", capability={GPU: "0"})
    s.bound(s.job("a", minResources=cpu(1)), 3)
    s.task(s.job("b", phase="Inqueue", minResources=cpu(1)))
    root, a, b = map(tree_accounts(s).get, ("root", "a", "b"))
    assert [(cores(one.capability), one.capability.get(GPU)) for one in (a, b)] == [(6, 2000), (4, 0)]
    assert a.capability.get("memory") == UNLIMITED
    assert list(map(cores, (root.allocated, root.request, root.inqueue, root.elastic))) == [3, 4, 1, 2]
