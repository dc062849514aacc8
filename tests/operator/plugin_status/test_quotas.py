"""The used amounts of an ElasticQuota."""

from scheduler.operator.plugin_status.quotas import QuotaStatus, pod_requests
from tests.contrib.coscheduling.rig import pod, stored


def containers(*requests):
    return [{"name": f"c{index}", "resources": {"requests": one}} for index, one in enumerate(requests)]


def test_a_pod_uses_its_containers_sum_or_its_largest_init_container():
    manifest = pod(
        "p",
        containers=containers({"cpu": "1", "memory": "1Gi"}, {"cpu": "1500m", "memory": "1Gi"}),
        initContainers=containers({"cpu": "2", "memory": "3Gi"}, {"cpu": "2"}),
        overhead={"cpu": "1"},
    )
    amounts = pod_requests(stored(manifest).spec)
    assert {name: str(amount) for name, amount in amounts.items()} == {"cpu": "2500m", "memory": "3Gi"}


async def test_running_pods_of_the_namespace_count(bench):
    state = bench.handle.state
    state.set_pod(state.info(stored(pod("earlier", phase="Running", nodeName="n"))))
    keeper = bench.follow(QuotaStatus(bench.handle))
    bench.put("q", {"min": {"cpu": 1}, "max": {"memory": "1Gi"}}, {"used": {"example.com/gpu": "1"}})
    for manifest in (pod("a", phase="Running"), pod("pending"), pod("b", phase="Running", namespace="other")):
        keeper.on_pod(None, stored(manifest))
    assert await bench.status("q") == {"used": {"cpu": "2", "memory": "0"}}
    keeper.on_pod(None, stored(pod("a", phase="Succeeded")))
    keeper.on_pod(stored(pod("earlier")), None)
    assert await bench.status("q") == {"used": {"cpu": "0", "memory": "0"}}
    assert bench.reasons == ["Synced", "Synced"]


async def test_an_equal_amount_in_another_form_is_not_rewritten(bench):
    keeper = bench.follow(QuotaStatus(bench.handle))
    keeper.on_pod(None, stored(pod("a", phase="Running")))
    bench.put("q", {}, {"used": {"cpu": "1000m"}})
    assert await bench.status("q") == {"used": {"cpu": "1000m"}}


async def test_only_the_first_quota_of_a_namespace_is_kept(bench):
    bench.follow(QuotaStatus(bench.handle))
    for name in "ab":
        bench.put(name, {"min": {"cpu": "1"}})
    assert not await bench.status("b")
    bench.cluster.delete(bench.resource, "default", "a")
    assert await bench.status("b") == {"used": {"cpu": "0"}}
