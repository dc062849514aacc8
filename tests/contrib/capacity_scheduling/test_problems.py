"""A faulty ElasticQuota harms only its own namespace, and is reported."""

import pytest

from tests.contrib.capacity_scheduling.quotas import cluster, quota
from tests.contrib.preempting import member

INVALID = {
    "negative min": (quota("odd", {"memory": "-1"}), "spec.min.memory is negative"),
    "negative extended min": (quota("odd", {"example.com/gpu": -5}), "spec.min.example.com/gpu is negative"),
    "hugely negative min": (quota("odd", {"cpu": "-1e30"}), "spec.min.cpu is negative"),
    "negative max": (quota("odd", 1, -1), "spec.max.cpu is negative"),
    "overflowing min": (quota("odd", {"cpu": "1e16"}), "spec.min.cpu is too large"),
    "no quantity": (quota("odd", {"cpu": "1e99999999999999999999"}), "unable to parse"),
    "wrong type": (quota("odd", {"cpu": ["1"]}), "spec.min"),
    "long name": (quota("odd", {"é" * 2000: -1}), "spec.min.é"),
}
each_invalid = pytest.mark.parametrize(("odd", "why"), INVALID.values(), ids=INVALID)


def events(rig):
    return [(one.regarding.namespace, one.regarding.name, one.reason) for one in rig.api.events if is_on_quota(one)]


def is_on_quota(event):
    return event.regarding.kind == "ElasticQuota"


@each_invalid
async def test_an_invalid_quota_neither_blocks_nor_lends_to_other_namespaces(odd, why, caplog):
    rig = cluster(8, 8)
    running = [member("odd/x", 4, on="n1"), member("odd/y", 4, on="n2")]
    bound = await rig.run(odd, quota("b", 2), *running, member("odd/p"), member("b/p", 2), member("b/q"))
    assert bound == {"odd/x", "odd/y", "b/p"}
    assert "total ElasticQuota used is more than min" in rig.messages["b/q"]
    (event,) = filter(is_on_quota, rig.api.events)
    assert (event.type, event.reason, event.regarding.namespace) == ("Warning", "InvalidQuota", "odd")
    assert event.regarding.uid
    assert len(event.note.encode()) <= 1024
    for text in (event.note, rig.messages["odd/p"]):
        assert "ElasticQuota odd/q is invalid" in text
        assert why in text
    assert "Error scheduling" not in caplog.text
    assert "odd/p" in await rig.run(quota("odd", 9))


async def test_an_invalid_quota_does_not_protect_its_pods_from_reclaim():
    rig = cluster(2)
    assert await rig.run(quota("odd", -1), quota("b", 2), member("odd/x", 2, 9, on="n1"), member("b/p", 2)) == {"b/p"}


async def test_pods_nominated_under_an_invalid_quota_use_no_quota_of_others():
    rig = cluster(8)
    rig.put(quota("odd", -1), quota("b", 2))
    rig.state.nominations.add(rig.state.info(member("odd/p", 4).build()), "n1")
    assert await rig.run(member("b/p", 2)) == {"b/p"}


async def test_a_min_counts_only_up_to_the_max():
    rig = cluster(16)
    pods = [member("odd/p"), member("odd/q"), member("b/p", 2), member("b/q")]
    assert await rig.run(quota("odd", 100, 1), quota("b", 2), *pods) == {"odd/p", "b/p"}
    assert "spec.min.cpu is above spec.max.cpu" in rig.messages["odd/q"]
    assert "odd" not in rig.messages["b/q"]
    assert events(rig) == [("odd", "q", "MinAboveMax")]


@pytest.mark.parametrize("minimum", [-1, 100])
async def test_a_second_quota_is_ignored(minimum):
    rig = cluster(16)
    quotas = [quota("odd", 1, 1, creationTimestamp="2020-01-01T00:00:00Z"), quota("odd", minimum, name="newer")]
    pods = [member("odd/p"), member("odd/q"), member("b/p", 2), member("b/q")]
    assert await rig.run(*quotas, quota("b", 2), *pods) == {"odd/p", "b/p"}
    assert "ElasticQuota odd/newer is ignored" in rig.messages["odd/q"]
    assert events(rig) == [("odd", "newer", "DuplicateQuota")]


async def test_events_start_with_the_first_attempt_and_then_need_no_pod():
    rig = cluster(8)
    await rig.run(quota("a", -1))
    assert events(rig) == []
    await rig.run(member("free/p"))
    await rig.run(quota("b", -1), quota("c", 1, 2))
    assert events(rig) == [("a", "q", "InvalidQuota"), ("b", "q", "InvalidQuota")]


async def test_a_status_update_repeats_no_event_but_a_new_problem_gets_one():
    rig = cluster(8)
    await rig.run(quota("a", -1), member("free/p"))
    await rig.run(quota("a", -1))
    await rig.run(quota("a", {"memory": -1}))
    first, second = filter(is_on_quota, rig.api.events)
    assert ("cpu" in first.note, first.series, "memory" in second.note) == (True, None, True)


async def test_explanations_record_no_event():
    rig = cluster(8)
    await rig.run(quota("a", 2, 4), quota("b", 0), member("b/x", 4, 9, on="n1"), member("a/p", 3))
    assert "raiseElasticQuota" in str(rig.why_not("a/p"))
    await rig.run()
    assert events(rig) == []
