"""Explanations name the quota and the amounts."""

from pathlib import Path

from scheduler.sdk import simulate
from tests.contrib.capacity_scheduling.quotas import cluster, quota
from tests.contrib.preempting import member


async def test_the_suggested_maximum_admits_the_pod():
    rig = cluster(16)
    await rig.run(quota("a", 4, 6), quota("b", 4), member("a/x", 5, on="n1"), member("a/p", 2))
    why = rig.why_not("a/p")
    assert why.facts[0] == "ElasticQuota a/q uses 5 cpu; 2 more would exceed its max, 6"
    (suggestion,) = why.helps
    assert suggestion.sentence == "raising max.cpu to 7 in ElasticQuota a/q opens n1"
    assert suggestion.commands == (
        """kubectl patch elasticquota q -n a --type=merge -p '{"spec":{"max":{"cpu":"7"}}}'""",
    )
    assert rig.preview("a/p").sentence.endswith("1 node has no pod with a priority below 0 in namespace a")
    assert await rig.run() == {"a/x"}
    assert await rig.run(quota("a", 4, 7)) == {"a/x", "a/p"}


def test_a_resource_that_the_quota_does_not_list_is_pointed_out():
    rig = cluster(16)
    rig.put(quota("a", 4, 6), member("a/p").memory("1Gi"))
    why = rig.why_not("a/p")
    assert why.facts[0].endswith("1Gi more would exceed its max, 0 (spec.max does not list memory)")
    assert why.helps[0].change == {"quota": "a/q", "max.memory": "1Gi", "min.memory": "1Gi"}


def test_reclaim_is_previewed_with_the_borrower():
    rig = cluster(16)
    rig.put(quota("a", 4), quota("b", 4), member("a/x", 4, 9, on="n1"), member("a/y", 3, 8, on="n1"), member("b/p", 2))
    assert rig.why_not("b/p").facts == (
        "all ElasticQuotas together use 7 cpu; 2 more would exceed the sum of their mins, 8",
        "ElasticQuota a/q borrows cpu: it uses 7 with a min of 4",
        "ElasticQuota b/q stays within its min with this pod, so it may reclaim from borrowers",
    )
    assert rig.preview("b/p").sentence == "Preemption would help now: it would evict a/y (priority 8) from n1"
    assert len(rig.state.pods) == 2


def test_a_higher_priority_is_suggested_only_if_it_allows_the_eviction():
    rig = cluster(2)
    rig.put(quota("a", 1), quota("b", 9), member("a/x", 2, 5, on="n1"), member("a/p", 2), member("free/p", 2))
    priorities = {
        key: [one.change["priority"] for one in rig.why_not(key).helps if one.kind == "raisePriority"]
        for key in ("a/p", "free/p")
    }
    assert priorities == {"a/p": ["6"], "free/p": []}


def test_a_pair_of_suggestions_is_listed_once():
    rig = cluster(2)
    rig.put(quota("a", 1, 1), member("a/p", 4))
    kinds = [frozenset(one.kind.split("+")) for one in rig.why_not("a/p").helps]
    assert kinds.count(frozenset({"raiseElasticQuota", "addNode"})) == 1


def test_each_replica_is_named_in_its_own_explanation():
    example = Path(__file__).parents[3] / "docs/examples/elastic-quotas"
    spec = {"containers": [{"name": "app", "image": "app", "resources": {"requests": {"cpu": "7"}}}]}
    pods = [
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "shop", "name": name}, "spec": spec}
        for name in ("one", "two")
    ]
    assert "Pod shop/two is rejected" in simulate([example, *pods])["shop/two"].why_not.sentence
