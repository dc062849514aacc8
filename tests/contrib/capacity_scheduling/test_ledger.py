"""Quota usage follows every change of the cluster state."""

from hypothesis import given
from hypothesis import strategies as st

from scheduler.contrib.capacity_scheduling.ledger import Ledger
from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS
from scheduler.cycle.group.transaction import Workspace
from scheduler.framework.cycle import Cycle
from scheduler.framework.watched import Watched
from tests.builders import info, node, state
from tests.contrib.capacity_scheduling.quotas import cluster, quota
from tests.contrib.preempting import member

KEY = ELASTIC_QUOTAS.key


def ledger_of(world, *quotas):
    for one in quotas:
        world.set_object(KEY, one)
    return Ledger(world, Watched(world.objects, ELASTIC_QUOTAS))


def cpu_totals(ledger):
    (excess,) = ledger.above_total({"cpu": 10**9})
    return excess.used, excess.limit


ACTIONS = st.sampled_from(["bind", "assume", "forget", "delete", "try", "quota", "no quota", "node", "no node"])


@given(st.lists(st.tuples(ACTIONS, st.sampled_from("ab"), st.sampled_from("xyz"), st.integers(1, 4)), max_size=25))
def test_sums_equal_a_recount(steps):
    world, minimums = state([node("n")]), {}
    ledger = ledger_of(world)
    for action, namespace, name, cpu in steps:
        record = info(member(f"{namespace}/{name}", cpu), world)
        if action == "bind":
            world.set_pod(record.on("n"))
        elif action == "assume" and world.pods.get(record.uid) is None:
            world.assume(record, "n")
        elif action in ("forget", "delete"):
            (world.forget if action == "forget" else world.remove_pod)(record.uid)
        elif action == "try":
            with world.what_if() as trial:
                for one in world.pods.on_node("n"):
                    trial.remove(one)
                assert cpu_totals(ledger)[0] == 0
        elif action == "quota":
            world.set_object(KEY, quota(namespace, cpu))
            minimums[namespace] = 1000 * cpu
        elif action == "no quota":
            world.remove_object(KEY, namespace, "q")
            minimums.pop(namespace, None)
        elif action == "node":
            world.set_node(node("n").build())
        elif action == "no node":
            world.remove_node("n")
        used = sum(one.usage.requests["cpu"] for one in world.pods if one.namespace in minimums)
        assert cpu_totals(ledger) == cpu_totals(ledger_of(world)) == (used, sum(minimums.values()))


def test_the_oldest_quota_of_a_namespace_applies():
    world = state()
    older = quota("a", 1, name="z", creationTimestamp="2025-01-01T00:00:00Z")
    ledger = ledger_of(world, quota("a", 2, creationTimestamp="2026-01-01T00:00:00Z"), older)
    assert cpu_totals(ledger) == (0, 1000)
    world.remove_object(KEY, "a", "z")
    assert cpu_totals(ledger) == (0, 2000)


def test_demand_includes_the_nominated_pods_that_go_first():
    world = state([node("n")], [member("borrower/running", 2, on="n"), member("a/assumed", 64, 9, on="n")])
    ledger = ledger_of(world, quota("a", 100), quota("b", 1), quota("borrower", 1))
    mine = member("a/mine", 1, 5)
    others = [member("a/equal", 2, 5), member("a/lower", 4, 4), member("b/any", 8), member("borrower/more", 16, 9)]
    for one in (mine, *others, member("free/p", 32, 9), member("a/assumed", 64, 9)):
        world.nominations.add(info(one, world), "n")
    world.nominations.add(info(member("a/lost", 128, 9), world), "deleted")
    assert ledger.demand(info(mine, world)) == ({"cpu": 3000}, {"cpu": 11000}, True)


def test_group_transactions_count_until_they_are_undone():
    rig = cluster(8)
    rig.put(quota("a", 8), member("a/victim", 3, on="n1"))
    ledger = ledger_of(rig.state)
    with Workspace(rig.state, rig.profile) as workspace:
        transaction = workspace.begin()
        transaction.evict(rig.state.pods.get("a/victim"), "test")
        placed = Cycle(info(member("a/new", 2), rig.state), rig.state, "berth")
        for plugin in rig.profile.pre_filter:
            plugin.pre_filter(placed)
        assert transaction.allocate(placed, "n1") is None
        assert ledger.used("a") == {"cpu": 2000}
    assert ledger.used("a") == {"cpu": 3000}
