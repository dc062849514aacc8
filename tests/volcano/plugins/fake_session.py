"""Real jobs and queues without nodes or actions, for asking one plugin directly."""

from __future__ import annotations

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import Pod
from scheduler.api.times import format_time
from scheduler.api.volcano import GROUP_NAME, TASK_SPEC, PodGroup, Queue
from scheduler.cache.state import ClusterState
from scheduler.config.volcano.types import Arguments, PluginOption, VolcanoConf
from scheduler.volcano.model.job import Job
from scheduler.volcano.model.queue import QueueInfo
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.result import QueueResult, SessionResult
from scheduler.volcano.model.task import new_task
from scheduler.volcano.plugins.registry import PLUGINS
from scheduler.volcano.session.order import Order

GPU = "nvidia.com/gpu"


def cpu(cores, **others):
    return {"cpu": str(cores), **others}


def cores(resource):
    return resource.get("cpu") / 1000


def summary(hold):
    """Return a hold's queue, limit, needed cores and allowed cores."""
    return hold.queue, hold.limit, cores(hold.needed), cores(hold.allowed)


class FakeSession:
    """A SessionView of a 10-core cluster at second 100. A task requests one core unless told otherwise."""

    def __init__(self, **total):
        self.state, self.result = ClusterState(), SessionResult()
        self.jobs, self.queues = {}, {}
        self.total, self.used, self.now = Resource.parse(cpu(10, memory="400", pods="999") | total), EMPTY, 100.0

    def queue(self, name, state="Open", guarantee=None, **spec):
        spec["guarantee"] = {"resource": guarantee or {}}
        queue = decode_as(Queue, {"metadata": {"name": name}, "spec": spec, "status": {"state": state}})
        self.queues[name], self.result.queues[name] = QueueInfo(queue), QueueResult(queue)
        return self.queues[name]

    def job(self, queue="default", *, phase="Pending", created=0, annotations=None, namespace="ns", **spec):
        if queue not in self.queues:
            self.queue(queue)
        job = Job(f"{namespace}/job{len(self.jobs)}")
        meta = {"creationTimestamp": format_time(created), "annotations": annotations or {}}
        job.set_group(
            decode_as(PodGroup, {"metadata": meta, "spec": {"queue": queue, **spec}, "status": {"phase": phase}})
        )
        self.jobs[job.key] = job
        return job

    def task(self, job, requests=None, *, labels=None, role="", **spec):
        name = f"{job.name}-pod-{len(job.tasks)}"
        meta = {"name": name, "uid": name, "namespace": job.namespace, "labels": labels or {}}
        meta["annotations"] = {GROUP_NAME: job.name, TASK_SPEC: role}
        spec["containers"] = [{"name": "main", "resources": {"requests": requests or cpu(1)}}]
        pod = decode_as(Pod, {"metadata": meta, "spec": spec})
        task = new_task(pod, self.state.info(pod))
        job.add(task)
        return task

    def bound(self, job, count, requests=None, **fields):
        return [self.task(job, requests, nodeName="node", **fields) for _ in range(count)]

    def store(self, kind, name, namespace="ns", **fields):
        self.state.objects.set(kind.key, kind.stored({"metadata": {"name": name, "namespace": namespace}, **fields}))

    def open(self, name, arguments=None, **switches):
        option = PluginOption(name, switches, Arguments(arguments))
        plugin = PLUGINS[name](option, self)
        self.order = Order(VolcanoConf((), ((option,),)), {name: plugin}, self, lambda exc: pytest.fail(str(exc)))
        return plugin
