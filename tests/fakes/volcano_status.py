"""An in-memory cluster whose watch lags until `deliver`, for tests of Volcano's status writers and operator."""

import asyncio

import pytest

from scheduler.api.kinds import manifest_of
from scheduler.cache.state import ClusterState
from scheduler.client.events import EventRecorder
from scheduler.client.kinds import resource_for_kind
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.client.objectwriter import ObjectWriter
from scheduler.framework.handle import Handle
from scheduler.volcano.kinds import POD_GROUPS, PODS, QUEUES
from scheduler.volcano.model.result import JobResult, SessionResult
from scheduler.volcano.status.reporter import StatusReporter


@pytest.fixture(autouse=True)
def no_coalescing(monkeypatch):
    """Start every write immediately."""
    monkeypatch.setattr("scheduler.client.workqueue.COALESCE", 0)


class StatusCluster:
    """`requests` lists the methods sent. Each request first raises the next of `errors`."""

    def __init__(self):
        self.memory = MemoryCluster()
        self.requests, self.errors, self._tasks = [], [], []
        writer = MemoryWriter(self.memory)
        self.handle = Handle(
            ClusterState(),
            writer,
            lambda _gate: True,
            evictor=writer,
            spawn=lambda work: self._tasks.append(asyncio.create_task(work)),
            recorders={"volcano": EventRecorder(self.memory, "volcano")},
            writer=ObjectWriter(self._send),
        )
        self.reporter = StatusReporter(self.handle, "volcano")
        self.put(QUEUES, "root")
        self.put(QUEUES, "default")

    async def _send(self, request):
        self.requests.append(request.method)
        if self.errors:
            raise self.errors.pop(0)
        return self.memory.send(request)

    def put(self, kind, name, meta=None, **fields):
        stored = self.memory.put(kind.stored({"metadata": {"name": name, **(meta or {})}, **fields}))
        self.handle.state.objects.set(kind.key, stored)
        return stored

    def pod(self, name, scheduler="volcano", **meta):
        return self.put(PODS, name, {"uid": name, **meta}, spec={"schedulerName": scheduler})

    def stored(self, kind, name):
        return self.memory.get(resource_for_kind(kind), "default" if kind.resource.namespaced else "", name)

    def status(self, kind, name):
        return manifest_of(self.stored(kind, name)).get("status", {})

    def delete(self, kind, name):
        namespace = self.stored(kind, name).metadata.namespace
        self.memory.delete(resource_for_kind(kind), namespace, name)
        self.handle.state.objects.remove(kind.key, namespace, name)

    def deliver(self, kind, name):
        self.handle.state.objects.set(kind.key, self.stored(kind, name))

    def job(self, phase="Inqueue", **fields):
        """Return the `jobs` of a result with the PodGroup "g"."""
        stored = self.handle.state.objects.get(POD_GROUPS.key, "default", "g") or self.put(POD_GROUPS, "g")
        job = JobResult(key="default/g", group=POD_GROUPS.read(stored), queue="default", phase=phase, **fields)
        return {job.key: job}

    def events(self, kind):
        return [(event.reason, event.note) for event in self.memory.events if event.regarding.kind == kind]

    async def publish(self, **fields):
        self.reporter.publish(SessionResult(**fields))
        await self.settle()

    async def settle(self):
        while self._tasks:
            await self._tasks.pop()

    async def until(self, condition):
        for _ in range(6000):
            await self.settle()
            if condition():
                return
            await asyncio.sleep(0.005)
        raise TimeoutError
