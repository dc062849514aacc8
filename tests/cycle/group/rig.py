"""A scheduler with a Volcano profile on an in-memory cluster, with failing writes and a manual clock."""

import asyncio
import random
import time
from concurrent.futures import Future
from contextlib import asynccontextmanager

import msgspec

from scheduler.api.decode import decode_as, decode_object
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.concurrency.suspension import wait_for
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.config.volcano.load import parse_conf
from scheduler.framework.interface import PreBindPlugin
from scheduler.plugins.registry import IN_TREE
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.runner import runner_of
from tests.builders import node, pod
from tests.cycle.rig import Clock, Rig

CONF = """
actions: enqueue, allocate, backfill
tiers:
- plugins: [{name: priority}, {name: gang, enablePreemptable: false}, {name: conformance}]
- plugins: [{name: predicates}, {name: proportion}, {name: nodeorder}]
"""
PREEMPTING = CONF.replace("backfill", "preempt")


class Writer(MemoryWriter):
    """Fails the binds and deletions of the pods in `failing`. Other deletions are only recorded."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.failing, self.deleted = set(), []

    async def bind(self, namespace, name, uid, node):
        if name in self.failing:
            raise OSError("denied")
        await super().bind(namespace, name, uid, node)

    async def delete_pod(self, namespace, name, uid):
        if name in self.failing:
            raise OSError("denied")
        self.deleted.append(name)
        return True


class SlowPreBind(PreBindPlugin):
    """Keeps one pod in PreBind until `result` is set."""

    name = "SlowPreBind"

    def __init__(self, pod_name):
        self.pod_name, self.result, self.reached = pod_name, asyncio.Future(), asyncio.Event()

    async def pre_bind(self, cycle, node):
        if cycle.pod.name != self.pod_name:
            return None
        self.reached.set()
        return await asyncio.shield(self.result)


def member(group, index, cpu=1):
    annotations = {"scheduling.k8s.io/group-name": group}
    return pod(f"{group}{index}").scheduler("volcano").cpu(str(cpu)).merge("metadata.annotations", annotations)


class GroupRig(Rig):
    """Has nodes n0, n1, ... with the given CPUs, the queue "default" and the PriorityClass "high"."""

    def __init__(self, *cpus, conf=CONF):
        started = time.time()  # Age breaks ties, so all objects get one creation timestamp.
        self.cluster, self.clock = MemoryCluster(now=lambda: started), Clock()
        self.writer = Writer(self.cluster)
        gates, parsed = FeatureGates.parse(), parse_conf(conf, "test")
        common = {"gates": gates, "writer": self.writer, "clock": self.clock, "random_source": random.Random(7)}
        self.scheduler = assemble(
            default_config(feature_gates=gates), registry=IN_TREE, volcano=parsed, volcano_clock=self.clock, **common
        )
        self.runner = runner_of(self.scheduler)
        self.state, self.queue, self.profile = self.scheduler.state, self.scheduler.queue, self.runner.engine.profile
        self.sessions = []
        self.runner.listeners.append(self.sessions.append)
        connect(self.scheduler, self.cluster)
        self.cluster.sync()
        self.put(*(node(f"n{index}").capacity(cpu=str(cpu)) for index, cpu in enumerate(cpus)))
        self.add_queue("default")
        self.add("scheduling.k8s.io/v1", "PriorityClass", "high", value=100)

    def add(self, api_version, kind, name, **fields):
        manifest = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}
        self.cluster.put(decode_object(msgspec.json.encode(manifest)))

    def add_custom(self, kind, name, **fields):
        manifest = {"metadata": {"name": name}, **fields}
        self.cluster.put(decode_as(resource_for_kind(kind).type, msgspec.json.encode(manifest)))

    def add_queue(self, name, **spec):
        self.add_custom(QUEUES, name, spec={"weight": 1, **spec}, status={"state": "Open"})

    def add_gang(self, name, size, cpu=1, **spec):
        self.add_custom(POD_GROUPS, name, spec={"minMember": size, **spec})
        self.put(*(member(name, index, cpu) for index in range(size)))

    def bound(self):
        return {one.metadata.name for one in self.cluster.list(PODS) if one.spec.node_name}

    async def turn(self, seconds=11):
        """Advance the clock and do what the loop does: a session if one is due, then the ordinary pods."""
        self.clock.advance(seconds)
        await self.runner.take_turn()
        await self.scheduler.settle()
        await self.run()

    @asynccontextmanager
    async def suspended_session(self):
        """Run the body between a session's search and the execution of its plan."""
        engine, reached, resume = self.runner.engine, asyncio.Event(), Future()
        search = engine.run_session

        def suspending(**options):
            result = search(**options)
            reached.set()
            wait_for(resume)
            return result

        engine.run_session = suspending
        step = asyncio.create_task(self.runner.step())
        await reached.wait()
        yield
        resume.set_result(None)
        await step
        del engine.run_session
        await self.scheduler.settle()


def preempting_rig():
    """Return a node with 2 CPUs, where the gang "g" needs the one CPU of the running pod "low0" as well."""
    rig = GroupRig(2, conf=PREEMPTING)
    rig.add_gang("low", 1)
    rig.put(member("low", 0).on("n0").set("status.phase", "Running"))
    rig.add_gang("g", 2, priorityClassName="high")
    return rig
