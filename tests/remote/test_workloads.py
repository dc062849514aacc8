"""Choosing the pod that stands for a workload."""

import json

import pytest

from scheduler.api.type_names import CRON_JOB, DEPLOYMENT, JOB
from scheduler.remote.leader import ReachError
from scheduler.remote.workloads import choose_pod


def item(name, owner, node="", **meta):
    owners = [{"uid": owner, "controller": True}]
    return {"metadata": {"name": name, "uid": name, "ownerReferences": owners, **meta}, "spec": {"nodeName": node}}


class Api:
    def __init__(self, *pods, conditions=()):
        children = {"items": [item("child", "web"), item("foreign", "other")]}
        workload = {**item("web", ""), "status": {"conditions": conditions}}
        self.responses = {"web": workload, "replicasets": children, "jobs": children, "pods": {"items": pods}}

    async def request(self, method, path):
        return json.dumps(self.responses[path.partition("?")[0].rpartition("/")[2]])


@pytest.mark.parametrize(("kind", "owner"), [(DEPLOYMENT, "child"), (CRON_JOB, "child"), (JOB, "web")])
async def test_a_pending_pod_of_the_workload_is_preferred(kind, owner):
    api = Api(item("a", "foreign"), item("b", owner, "n"), item("c", owner, deletionTimestamp="1"), item("d", owner))
    assert await choose_pod(api, kind, "shop", "web") == ("d", f"{kind.kind} shop/web: 1 placed, 1 pending")


async def test_otherwise_the_newest_pod_is_chosen():
    api = Api(item("old", "web", "n", creationTimestamp="2025"), item("new", "web", "n", creationTimestamp="2026"))
    assert (await choose_pod(api, JOB, "shop", "web"))[0] == "new"


async def test_without_pods_the_controllers_failure_is_quoted():
    api = Api(conditions=[{"type": "ReplicaFailure", "message": "exceeded quota"}])
    with pytest.raises(ReachError, match="no pending or running pods; its controller reports: exceeded quota"):
        await choose_pod(api, DEPLOYMENT, "shop", "web")
