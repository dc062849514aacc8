"""The work of a session does not grow with the number of groups that stay blocked."""

from collections import Counter

import pytest

from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.session.tiers import Tiers
from tests.volcano.engine_harness import Bench, member, names

TIERS = "priority gang | overcommit predicates proportion"


def add(bench, name, cpu="1", selector=None, **spec):
    pods = [member(f"{name}-{index}", cpu).label(run=name).node_selector(selector) for index in range(2)]
    bench.group(
        name, 2, *(pod.merge("metadata.annotations", {"scheduling.k8s.io/group-name": name}) for pod in pods), **spec
    )


@pytest.fixture
def calls(monkeypatch):
    counts = Counter()

    def count(owner, name):
        original = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *args, **more: (counts.update([name]), original(*args, **more))[1])

    count(NodeSearch, "__init__")
    for name in ("check_valid", "check_enqueueable", "check_allocatable", "job_starving"):
        count(Tiers, name)
    return counts


@pytest.mark.parametrize(
    ("actions", "blocked"),
    [
        ("enqueue, allocate", {"cpu": "5"}),
        ("enqueue, allocate", {"cpu": "3"}),
        ("enqueue, allocate", {"selector": {"pool": "absent"}}),
        ("enqueue, allocate", {"queue": "small"}),
        ("enqueue, allocate", {"minResources": {"cpu": "99"}}),
        ("enqueue, allocate, preempt, reclaim, backfill", {"cpu": "5"}),
    ],
)
def test_blocked_groups_with_the_same_demand_cost_one_proof(calls, actions, blocked):
    def work(groups):
        bench = Bench(4)
        bench.queue("small", capability={"cpu": "1"})
        for number in range(groups):
            add(bench, f"g{number}", **blocked)
        engine = bench.engine(actions, TIERS)
        engine.run_session()
        add(bench, "new")
        calls.clear()
        assert sorted(names(engine.run_session(diagnoses=0).binds)) == ["new-0", "new-1"]
        return dict(calls)

    assert work(20) == work(2)


def test_freed_room_goes_to_the_first_blocked_group_and_the_rest_are_skipped(calls):
    bench = Bench(2)
    bench.group("a", 1, member("a0", "2", on="n0"))
    for number in range(10):
        add(bench, f"g{number}")
    engine = bench.engine(tiers=TIERS)
    engine.run_session()
    (running,) = bench.cache.jobs["default/a"].tasks
    bench.state.remove_pod(running)
    bench.cache.remove_pod(running)
    add(bench, "new")
    calls.clear()
    assert sorted(names(engine.run_session(diagnoses=0).binds)) == ["g0-0", "g0-1"]
    assert calls["__init__"] <= 3
