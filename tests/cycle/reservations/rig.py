"""Reservations on the in-memory cluster, with a manual clock and victims that take time to end."""

import asyncio

from msgspec.structs import replace

from scheduler.api.reservation import find_reservation
from scheduler.api.times import format_time
from scheduler.client.kinds import NODES, PODS
from scheduler.client.objectwriter import ObjectWriter
from scheduler.cycle.reservations.keeper import Reservations
from scheduler.cycle.rivals import daemons
from scheduler.cycle.rivals.yielding import Yielding
from tests.builders import node, pod
from tests.cycle.rig import Clock, Rig
from tests.cycle.rivals.rig import OTHER, rival, unschedulable

TIMEOUT = 300.0
BACKLOG = unschedulable(rival("backlog"))


def running(name, on, cpu="1"):
    return rival(name, cpu).on(on)


def urgent(name, on="", namespace="default"):
    builder = pod(name).namespace(namespace).cpu("1").priority(100)
    return builder.node_selector({"kubernetes.io/hostname": on}) if on else builder


def patient(name, cpu="1"):
    """Return a pod that is ahead of the backlog, but does not preempt."""
    return pod(name).cpu(cpu).priority(100).set("spec.preemptionPolicy", "Never")


def full_nodes(count):
    """Return the nodes n0, n1, ... with one CPU, each taken by the pod old0, old1, ... in that order of age."""
    nodes = [node(f"n{index}").capacity(cpu="1") for index in range(count)]
    pods = [running(f"old{i}", f"n{i}").set("status.startTime", format_time(1000 + i)) for i in range(count)]
    return [*nodes, *pods]


class Reserving:
    """Adds reservations to any rig with a `scheduler` and a `cluster`.

    `evicted` has the name of each victim, with whether its node was tainted. `patches` counts the writes to nodes, and
    `error` fails them.
    """

    def __init__(self, rig=None, *, percent=50):
        self.rig = rig or Rig()
        self.scheduler, self.cluster, self.clock = self.rig.scheduler, self.rig.cluster, Clock(1.8e9)
        self.evicted, self.patches, self.error = {}, 0, None
        self.scheduler.handle.evictor.delete_pod = self._terminate
        self.yielding = Yielding(self.scheduler.state, self.scheduler.recorders, 10, clock=self.clock, linger=0)
        self.yielding.rivals._alive.add(OTHER)
        self.scheduler.binding_cycle.check.yielding = self.yielding
        self.scheduler.handle.declarations.watch(self, daemons.WATCHES)
        self.cluster.sync()
        self.reservations = Reservations(
            self.scheduler, self.yielding, ObjectWriter(self._send), percent=percent, timeout=TIMEOUT, clock=self.clock
        )
        self.reservations._leading = True
        self.scheduler.reservations = self.yielding.reservations = self.reservations
        self.cluster.informer(NODES)._handlers.append(self.reservations.taints.node_event)

    async def _send(self, request):
        if request.method == "PATCH":
            self.patches += 1
            if self.error is not None:
                raise self.error
        return self.cluster.send(request)

    async def _terminate(self, namespace, name, uid):
        victim = self.cluster.get(PODS, namespace, name)
        self.evicted[name] = victim.spec.node_name in self.tainted
        self.cluster.put(replace(victim, metadata=replace(victim.metadata, deletion_timestamp="2027-01-01T00:00:00Z")))
        return True

    @property
    def tainted(self):
        """The names of the nodes that have a reservation."""
        return sorted(one.metadata.name for one in self.cluster.list(NODES) if find_reservation(one.spec.taints))

    def put(self, *items):
        Rig.put(self, *items)

    def end(self, *names):
        for name in names:
            self.cluster.delete(PODS, "default", name)

    def node_of(self, name, namespace="default"):
        return self.cluster.get(PODS, namespace, name).spec.node_name

    def notes(self, reason):
        return [event.note for event in self.cluster.events if event.reason == reason]

    def ended(self, cause, result):
        labels = {"cause": cause, "result": result}
        return self.scheduler.metrics.registry.get_sample_value("berth_reservations_total", labels) or 0

    async def step(self, seconds=0.25, *, retry=True):
        """Let time pass, try the pending pods, and update the reservations."""
        self.clock.advance(seconds)
        if retry:
            self.scheduler.queue.activate([(one.namespace, one.name) for one in self.scheduler.unscheduled])
        for _ in range(len(self.scheduler.unscheduled)):
            self.scheduler.schedule_next()
        await self._let_tasks_run()
        self.reservations.update()
        await self._let_tasks_run()

    async def steps(self, count=4, **options):
        for _ in range(count):
            await self.step(**options)

    async def _let_tasks_run(self):
        check = self.scheduler.binding_cycle.check
        for _ in range(30):
            await asyncio.sleep(0)
        if any(bind.unit.waiting for bind in check.binds.by_uid.values()):
            await asyncio.sleep(0.02)  # A bind that yields looks at its rivals on a real timer.
            for _ in range(30):
                await asyncio.sleep(0)

    async def close(self):
        self.reservations.stop()
        self.scheduler.stop()
        for waiting in self.scheduler.waiting:
            waiting.reject("", "the test is over")
        await self.scheduler.close()
        await self.reservations.close(lift=False)
