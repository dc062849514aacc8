"""PodGroups for pods that have none."""

import pytest

from scheduler.api import volcano as api
from scheduler.api.decode import decode_as
from scheduler.api.pod import Pod
from scheduler.volcano.status.manifests import group_for, min_resources


def pod(**meta):
    resources = {"requests": {"cpu": "500m", "memory": "1Gi", "a.io/gpu": "1"}, "limits": {"memory": "1536Mi"}}
    spec = {"containers": [{"resources": resources}], "overhead": {"cpu": "10m"}, "priorityClassName": "high"}
    return decode_as(Pod, {"metadata": {"namespace": "ns", "name": "p", "uid": "u", **meta}, "spec": spec})


def test_bare_pod_owns_a_group_of_one():
    group = group_for(pod())
    assert group["metadata"]["name"] == "podgroup-u"
    assert group["metadata"]["ownerReferences"][0]["kind"] == "Pod"
    assert group["spec"].items() >= {"minMember": 1, "queue": "default", "priorityClassName": "high"}.items()


def test_group_inherits_from_the_controller_and_the_pod():
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "rs", "uid": "o", "controller": True}
    annotations = {api.QUEUE_NAME: "q", api.PREEMPTABLE: "false", api.TOPOLOGY_TIER: "1"}
    inherited = {api.GROUP_MIN_MEMBER: "3", api.SLA_WAITING_TIME: "1m", "other": "x"}
    group = group_for(pod(ownerReferences=[owner], annotations=annotations), inherited)
    assert group["metadata"]["name"] == "podgroup-o"
    assert group["metadata"]["ownerReferences"] == [owner]
    assert set(group["metadata"]["annotations"]) == {api.SLA_WAITING_TIME, api.PREEMPTABLE, api.SCHEDULER_NAME}
    topology = {"mode": "hard", "highestTierAllowed": 1}
    assert group["spec"].items() >= {"minMember": 3, "queue": "q", "networkTopology": topology}.items()


@pytest.mark.parametrize(
    ("mode", "tier", "expected"),
    [
        (None, None, None),
        ("SOFT", None, {"mode": "soft"}),
        ("loose", "+02", {"mode": "hard", "highestTierAllowed": 2}),
        (None, "-0", {"mode": "hard", "highestTierAllowed": 0}),
        *((None, tier, {"mode": "hard"}) for tier in ("", " 1", "1.0", "1_0", "rack", str(2**63), "9" * 5000)),
    ],
)
def test_network_topology_is_read_as_volcano_does(mode, tier, expected):
    given = {api.TOPOLOGY_MODE: mode, api.TOPOLOGY_TIER: tier}
    annotations = {key: value for key, value in given.items() if value is not None}
    assert group_for(pod(annotations=annotations))["spec"].get("networkTopology") == expected


def test_a_negative_tier_is_rejected():
    with pytest.raises(ValueError, match="highest-tier must not be negative"):
        group_for(pod(annotations={api.TOPOLOGY_TIER: "-1"}))


def test_only_some_of_the_pods_metadata_is_copied():
    affinity, least, most = (
        f"volcano.sh/{key}" for key in ("task-topology-affinity", "jdb-min-available", "jdb-max-unavailable")
    )
    own = {api.COOLDOWN_TIME: "1m", api.PREEMPTABLE + "-not": "x", affinity: "a", least: "1", most: "2"}
    meta = group_for(pod(labels=own, annotations=own), {affinity: "a,b", api.COOLDOWN_TIME: "2m"})["metadata"]
    del meta["annotations"][api.SCHEDULER_NAME]
    assert meta["annotations"] == {api.COOLDOWN_TIME: "1m", affinity: "a,b", least: "1"}
    assert meta["labels"] == {api.COOLDOWN_TIME: "1m"}


@pytest.mark.parametrize("size", ["", "-1", "two", "1.5", "9" * 10])
def test_invalid_size_is_rejected(size):
    with pytest.raises(ValueError, match="group-min-member must be a number"):
        group_for(pod(), {api.GROUP_MIN_MEMBER: size})


def test_min_resources_use_the_names_of_quotas():
    requests = {"cpu": "1530m", "memory": "3Gi", "a.io/gpu": "3"}
    assert min_resources([(pod(), 2), (pod(), 1)]) == {
        **requests,
        **{f"requests.{name}": amount for name, amount in requests.items()},
        "limits.memory": "4608Mi",
        "pods": "3",
        "count/pods": "3",
    }
