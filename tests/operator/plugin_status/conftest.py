import asyncio

import pytest

from scheduler.api.kinds import manifest_of
from scheduler.cache.state import ClusterState
from scheduler.client.kinds import resource_for_kind
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.client.objectwriter import ObjectWriter
from scheduler.framework.handle import Handle


class Bench:
    """An in-memory cluster that records the writes and events of a status keeper."""

    def __init__(self):
        self.cluster = MemoryCluster()
        self.patches, self.reasons, self.tasks = [], [], []
        self.handle = Handle(
            ClusterState(),
            MemoryWriter(self.cluster),
            lambda _gate: True,
            spawn=lambda work: self.tasks.append(asyncio.create_task(work)),
            writer=ObjectWriter(self._send),
            recorders={"berth": self},
        )

    def record(self, _regarding, *, reason, **_):
        self.reasons.append(reason)

    async def _send(self, request):
        assert request.subresource == "status"
        self.patches.append(request.body["status"])
        return self.cluster.send(request)

    def follow(self, keeper):
        def on_change(old, new):
            keeper.on_object("MODIFIED" if new else "DELETED", manifest_of(new or old))

        self.kind, self.resource = keeper.kind, resource_for_kind(keeper.kind)
        self.cluster.informer(self.resource).add_handler(on_change)
        self.cluster.sync()
        return keeper

    def put(self, name, spec, status=None, **meta):
        manifest = {"metadata": {"name": name, "namespace": "default", **meta}, "spec": spec, "status": status or {}}
        return manifest_of(self.cluster.put(self.kind.stored(manifest)))

    async def status(self, name):
        while self.tasks:
            await self.tasks.pop()
        return manifest_of(self.cluster.get(self.resource, "default", name)).get("status")


@pytest.fixture
def bench(monkeypatch):
    monkeypatch.setattr("scheduler.client.workqueue.COALESCE", 0)
    return Bench()
