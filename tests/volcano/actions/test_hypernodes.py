"""allocate with HyperNodes."""

from operator import methodcaller
from random import Random
from unittest.mock import patch

import numpy as np
import pytest
from msgspec.structs import replace

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.cache.objects import NOT_LISTED
from scheduler.volcano.actions.bounds import ScoreBounds
from scheduler.volcano.actions.domains import DomainChoice
from scheduler.volcano.actions.hypernodes import HyperNodeAllocator
from scheduler.volcano.actions.replicas import ReplicaSearch
from scheduler.volcano.engine import Engine
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.session.statement import Statement
from scheduler.volcano.topology.network import Network
from tests.plugins.harness import handle
from tests.volcano.engine_harness import member, names
from tests.volcano.test_incremental import FirstOfEquals
from tests.volcano.topology.harness import SOFT, TIERS, Racks, exactly, hard, members, parts, racks_of


@pytest.mark.parametrize(
    ("size", "topology", "expected"),
    [
        (2, hard(1), "aa"),
        (3, hard(2), "bbb"),
        (5, hard(1), ""),
        (6, hard(2), "aabbbb"),
        (6, SOFT | {"highestTierAllowed": 1}, "aabbbb"),
        (5, {"highestTierName": "t1"}, ""),
    ],
)
def test_a_group_takes_the_fullest_domain_of_the_lowest_tier_that_works(size, topology, expected):
    racks = Racks(a=(1, 1), b=(2, 2))
    racks.group("g", size, *members("g", size), networkTopology=topology)
    assert "".join(sorted(racks_of(racks.decide().binds))) == expected


def test_each_sub_group_stays_in_one_rack():
    racks = Racks(a=(2, 1), b=(2, 2))
    racks.group("g", 6, *members("g", 6, per_part=2), subGroupPolicy=parts(2, 3, hard(1)), networkTopology=hard(2))
    assert racks_of(racks.decide().binds) == "aabbbb"


@pytest.mark.parametrize("apart", ["", "port", "anti-affinity"])
def test_one_trial_is_enough_for_a_group_without_sub_groups(apart):
    racks = Racks(a=(1, 1), b=(4,), c=(2, 2, 1), d=(2, 2, 2))
    term = {"labelSelector": {}, "topologyKey": "kubernetes.io/hostname"}
    edits = {"port": methodcaller("host_port", 80), "anti-affinity": methodcaller("requires_pods", term, anti=True)}
    racks.group("g", 3, *map(edits.get(apart, lambda pod: pod), members("g", 3)), networkTopology=hard(2))
    with patch.object(HyperNodeAllocator, "_round", autospec=True, side_effect=HyperNodeAllocator._round) as trials:
        assert racks_of(racks.decide().binds) == ("ccc" if apart else "bbb")
    assert trials.call_count == 1


def test_equal_sub_groups_are_tried_only_in_the_spine_that_scores_best():
    racks = Racks(a=(2,), b=(3,), c=(3,), d=(3,), e=(2,), f=(2,), spine=False)
    for spine in ("ab", "cd", "ef"):
        racks.hyper_node(spine, 2, exactly("HyperNode", *spine))
    racks.group("g", 4, *members("g", 4, per_part=2), subGroupPolicy=parts(2, 2, hard(1)), networkTopology=hard(2))
    with patch.object(HyperNodeAllocator, "_round", autospec=True, side_effect=HyperNodeAllocator._round) as trials:
        assert racks_of(racks.decide().binds) == "eeff"
    assert trials.call_count == 2


def test_a_replacement_stays_with_the_running_members():
    racks = Racks(a=(1,), b=(4,))
    racks.group("g", 2, member("g0", on="a0"), member("g1"), networkTopology=hard(1))
    assert "beside its placed members, the closest is a (tier 1), which takes 0 of 1" in racks.held()
    racks.add(member("g2", on="b0"))
    assert racks.held() == "the group may span up to tier 1, but its placed members already span spine (tier 2)"


@pytest.mark.parametrize("known", ["condition", "bind", "takeover", ""])
def test_members_of_sub_groups_without_a_topology_count_once_the_group_was_scheduled(known):
    racks = Racks(a=(2, 1), b=(1,))
    spec = {"minMember": 2, "subGroupPolicy": parts(1, 0), "networkTopology": hard(1)}
    status = {"conditions": [{"type": "Scheduled", "status": "True"}] * (known == "condition")}
    racks.put(POD_GROUPS, {"name": "g", "namespace": "default"}, spec=spec, status=status)
    first, second, third = members("g", 3, per_part=1)
    engine = racks.engine("enqueue, allocate", TIERS)
    racks.add(first, second)
    assert len(engine.run_session(dry_run=known != "bind").binds) == 2
    racks.add(first.on("a0"), second.on("a0"), third)
    racks.node("a1", 9)
    result = engine.run_session(admitted=["default/g"] * (known == "takeover"))
    assert racks_of(result.binds) == ("a" if known else "b")


@pytest.mark.parametrize(
    ("spec", "size", "message"),
    [
        (
            {"networkTopology": hard(1)},
            5,
            "no HyperNode up to tier 1 has room for the group; the closest is b (tier 1), which takes 4 of 5 pending "
            "members and lacks 1 CPU",
        ),
        (
            {"subGroupPolicy": parts(3, 2, hard(1))},
            6,
            "no HyperNode up to tier 1 has room for sub-group p-1; the closest is a (tier 1), which takes 2 of 3 "
            "pending members and lacks 1 CPU",
        ),
        (
            {"networkTopology": hard(1), "subGroupPolicy": parts(3, 2)},
            6,
            "no HyperNode up to tier 1 has room for the group; the closest is b (tier 1), which takes 4 of 6 pending "
            "members and lacks 2 CPU",
        ),
        (
            {"networkTopology": hard(1), "minResources": {"cpu": "5"}},
            2,
            "a network topology needs room for spec.minResources, and a (tier 1) lacks 3 CPU",
        ),
        (
            {"networkTopology": SOFT, "minMember": 1},
            7,
            "a network topology needs room for all pending members, even those above the minimum, and spine "
            "(tier 2) lacks 1 CPU",
        ),
        ({"networkTopology": hard(0)}, 1, "the group may span up to tier 0, and no such HyperNode has nodes"),
    ],
)
def test_the_hold_names_the_closest_domain_and_what_it_lacks(spec, size, message):
    racks = Racks(a=(1, 1), b=(2, 2))
    racks.group("g", size, *members("g", size, per_part=3), **spec)
    assert racks.held() == message
    assert message in racks.decide().jobs["default/g"].condition.message


def test_a_member_on_a_deleted_node_is_disregarded():
    racks = Racks(a=(1,), b=(4,))
    racks.group("g", 3, member("g0", on="a0"), member("g1", on="gone"), member("g2"), networkTopology=hard(1))
    assert "the closest is a (tier 1)" in racks.held()


def test_backfill_ignores_the_topology():
    racks = Racks(a=(1,), b=(1,))
    pods = member("g0", on="a0"), member("g1", "").node_selector({"rack": "b"})
    racks.group("g", 2, *pods, networkTopology=hard(1))
    assert racks_of(racks.decide("enqueue, allocate, backfill").binds) == "b"


def test_a_queue_limit_is_not_blamed_on_the_topology():
    racks = Racks(a=(4,), b=(4,))
    racks.queue("default", capability={"cpu": "2"})
    racks.group("g", 3, *members("g", 3), networkTopology=hard(1))
    assert [hold.limit for hold in racks.decide(tiers=f"{TIERS} proportion").jobs["default/g"].holds] == ["capability"]


@pytest.mark.parametrize("topology", [{"highestTierName": "row"}, {}, hard(1)])
def test_a_hard_topology_without_a_known_limit_gets_an_event(topology):
    racks = Racks(spine=False)
    racks.node("a0", 2)
    racks.group("g", 2, *members("g", 2), networkTopology=topology)
    result = racks.decide()
    assert (len(result.binds), [event.reason for event in result.events]) == (2, ["TopologyIgnored"])


def test_a_broken_tree_holds_only_the_groups_that_need_the_broken_part():
    racks = Racks(a=(2,), b=(2,), c=(3,))
    racks.hyper_node("other", 2, exactly("HyperNode", "a", "c"))
    racks.group("f", 1, member("f0", "3"), networkTopology=hard(1))
    racks.group("g", 2, *members("g", 2, "2"), networkTopology=hard(2))
    racks.group("h", 2, *members("h", 2, "2"), networkTopology=SOFT)
    result = racks.decide()
    assert names(result.binds) == ["f0", "h-w-0", "h-w-1"]
    assert "tree is broken: a has several parents: other and spine (and 1 more)" in result.jobs["default/g"].fit_error


@pytest.mark.parametrize(("tier", "fault"), [("two", "HyperNode top is invalid"), (1001, "top: its tier is not")])
@pytest.mark.parametrize("topology", [hard(2), {"highestTierName": "top"}])
def test_an_unreadable_hypernode_does_not_widen_a_hard_limit(topology, tier, fault):
    racks = Racks(a=(1,), b=(1,), spine=False)
    racks.hyper_node("top", tier, exactly("HyperNode", "a"))
    racks.group("g", 2, *members("g", 2), networkTopology=topology)
    assert fault in racks.held()


@pytest.mark.parametrize(("error", "bound"), [(NOT_LISTED, ["p0"]), ("forbidden", ["p0", "s0"])])
def test_without_hypernodes_only_groups_with_a_topology_wait(error, bound):
    racks = Racks(a=(4,))
    racks.state.objects.set_error(HYPER_NODES.key, error)
    for name, topology in (("h", hard(1)), ("p", None), ("s", SOFT)):
        racks.group(name, 1, member(f"{name}0"), networkTopology=topology)
    result = racks.decide()
    assert names(result.binds) == bound
    assert error in result.jobs["default/h"].waiting[0].message


@pytest.mark.parametrize(("tier", "evicted"), [(1, 0), (2, 2)])
def test_reclaim_evicts_nothing_if_the_freed_nodes_are_too_far_apart(tier, evicted):
    racks = Racks(a=(1,), b=(1,))
    racks.queue("other")
    racks.group("v", 0, member("v0", on="a0"), member("v1", on="b0"), queue="other")
    racks.group("g", 2, *members("g", 2), networkTopology=hard(tier))
    assert len(racks.decide("enqueue, allocate, reclaim").evictions) == evicted


def random_racks(random):
    """Return two spines of three racks, whose sizes rarely give equal scores, and groups of every kind."""
    sizes = {rack: [random.randrange(2000, 7000) / 1000 for _ in range(random.randint(1, 3))] for rack in "abcdef"}
    racks = Racks(**sizes, spine=False)
    racks.hyper_node("left", 2, exactly("HyperNode", *"abc"))
    racks.hyper_node("right", 2, exactly("HyperNode", *"def"))
    for name in "ghi":
        spec, size = {"networkTopology": random.choice([None, SOFT, hard(1), hard(2)])}, random.randint(1, 3)
        if random.random() < 0.6:
            spec["subGroupPolicy"] = parts(size, random.randint(0, 2), random.choice([None, SOFT, hard(1)]))
        pods = members(name, size * random.randint(2, 3), random.choice("112"), per_part=size)
        apart = {
            "labelSelector": {"matchLabels": random.choice([{}, {"part": "0"}])},
            "topologyKey": "kubernetes.io/hostname",
        }
        edit = random.choice(
            [*[lambda pod: pod] * 4, lambda pod: pod.host_port(80), methodcaller("requires_pods", apart, anti=True)]
        )
        pods = list(map(edit, pods))
        racks.group(name, random.choice([len(pods), len(pods), size]), *pods, **spec)
    return racks


def placements(seed):
    racks = random_racks(Random(seed))
    conf = racks.engine("enqueue, allocate", TIERS).conf
    result = Engine(conf, replace(handle(racks.state), random=FirstOfEquals()), "volcano", racks.cache).run_session()
    assert not result.errors, result.errors
    return racks, {key: placement.node for key, placement in result.binds.items()}


def check_search(seeds):
    """Compare each choice with a trial in every allowed domain. Equal scores may be resolved differently."""
    original, fill = HyperNodeAllocator._place_group, HyperNodeAllocator._fill_domain

    def checked(self, statement, sheet):
        choice, best = self._choice, []
        with (
            patch.object(DomainChoice, "missing", return_value=0),
            patch.object(ReplicaSearch, "advance", return_value=False),
        ):
            for domains in (
                self._network.by_tier(choice.viable(sheet, None, choice.allowed(sheet, None))) if sheet else ()
            ):
                for domain in domains.tolist():
                    self._failed.clear()
                    with Statement(self._session, sheet.job) as trial:
                        score = fill(self, trial, sheet.copy(), domain)
                        best += [] if score is None else [(score, nodes_of(trial))]
                if best:
                    break
        rest = original(self, statement, sheet)
        top = [nodes for score, nodes in best if score > max(score for score, _ in best) - 1e-6]
        if nodes_of(statement) not in (top or [{}]):
            raise RuntimeError("another domain scores more")
        return rest

    with patch.object(HyperNodeAllocator, "_place_group", checked):
        list(map(placements, seeds))


def nodes_of(statement):
    return {step.task: step.placement.node for step in statement.steps()}


def test_the_shortcuts_decide_as_a_trial_in_every_domain_does():
    check_search(range(60))


def test_a_wrong_bound_is_noticed(monkeypatch):
    monkeypatch.setattr(ScoreBounds, "best_possible", lambda _self, _sheet, domains, _: np.zeros(len(domains)))
    with pytest.raises(AssertionError, match="another domain scores more"):
        check_search(range(60))


def check_limits(seeds):
    spans = {1: lambda nodes: {node[0] for node in nodes}, 2: lambda nodes: {node < "d" for node in nodes}}
    for racks, bound in map(placements, seeds):
        for job in racks.cache.jobs.values():
            sub_groups = list(job.sub_groups or ())
            for part, topology in [
                (job, job.sub_groups and job.sub_groups.topology),
                *((s, s.topology) for s in sub_groups),
            ]:
                nodes = [bound[task.pod.key] for task in part.tasks.values() if task.pod.key in bound]
                assert not topology or topology.mode != "hard" or len(spans[topology.highest_tier_allowed](nodes)) <= 1
                assert part is job or not nodes or len(nodes) >= part.size


def test_no_hard_limit_is_exceeded_and_no_sub_group_is_split():
    check_limits(range(100, 160))


def test_an_exceeded_limit_is_noticed(monkeypatch):
    monkeypatch.setattr(Network, "hard_limit", lambda *_: 3)
    with pytest.raises(AssertionError):
        check_limits(range(100, 160))
