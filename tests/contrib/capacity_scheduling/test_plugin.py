"""Admission, borrowing and reclaim."""

import json

import pytest

from scheduler.cli.main import main
from scheduler.client.kinds import resource_for_kind
from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS
from tests.contrib.capacity_scheduling.quotas import cluster, quota
from tests.contrib.preempting import EXAMPLES, Cluster, configuration, member

TERMINATING = "not eligible due to a terminating pod on the nominated node."


async def test_a_team_borrows_up_to_its_max_and_gives_back_down_to_its_min():
    rig = cluster(8)
    bound = await rig.run(quota("a", 4, 6), quota("b", 4, 6), *(member(f"a/{name}", 2) for name in "wxyz"))
    assert bound == {"a/w", "a/x", "a/y"}
    assert rig.messages["a/z"] == (
        "0/1 nodes are available: Pod a/z is rejected in PreFilter because ElasticQuota a is more than Max. "
        "0/1 nodes are available: 1 No victims found on node n1 for preemptor pod z."
    )
    bound = await rig.run(*(member(f"b/{name}", 2) for name in "xyz"))
    assert sorted(key[0] for key in bound) == ["a", "a", "b", "b"]
    assert "Pod b/z is rejected in PreFilter because total ElasticQuota used is more than min" in rig.messages["b/z"]


@pytest.mark.parametrize("cpus", [8, 100], ids=["full node", "idle node"])
async def test_a_minimum_is_reclaimed_although_all_minimums_are_used_up(cpus):
    rig = cluster(cpus)
    borrowers = [member(f"a/p{index}", 2, 100 + index, on="n1") for index in range(4)]
    assert await rig.run(quota("a", 4), quota("b", 4), *borrowers, member("b/p", 3)) == {"a/p2", "a/p3", "b/p"}


async def test_a_borrower_gives_nothing_once_it_is_at_its_min():
    rig = cluster(6)
    rig.put(quota("a", 4), quota("b", 4), *(member(f"a/{name}", 2, on="n1") for name in "xyz"))
    assert await rig.run(member("b/p", 4, 100)) == {"a/x", "a/y", "a/z"}
    assert rig.messages["b/p"].endswith("0/1 nodes are available: 1 Insufficient cpu.")


async def test_reclaim_takes_from_the_borrower_among_three_quotas():
    rig = cluster(50, 50)
    rig.put(quota("a", 1, 3), quota("b", 3, 3), quota("c", 3, 4), member("a/high", 1, 9, on="n1"))
    rig.put(member("a/x", on="n2"), member("a/y", on="n2"), *(member(f"b/{name}", on="n1") for name in "xyz"))
    bound = await rig.run(*(member(f"c/{name}") for name in "wxyz"))
    assert sorted(key[0] for key in bound) == list("abbbccc")
    assert "a/high" in bound


async def test_above_its_min_a_pod_preempts_only_lower_priorities_of_its_namespace():
    rig = cluster(4)
    rig.put(quota("a", 2), quota("b", 2), member("a/equal", 1, 5, on="n1"), member("a/lower", 1, 4, on="n1"))
    rig.put(member("b/lowest", 1, on="n1"), member("free/lowest", 1, on="n1"))
    bound = await rig.run(member("a/first", 1, 5), member("a/second", 1, 5))
    assert bound == {"a/equal", "a/first", "b/lowest", "free/lowest"}


async def test_without_a_quota_a_pod_preempts_only_pods_without_one():
    rig = cluster(3)
    rig.put(quota("a", 0), member("a/borrower", on="n1"), member("free/low", on="n1"), member("free/x", 1, 5, on="n1"))
    assert await rig.run(member("other/p", 1, 5), member("other/q", 1, 5)) == {"a/borrower", "free/x", "other/p"}


async def test_victims_come_from_one_node():
    rig = cluster(10, 10)
    rig.put(quota("a", 2), member("a/x", on="n1"), member("a/y", on="n2"))
    assert await rig.run(member("a/big", 2, 9)) == {"a/x", "a/y"}
    assert rig.messages["a/big"].endswith("0/2 nodes are available: 2 global quota max exceeded.")


@pytest.mark.parametrize(("sizes", "nominated", "victims"), [([1, 1, 1], 1, 2), ([1, 1, 1], 4, 3), ([3], 4, 0)])
async def test_a_reclaim_on_a_full_node_leaves_quota_for_nominated_pods(sizes, nominated, victims):
    rig = cluster(3, 8)
    rig.put(quota("a", 0), quota("b", 1), quota("c", 2))
    rig.put(*(member(f"a/p{index}", cpu, on="n1") for index, cpu in enumerate(sizes)))
    rig.state.nominations.add(rig.state.info(member("c/first", nominated).build()), "n2")
    rig.put(member("b/p"))
    await rig.step()
    assert len(rig.state.pods) == len(sizes) - victims
    assert ("1 global quota max exceeded" in rig.messages["b/p"]) is not bool(victims)


async def test_a_pod_that_never_preempts_does_not_reclaim():
    rig = cluster(2)
    polite = member("b/p", 2).set("spec.preemptionPolicy", "Never")
    assert await rig.run(quota("a", 0), quota("b", 2), member("a/x", 2, on="n1"), polite) == {"a/x"}
    assert rig.messages["b/p"].endswith("is more than min. not eligible due to preemptionPolicy=Never.")


@pytest.mark.parametrize(
    ("preemptor", "leaving", "priority", "waits"),
    [
        ("owed", "owed", 0, True),
        ("owed", "owed", 5, False),
        ("owed", "borrower", 9, True),
        ("owed", "free", 0, False),
        ("borrower", "owed", 0, False),
        ("free", "other", 0, True),
        ("free", "borrower", 0, False),
    ],
)
async def test_a_nominated_pod_waits_for_terminating_pods_that_it_could_evict(preemptor, leaving, priority, waits):
    rig = cluster(1)
    rig.put(quota("owed", 9), quota("borrower", 0), member(f"{leaving}/old", 1, priority, on="n1").terminating())
    rig.put(member(f"{preemptor}/p", 1, 5).nominated("n1"))
    await rig.step()
    assert rig.messages[f"{preemptor}/p"].endswith(TERMINATING) is waits


@pytest.mark.parametrize(
    "change",
    [
        lambda rig: rig.delete("a/old"),
        lambda rig: rig.put(member("a/old", on="n1").set("status.phase", "Succeeded")),
        lambda rig: rig.put(quota("a", 2)),
        lambda rig: rig.put(quota("b", 1)),
        lambda rig: rig.api.delete(resource_for_kind(ELASTIC_QUOTAS), "a", "q"),
    ],
    ids=["pod deleted", "pod finished", "quota raised", "quota added", "quota deleted"],
)
async def test_a_rejected_pod_is_retried_when_there_is_quota(change):
    rig = cluster(8)
    assert await rig.run(member("a/old", on="n1"), quota("a", 1), member("a/new")) == {"a/old"}
    change(rig)
    assert "a/new" in await rig.run()


async def test_pods_count_while_their_binds_are_in_flight():
    rig = cluster(8)
    rig.put(quota("a", 2), *(member(f"a/{name}") for name in "xyz"))
    while rig.scheduler.schedule_next():
        pass
    assert set(rig.state.assumed) == {"a/x", "a/y"}
    assert await rig.run() == {"a/x", "a/y"}


async def test_the_extension_points_can_be_listed_one_by_one():
    enabled = {"enabled": [{"name": "CapacityScheduling"}]}
    plugins = {"preFilter": enabled, "postFilter": {**enabled, "disabled": [{"name": "*"}]}, "reserve": enabled}
    rig = Cluster(configuration("elastic-quotas", plugins=plugins), 8)
    assert await rig.run(quota("a", 1), member("a/x"), member("a/y")) == {"a/x"}


async def test_a_pod_that_an_earlier_plugin_refused_does_not_preempt():
    rig = cluster(1)
    claiming = member("a/p", 1, 9).volume("data", persistentVolumeClaim={"claimName": "missing"})
    assert await rig.run(quota("a", 1), member("a/x", on="n1"), claiming) == {"a/x"}
    assert rig.messages["a/p"].endswith("not eligible due to failed to read from cycleState")


async def test_an_invalid_quota_stops_only_its_own_namespace():
    rig = cluster(8)
    assert await rig.run(quota("a", {"cpu": "lots"}), quota("b", 1), member("b/p"), member("a/p")) == {"b/p"}
    assert "ElasticQuota a/q is invalid" in rig.messages["a/p"]


async def test_no_pod_is_admitted_while_quotas_cannot_be_watched():
    rig = cluster(8)
    rig.state.objects.set_error(ELASTIC_QUOTAS.key, "install the CRD")
    assert await rig.run(member("a/p")) == set()
    assert "install the CRD" in rig.messages["a/p"]


async def test_reclaim_pauses_if_a_borrower_of_higher_priority_keeps_taking_the_room():
    rig = cluster(1)
    rig.put(quota("a", 0), quota("b", 9), member("a/p0", 1, 9, on="n1"), member("b/p"))
    for index in range(1, 4):
        await rig.step()
        if not len(rig.state.pods):
            rig.put(member(f"a/p{index}", 1, 9))
            await rig.step()
            rig.scheduler.queue.activate([("b", "p")])
    assert "backing off" in rig.messages["b/p"]
    assert {one.key for one in rig.state.pods} == {"a/p2"}


@pytest.mark.parametrize("from_snapshot", [False, True], ids=["manifests", "snapshot"])
def test_the_example(from_snapshot, tmp_path, capsys):
    source, config = EXAMPLES / "elastic-quotas/cluster.yaml", f"--config={EXAMPLES}/elastic-quotas/config.yaml"
    if from_snapshot:
        assert main(["simulate", f"-f{source}", config, f"--snapshot={tmp_path}/saved.tar.zst"]) == 0
        source = tmp_path / "saved.tar.zst"
        capsys.readouterr()
    assert main(["simulate", f"-f{source}", config, "--self-check", "-o", "json"]) == 0
    output = capsys.readouterr().out
    outcomes = {one["pod"]: (one["node"], one["victims"]) for one in json.loads(output)["decisions"]}
    assert outcomes == {"shop/web": ("node-1", ["research/train-2"]), "shop/report": (None, [])}
    assert "all ElasticQuotas together use 8 cpu; 3 more would exceed the sum of their mins, 8" in output
    assert "raising max.cpu to 7 and min.cpu to 7 in ElasticQuota shop/quota opens node-1" in output
