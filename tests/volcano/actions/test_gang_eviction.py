"""gangpreempt and gangreclaim. The expected values follow from Volcano's source; there are no recordings."""

import pytest

from scheduler.api.volcano import COOLDOWN_TIME, PREEMPTABLE
from scheduler.volcano.actions.bundles import bundles_of
from scheduler.volcano.kinds import POD_GROUPS
from tests.volcano.engine_harness import member, names
from tests.volcano.topology.harness import TIERS, Racks, hard, members, parts, racks_of

PREEMPT, RECLAIM = "enqueue, allocate, gangpreempt", "enqueue, allocate, gangreclaim"


def running(group, *nodes):
    return [member(f"{group}{index}", on=node) for index, node in enumerate(nodes)]


def full_racks():
    """Return racks in which v can spare one pod, and w none."""
    racks = Racks(a=(1, 1), b=(1, 1))
    racks.group("v", 1, *running("v", "a0", "b0"))
    racks.group("w", 2, *running("w", "a1", "b1"))
    return racks


@pytest.mark.parametrize("tiers", [TIERS, "priority gang"])
@pytest.mark.parametrize(("size", "evicted"), [(1, ["v0"]), (3, ["v0", "w0", "w1"]), (5, [])])
def test_spare_pods_go_first_and_then_whole_groups_in_reverse_order(tiers, size, evicted):
    racks = full_racks()
    racks.group("g", size, *members("g", size), priorityClassName="high")
    before = racks.decide("enqueue", tiers) and racks.accounts()
    result = racks.decide(PREEMPT, tiers)
    assert (names(result.evictions), len(result.pipelined)) == (evicted, size if evicted else 0)
    assert racks.accounts() == before


def test_victims_come_from_one_domain_and_the_group_is_bound_there():
    racks = full_racks()
    racks.group("g", 2, *(pods := members("g", 2)), priorityClassName="high", networkTopology=hard(1))
    result = racks.decide(PREEMPT)
    assert (names(result.evictions), racks_of(result.pipelined)) == (["v0", "w0"], "aa")
    assert {eviction.reason for eviction in result.evictions.values()} == {"gangpreempt"}
    racks.add(
        *(pod.nominated(task.nominated_node) for pod, task in zip(pods, result.jobs["default/g"].waiting, strict=True))
    )
    racks.add(member("v0", on="a0").terminating(), member("w0", on="a1").terminating())
    result = racks.decide(PREEMPT)
    assert (result.evictions, racks_of(result.pipelined)) == ({}, "aa")
    for eviction in ("v0", "w0", "v1", "w1"):
        racks.state.remove_pod(uid := member(eviction).build().metadata.uid)
        racks.cache.remove_pod(uid)
    racks.node("a0", 9)  # Rack b would now be the fuller one.
    assert racks_of(racks.decide(PREEMPT).binds) == "aa"


def test_each_sub_group_gets_room_within_its_limit():
    racks = full_racks()
    racks.group("g", 4, *members("g", 4, per_part=2), priorityClassName="high", subGroupPolicy=parts(2, 2, hard(1)))
    assert racks_of(racks.decide(PREEMPT).pipelined) == "aabb"


def test_domains_without_enough_victims_do_not_count_towards_max_domains():
    racks = Racks(a=(1,), b=(1,))
    racks.group("u", 1, *running("u", "a0"), priorityClassName="high")
    racks.group("v", 1, *running("v", "b0"))
    racks.group("g", 1, member("g0"), priorityClassName="high", networkTopology=hard(1))
    result = racks.decide(PREEMPT, configurations=[{"name": "gangpreempt", "arguments": {"maxDomains": 1}}])
    assert names(result.evictions) == ["v0"]


@pytest.mark.parametrize("case", ["", "equal", "whole", "never", "pod", "group", "critical", "selector", "port"])
def test_what_prevents_an_eviction(case):
    racks = Racks(a=(1,))
    victim, pod = member("v0", on="a0"), member("g0")
    victim = victim.merge("metadata.annotations", {PREEMPTABLE: str(case != "pod")})
    victim = victim.set("spec.priorityClassName", "system-node-critical" * (case == "critical"))
    meta = {"name": "v", "namespace": "default", "labels": {PREEMPTABLE: str(case != "group")}}
    racks.put(POD_GROUPS, meta, spec={"minMember": 1})
    racks.add(victim, member("x0", "", on="a0").host_port(80))
    edits = {
        "never": pod.set("spec.preemptionPolicy", "Never"),
        "selector": pod.node_selector({"rack": "z"}),
        "port": pod.host_port(80),
    }
    racks.group("g", 1, edits.get(case, pod), priorityClassName="" if case == "equal" else "high")
    arguments = {"allowWholeBundle": case != "whole"}
    tiers = "priority gang conformance predicates"
    result = racks.decide(PREEMPT, tiers, configurations=[{"name": "gangpreempt", "arguments": arguments}])
    assert names(result.evictions) == ([] if case else ["v0"])


def test_nothing_is_evicted_for_a_group_that_already_has_room():
    racks = Racks(a=(2,))
    racks.group("v", 1, *running("v", "a0"))
    racks.group("g", 1, member("g0"), priorityClassName="high")
    result = racks.decide("enqueue, gangpreempt")
    assert (result.evictions, names(result.pipelined)) == ({}, ["g0"])


@pytest.mark.parametrize(
    ("theirs", "ours", "evicted"),
    [
        ({"deserved": {"cpu": "2"}}, "2", ["w0"]),
        ({"deserved": {"cpu": "2"}, "reclaimable": False}, "2", []),
        ({"deserved": {"cpu": "4"}}, "2", []),
        ({"deserved": {"cpu": "2"}}, "500m", []),
    ],
)
def test_gangreclaim_takes_what_a_queue_borrowed_from_the_group_that_loses_least(theirs, ours, evicted):
    racks = Racks(a=(4,))
    racks.queue("other", **theirs)
    racks.queue("default", deserved={"cpu": ours})
    racks.group("v", 3, *running("v", "a0", "a0", "a0"), queue="other")
    racks.group("w", 1, *running("w", "a0"), queue="other")
    racks.group("g", 1, member("g0"))
    assert names(racks.decide(RECLAIM, "gang capacity").evictions) == evicted


@pytest.mark.parametrize("tiers", ["gang | proportion", "gang | capacity", "gang"])
def test_gangreclaim_takes_no_deserved_share_whatever_the_tier(tiers):
    racks = Racks(a=(1,), b=(1,))
    for name in ("default", "other"):
        racks.queue(name, deserved={"cpu": "1"})
    racks.group("v", 1, *running("v", "a0"), queue="other")
    racks.group("g", 1, member("g0").node_selector({"rack": "a"}))
    assert not racks.decide(RECLAIM, f"{tiers} predicates").evictions


@pytest.mark.parametrize("policy", ["proportion", "capacity"])
def test_gangreclaim_breaks_a_gang_that_has_borrowed_only_a_part(policy):
    racks = Racks(a=(4,))
    for name in ("default", "other"):
        racks.queue(name, deserved={"cpu": "2"})
    racks.group("v", 4, *running("v", *["a0"] * 4), queue="other")
    racks.group("g", 1, member("g0"))
    assert len(racks.decide(RECLAIM, f"gang | {policy}").evictions) == 4


@pytest.mark.parametrize(("size", "evicted"), [(1, ["w0"]), (2, [])])
def test_gangreclaim_stops_at_the_deserved_share_and_takes_the_pods_that_help(size, evicted):
    racks = Racks(a=(2,), b=(2,))
    racks.queue("default", deserved={"cpu": "2"})
    racks.queue("other", deserved={"cpu": "3"})
    for name, node in zip("uvwx", ("a0", "a0", "b0", "b0"), strict=True):
        racks.group(name, 1, *running(name, node), queue="other")
    racks.group("g", size, *(pod.node_selector({"rack": "b"}) for pod in members("g", size)))
    assert names(racks.decide(RECLAIM, "gang | predicates capacity").evictions) == evicted


def test_pdb_and_cdp_are_not_asked():
    racks = Racks(a=(1,))
    scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    racks.group("v", 0, member("v0", on="a0").label(**{COOLDOWN_TIME: "900000h"}).set("status.conditions", [scheduled]))
    racks.group("g", 1, member("g0"), priorityClassName="high")
    assert not racks.decide("enqueue, preempt", "gang cdp").evictions
    assert names(racks.decide(PREEMPT, "gang pdb cdp").evictions) == ["v0"]


@pytest.mark.parametrize(("capability", "evicted"), [("9", ["t0"]), ("4", ["t0", "w0"])])
def test_only_the_bundles_that_the_nodes_or_the_queue_need_are_evicted(capability, evicted):
    racks = Racks(a=(2,), b=(1, 1, 1))
    racks.queue("default", capability={"cpu": capability})
    for name, node in zip("tuvw", ("a0", "b0", "b1", "b2"), strict=True):
        racks.group(name, 1, *running(name, node))
    racks.group("g", 1, member("g0", "2"), priorityClassName="high")
    assert sorted(names(racks.decide(PREEMPT, "priority gang capacity").evictions)) == evicted


@pytest.mark.parametrize("needs", ["2", "3"])
def test_no_rack_is_emptied_if_another_is_free_or_none_could_hold_min_resources(needs):
    racks = Racks(a=(2,), b=(2,))
    racks.group("v", 1, *running("v", "a0", "a0"))
    racks.group("g", 1, member("g0"), priorityClassName="high", networkTopology=hard(1), minResources={"cpu": needs})
    assert not racks.decide("enqueue, gangpreempt").evictions


@pytest.mark.parametrize(
    ("actions", "cause"), [(PREEMPT, "needs room for all 5 pending members"), ("enqueue, preempt", "does not preempt")]
)
def test_a_group_that_cannot_evict_is_told_why(actions, cause):
    racks = full_racks()
    racks.group("g", 1, *members("g", 5), priorityClassName="high", networkTopology=hard(2))
    assert cause in racks.decide(actions).jobs["default/g"].holds[-1].message


@pytest.mark.parametrize(
    ("spec", "spare"),
    [
        ({"minMember": 3}, "0"),
        ({"minMember": 5}, "0123"),
        ({"minMember": 2, "minTaskMember": {"a": 2}}, "23"),
        ({"minMember": 1, "subGroupPolicy": parts(2, 1)}, "01"),
        ({"minMember": 1, "subGroupPolicy": parts(2, 2)}, ""),
    ],
)
def test_spare_pods_keep_the_minimums_of_the_group_its_roles_and_its_sub_groups(spec, spare):
    racks = Racks(a=(4,))
    pods = [member(f"v{n}", on="a0", role="ab"[n // 2]).uid(f"u{n}").label(part=str(n // 2)) for n in range(4)]
    racks.group("v", 0, *pods, **spec)
    job = racks.cache.jobs["default/v"]
    safe = [task for bundle in bundles_of(job, job.tasks.values()) if not bundle.whole for task in bundle.tasks]
    assert "".join(task.pod.name[1] for task in safe) == spare
