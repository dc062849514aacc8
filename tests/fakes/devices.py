"""Builders for devices, slices, classes and claims, and a scheduler whose writes to claims can be intercepted."""

import asyncio

from scheduler.api.decode import decode_object
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.client.memory import MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.devices.rules import BASE_RULES, rules_of
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of, set_rules
from tests.builders import node, pod, state
from tests.cycle.rig import Rig

DRIVER = "gpu.example.com"
FEATURE = "DRAOptionalNodeOperations"


def rules_at(minor, **gates):
    """Return the rules of Kubernetes 1.`minor` with these feature gates."""
    return rules_of(FeatureGates(gates, (1, minor)).enabled, (1, minor))


def capable(name):
    """Return a node that can use slices with `skipNodeOperations`."""
    return node(name).set("status.declaredFeatures", [FEATURE])


def _object(kind, name, metadata=None, **fields):
    metadata = {"name": name, "uid": f"uid-{name}", **(metadata or {})}
    return decode_object({"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": metadata, **fields})


def gpu(name, model="a100", numa=0, **fields):
    return {"name": name, "attributes": {"model": {"string": model}, "numa": {"int": numa}}, **fields}


def gpus(count, **fields):
    return [gpu(f"gpu-{index}", **fields) for index in range(count)]


def puzzle(rows, width):
    """Return devices on a grid, and a claim for one in each row and column, which only a long search can refuse.

    The last two rows have a device only in the first column. The others have `width` devices each.
    """
    cells = [(row, 1 + (row + step) % (rows - 1)) for row in range(rows - 2) for step in range(width)]
    devices = [gpu(f"gpu-{row}-{column}", str(row), column) for row, column in (*cells, (rows - 2, 0), (rows - 1, 0))]
    distinct = [{"distinctAttribute": f"{DRIVER}/{name}"} for name in ("model", "numa")]
    return devices, claim("hard", exactly(count=rows), constraints=distinct)


def resource_slice(pool, devices=(), *, name="", count=1, generation=1, **spec):
    """Return a slice, by default for the node that is named like its pool."""
    if not spec.keys() & {"nodeName", "allNodes", "nodeSelector", "perDeviceNodeSelection"}:
        spec["nodeName"] = pool
    pool_fields = {"name": pool, "generation": generation, "resourceSliceCount": count}
    return _object(
        "ResourceSlice", name or pool, spec={"driver": DRIVER, "pool": pool_fields, "devices": devices, **spec}
    )


def device_class(name="gpu", metadata=None, **spec):
    return _object("DeviceClass", name, metadata, spec=spec)


def taint_rule(name, **selector):
    return _object(
        "DeviceTaintRule", name, spec={"deviceSelector": selector, "taint": {"key": "down", "effect": "NoSchedule"}}
    )


def selectors(*expressions):
    return [{"cel": {"expression": expression}} for expression in expressions]


def model_is(model):
    return selectors(f'device.attributes["{DRIVER}"].model == "{model}"')


def exactly(name="r", **fields):
    return {"name": name, "exactly": {"deviceClassName": "gpu", **fields}}


def first_available(*alternatives, name="r"):
    subrequests = [{"name": f"s{rank}", "deviceClassName": "gpu", **each} for rank, each in enumerate(alternatives)]
    return {"name": name, "firstAvailable": subrequests}


def claim(name, *requests, status=None, metadata=None, **devices):
    spec = {"devices": {"requests": list(requests or [exactly()]), **devices}}
    return _object("ResourceClaim", name, {"namespace": "default", **(metadata or {})}, spec=spec, status=status or {})


def allocated(pool, *devices, users=("somebody",), **result):
    """Return the status of a claim that has devices of the node named `pool`."""
    results = [{"request": "r", "driver": DRIVER, "pool": pool, "device": device, **result} for device in devices]
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [pool]}]}
    return {
        "allocation": {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [term]}},
        "reservedFor": [{"resource": "pods", "name": uid, "uid": uid} for uid in users],
    }


def user(name, *claims, builder=None):
    """Return a pod that uses the named claims, by default one of its own name."""
    builder = builder or pod(name).uid(name)
    for each in claims or (name,):
        builder = builder.add("spec.resourceClaims", {"name": each, "resourceClaimName": each})
    return builder


def cluster_with(*objects, nodes="n", rules=BASE_RULES, declaring=""):
    """Return a cluster state with the class "gpu", the objects, and one node for each letter.

    The nodes in `declaring` are `capable`.
    """
    cluster = state([capable(name) if name in declaring else node(name) for name in nodes])
    set_rules(cluster, rules)
    for each in (device_class(), *objects):
        cluster.set_object(type(each).__name__, each)
    return cluster


def searched(objects, *claims, tick=lambda: None, rules=BASE_RULES, declaring="", **options):
    """Return a search on the node "n" that has not run yet."""
    cluster = cluster_with(*objects, rules=rules, declaring=declaring)
    return Search(devices_of(cluster), claims, cluster.nodes.node(0), tick, **options)


def chosen(objects, *claims, **options):
    """Return the names of the devices that the claims get on the node "n", or None."""
    search = searched(objects, *claims, **options)
    return [pick.entry.device.name for picks in search.picks.by_claim for pick in picks] if search.run() else None


class InterceptingWriter(MemoryWriter):
    """Passes each request to `intercept(request, send)`, and fails the binds of the pods in `failing`."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.intercept = lambda request, send: send(request)
        self.failing = set()

    async def send(self, request):
        return await self.intercept(request, super().send)

    async def bind(self, namespace, name, uid, node):
        if name in self.failing:
            raise OSError("denied")
        await super().bind(namespace, name, uid, node)


class ClaimAccess:
    """For a rig with a `cluster`."""

    def store(self, *objects):
        for each in objects:
            self.cluster.put(each)

    def claim(self, name):
        return self.cluster.get(RESOURCE_CLAIMS, "default", name)

    def devices(self, name):
        allocation = self.claim(name).status.allocation
        return [] if allocation is None else [f"{each.pool}/{each.device}" for each in allocation.devices.results]

    def consumers(self, name):
        return [each.name for each in self.claim(name).status.reserved_for]


class DeviceRig(ClaimAccess, Rig):
    """The default profile, the class "gpu", and one node for each keyword with those devices."""

    def __init__(self, gates=None, /, **devices):
        def writer(cluster):
            self.writer = InterceptingWriter(cluster)
            return self.writer

        super().__init__(writer=writer, gates=gates)
        self.put(*(node(name).capacity(cpu="8") for name in devices))
        self.store(device_class(), *(resource_slice(name, own) for name, own in devices.items() if own))

    async def retry(self):
        """Let background work and every backoff end, and schedule."""
        await self.scheduler.settle()
        self.end_backoffs()
        await self.run()

    def end_backoffs(self):
        self.clock.advance(20)
        self.queue.flush_backoff()

    async def spin(self):
        """Let the binding cycles in flight run until they block."""
        for _ in range(50):
            await asyncio.sleep(0)

    def message(self, name):
        return self.condition(name).message
