"""A scheduler beside another one, with a writer that asks the bind check as the dispatcher does."""

import asyncio

from scheduler.client.errors import BindAbortedError
from scheduler.client.memory import MemoryWriter
from scheduler.cycle.rivals import daemons
from scheduler.cycle.rivals.yielding import Yielding
from tests.builders import pod
from tests.cycle.rig import Clock, Rig

OTHER = "other-scheduler"
TIMEOUT = 10.0


class QueuedWriter(MemoryWriter):
    """Binds wait until `open` is set, as behind a rate limiter."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.open = asyncio.Event()
        self.obstacle = None

    async def bind(self, namespace, name, uid, node):
        await self.open.wait()
        if reason := self.obstacle(uid):
            raise BindAbortedError(reason)
        await super().bind(namespace, name, uid, node)


def queue_binds(rig):
    """Make a rig's binds wait at the last moment, and return the event that lets them go."""
    writer = QueuedWriter(rig.cluster)
    writer.obstacle = rig.scheduler.binding_cycle.check.before_request
    groups = rig.scheduler.groups
    for profile in (*rig.scheduler.profiles.values(), *([groups.engine.profile] if groups else ())):
        profile.plugins["DefaultBinder"]._binder = writer
    return writer.open


def rival(name, cpu="1"):
    return pod(name).scheduler(OTHER).cpu(cpu)


def unschedulable(builder):
    return builder.condition("PodScheduled", "False", "Unschedulable")


def start_yielding(rig):
    """Let a rig yield to OTHER, which has bound a pod before. Return the clock of the waits."""
    clock = Clock()
    scheduler = rig.scheduler
    scheduler.binding_cycle.check.yielding = Yielding(
        scheduler.state, scheduler.recorders, TIMEOUT, clock=clock, linger=0
    )
    rig.cluster.put(rival("first").build())
    rig.cluster.put(rival("first").on("elsewhere").build())
    return clock


def yielding_rig(*items):
    rig = Rig()
    rig.waits = start_yielding(rig)
    rig.put(*items)
    return rig


async def attempt(rig):
    """Attempt all ready pods, and let their binding cycles run as far as they can without a timer."""
    while rig.scheduler.schedule_next():
        pass
    for _ in range(20):
        await asyncio.sleep(0)


def yielding(rig):
    """The names of the pods that are yielding."""
    check = rig.scheduler.binding_cycle.check
    return sorted(each.name for each in rig.scheduler.state.assumed.values() if check.rival_of(each.uid))


def add_daemon_set(cluster, cpu, *, priority=0, resources="requests", **spec):
    """Create the DaemonSet "agent" for the other scheduler, and its PriorityClass."""
    daemon_sets, priority_classes = daemons.WATCHES
    container = {"name": "agent", "image": "agent", "resources": {resources: {"cpu": cpu}}}
    spec = {"schedulerName": OTHER, "priorityClassName": "agent", "containers": [container], **spec}
    metadata = {"namespace": "default", "name": "agent", "uid": "agent"}
    cluster.put(priority_classes.stored({"metadata": {"name": "agent"}, "value": priority}))
    cluster.put(daemon_sets.stored({"metadata": metadata, "spec": {"template": {"spec": spec}}}))
