"""The faults. Each one injects itself, undoes itself and returns whether it took effect.

Only the tenant's faults last until the next audit.
"""

from __future__ import annotations

import asyncio
import json
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e import devices
from e2e.chaos import disruptions, extender, full_pool, lost_room, tenant
from e2e.chaos.arenas import API_VERSIONS
from e2e.chaos.connections import Http2
from e2e.chaos.deployment import LEASE_DURATION, RENEW_DEADLINE
from e2e.chaos.history import Write
from e2e.chaos.proxy import Rule
from e2e.chaos.store import EXTREME
from e2e.chaos.tasks import FAULT, eventually, installed
from e2e.chaos.workload import NODES, PODS

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable
    from random import Random

    from e2e.chaos.connections import Request
    from e2e.chaos.world import World

    Action = Callable[[World, Random, Request], Awaitable[None]]

_PATIENCE = 6.0
"""Seconds that a fault waits for a request or event to act on."""
_LATEST_WRITE = (LEASE_DURATION - RENEW_DEADLINE) / 2
"""A lease cannot protect against a write that stays in flight for longer than leaseDuration - renewDeadline."""
_CORE_WATCHES = (
    "/api/v1/pods",
    NODES,
    f"/apis/{devices.API_VERSION}/resourceclaims",
    *(f"/apis/{version}/podgroups" for version in API_VERSIONS.values()),
)
_EXTREME_REQUESTS = (
    [{"memory": "1e30000"}, {"memory": "1Gi"}],
    [{"memory": "9" * 1100}],
    [{"memory": "4Ei"}, {"memory": "4Ei"}],
    [{"memory": str(2**63)}],
)
_MANY_RESOURCES = ([{f"example.com/r{number}": "1" for number in range(5000)}],)


# What the proxy can do with a request


async def _reject(status: int, world: World, rng: Random, request: Request) -> None:
    request.reject(status)


async def _hang(world: World, rng: Random, request: Request) -> None:
    """Leave the request without a response."""


async def _land_late(world: World, rng: Random, request: Request) -> None:
    await _reject(504, world, rng, request)
    await asyncio.sleep(rng.uniform(0, _LATEST_WRITE))
    await world.proxy.deliver(request)


async def _lose_response(world: World, rng: Random, request: Request) -> None:
    await world.proxy.deliver(request)
    request.connection.cut()


async def _delay(world: World, rng: Random, request: Request) -> None:
    await asyncio.sleep(rng.uniform(0, _LATEST_WRITE))
    await world.proxy.forward(request)


async def _overtake(world: World, rng: Random, request: Request) -> None:
    """Change the object first, so that a write with a precondition gets a real conflict."""
    change = {"metadata": {"annotations": {"example.com/touched": str(rng.random())}}}
    await world.workload.patch(request.path.removesuffix("/status"), change)
    await world.proxy.forward(request)


async def _taint_first(world: World, rng: Random, request: Request) -> None:
    """Change the node's taints between Berth's read and its write."""
    await world.pool.toggle_foreign_taint(request.path.rpartition("/")[2])
    await world.proxy.forward(request)


async def _go_away(world: World, rng: Random, request: Request) -> None:
    request.connection.go_away(request.stream)


# Requests and connections


def _is_bind(request: Request) -> bool:
    return request.is_bind


def _is_status_patch(request: Request) -> bool:
    return request.is_write and request.path.endswith("/status")


def _is_pod_request(request: Request) -> bool:
    return request.path.startswith((PODS, full_pool.PODS))


def _is_claim_request(request: Request) -> bool:
    return "/namespaces/default/resourceclaims" in request.path


def _is_claim_write(request: Request) -> bool:
    return request.is_write and _is_claim_request(request)


def _is_claim_update(request: Request) -> bool:
    return request.method in ("PUT", "PATCH") and _is_claim_request(request)


def _is_taint_patch(request: Request) -> bool:
    return request.is_write and request.path.startswith(NODES) and b'"taints"' in request.body


def _is_http2_write(request: Request) -> bool:
    return request.is_write and isinstance(request.connection, Http2)


def _is_renewal(request: Request) -> bool:
    return request.is_lease and request.method == "PUT"


async def _intercept(matches: Callable[[Request], bool], action: Action, most: int, world: World, rng: Random) -> bool:
    """Apply an action to the next matching requests, up to `most` of them."""
    count = rng.randint(1, most)
    rule = Rule(lambda request: rule.hits < count and matches(request), partial(action, world, rng))
    with installed(world.proxy.rules, rule):
        await eventually(lambda: rule.hits == count, _PATIENCE)
    return rule.hits > 0


async def _cut_connections(world: World, rng: Random) -> bool:
    if not world.proxy.connections:
        return False
    process = rng.choice(world.proxy.connections).process
    world.proxy.disturb_lease(process, FAULT.get())
    for connection in world.proxy.connections:
        if connection.process == process:
            connection.cut()
    return True


# Watches


def _pick_watch(world: World, rng: Random) -> Request | None:
    watches = [watch for watch in world.proxy.watches if watch.path in _CORE_WATCHES and not watch.connection.silent]
    return rng.choice(watches) if watches else None


async def _cut_watch(world: World, rng: Random) -> bool:
    if watch := _pick_watch(world, rng):
        watch.connection.cut()
    return watch is not None


async def _black_hole_watch(world: World, rng: Random) -> bool:
    """Silence a watch permanently. The replica has to notice and reconnect."""
    if watch := _pick_watch(world, rng):
        watch.connection.silent = True
    return watch is not None


async def _fail_watch(world: World, rng: Random) -> bool:
    if watch := _pick_watch(world, rng):
        code, reason = rng.choice([(410, "Expired"), (500, "InternalError")])
        event = {"type": "ERROR", "object": {"kind": "Status", "status": "Failure", "code": code, "reason": reason}}
        watch.connection.send_body(watch.stream, json.dumps(event).encode() + b"\n")
    return watch is not None


async def _lose_event(world: World, rng: Random) -> bool:
    watch = _pick_watch(world, rng)
    prefix = b'{"type":"' + rng.choice([b"ADDED", b"MODIFIED", b"DELETED"])
    lost = False

    def keep(request: Request, line: bytes) -> bool:
        nonlocal lost
        if lost or request is not watch or not line.startswith(prefix):
            return True
        lost = True
        return False

    with installed(world.proxy.event_filters, keep):
        return await eventually(lambda: lost, _PATIENCE)


# Objects


async def _reaches_replica(world: World, change: Awaitable[None], *markers: str) -> bool:
    """Make a change and return whether a watch event with all the marker strings went to a replica."""
    seen = False

    def observe(request: Request, line: bytes) -> bool:
        nonlocal seen
        seen = seen or all(f'"{marker}"'.encode() in line for marker in markers)
        return True

    with installed(world.proxy.event_filters, observe):
        await change
        return await eventually(lambda: seen, _PATIENCE)


async def _temporary_pod(world: World, rng: Random, prefix: str, requests: list[dict[str, str]], **spec: Any) -> bool:
    confined = {"nodeSelector": {"kubernetes.io/hostname": EXTREME}, "tolerations": [{"key": EXTREME}]}
    pod = world.workload.new_pod(prefix, *requests, **confined, **spec)
    name = pod["metadata"]["name"]
    seen = await _reaches_replica(world, world.workload.create(pod), name)
    await asyncio.sleep(rng.uniform(1, 4))
    await world.workload.delete_pod(name)
    return seen


async def _extreme_pod(choices: tuple[list[dict[str, str]], ...], world: World, rng: Random) -> bool:
    spec = rng.choice([{}, {"scheduler": "other"}, {"nodeName": EXTREME}])
    return await _temporary_pod(world, rng, EXTREME, rng.choice(choices), **spec)


async def _raising_plugin(world: World, rng: Random) -> bool:
    return await _temporary_pod(world, rng, f"{EXTREME}-raising", [{"cpu": "1"}])


async def _year_zero(world: World, rng: Random) -> bool:
    """Give an ordinary bound pod an extreme start time. Its node is overcommitted if a replica drops the pod."""
    if not (bound := world.workload.bound_pods()):
        return False
    name, start = rng.choice(bound), "0000-06-01T00:00:00Z"
    change = world.workload.patch(f"{PODS}/{name}/status", {"status": {"startTime": start}})
    return await _reaches_replica(world, change, name, start)


# Slow dependencies


async def _delay_extender(shortest: float, longest: float, world: World, rng: Random) -> bool:
    delays, delay = world.extender.delays, rng.uniform(shortest, longest)
    delays.append(delay)
    if not (taken := await eventually(lambda: delay not in delays, _PATIENCE)):
        delays.remove(delay)
    return taken


async def _block_log(world: World, rng: Random) -> bool:
    """Block the leader's log for longer than the renew deadline. The leader logs every bind."""
    leader, first = world.replicas.leader, len(world.history)
    if leader is None or leader.pipe.blocked:
        return False
    leader.pipe.block()
    await asyncio.sleep(rng.uniform(RENEW_DEADLINE + 1, _PATIENCE))
    leader.pipe.resume()
    writes = (record for record in world.history[first:] if isinstance(record, Write))
    return any(write.process == leader.name and write.request.endswith("/binding") for write in writes)


# Reservations


async def _change_foreign_taint(world: World, rng: Random) -> bool:
    """Add and remove another writer's taint on a node, from its reservation until after that is due to end."""
    if (holder := await world.pool.next_holder()) is None:
        return False
    changed = False
    for _ in range(rng.randint(4, 12)):
        changed |= await world.pool.toggle_foreign_taint(holder.nominated)
        await asyncio.sleep(rng.uniform(0, 0.8))
    return changed


async def _delete_holder(world: World, rng: Random) -> bool:
    async with world.pool.stalled_preemption() as holder:
        return holder is not None and await world.pool.withdraw(holder.name)


async def _remove_reservation(world: World, rng: Random) -> bool:
    async with world.pool.stalled_preemption() as holder:
        return holder is not None and await world.pool.remove_reservation(holder.nominated)


async def _while_reserved(inject: Callable[[World, Random], Awaitable[bool]], world: World, rng: Random) -> bool:
    """Inject a fault while a node is reserved. Its victims end at a random time before or after the takeover."""
    async with asyncio.TaskGroup() as group, world.pool.stalled_preemption() as holder:
        if holder is None:
            return False
        fault = group.create_task(inject(world, rng))
        await asyncio.sleep(rng.uniform(2, 2 * LEASE_DURATION))
    return fault.result()


# The tenant


async def _misbehave(name: str, world: World, rng: Random) -> bool:
    return await world.tenant.misbehave(name)


class Kind(NamedTuple):
    """A kind of fault and its relative frequency."""

    weight: int
    inject: Callable[[World, Random], Awaitable[bool]]


DISRUPTIONS = {
    "lease-refused": Kind(1, partial(disruptions.deny_lease, partial(_reject, 500))),
    "lease-hung": Kind(1, partial(disruptions.deny_lease, _hang)),
    "sigstop": Kind(2, disruptions.suspend),
    "sigterm": Kind(1, disruptions.terminate),
    "sigkill": Kind(1, disruptions.kill),
    "apiserver-restart": Kind(1, disruptions.restart_apiserver),
    "sigstop-while-reserved": Kind(1, partial(_while_reserved, disruptions.suspend)),
    "sigterm-while-reserved": Kind(1, partial(_while_reserved, disruptions.terminate)),
    "sigkill-while-reserved": Kind(1, partial(_while_reserved, disruptions.kill)),
}
"""Faults that can end a leader. They run one at a time, overlapped by the transient ones."""

TRANSIENTS = {
    "renewal-hung-once": Kind(1, partial(_intercept, _is_renewal, _hang, 1)),
    "bind-late-504": Kind(4, partial(_intercept, _is_bind, _land_late, 6)),
    "status-late-504": Kind(4, partial(_intercept, _is_status_patch, _land_late, 6)),
    "bind-307": Kind(3, partial(_intercept, _is_bind, partial(_reject, 307), 4)),
    "bind-response-lost": Kind(3, partial(_intercept, _is_bind, _lose_response, 2)),
    "request-429": Kind(3, partial(_intercept, _is_pod_request, partial(_reject, 429), 8)),
    "request-500": Kind(3, partial(_intercept, _is_pod_request, partial(_reject, 500), 8)),
    "claim-conflict": Kind(3, partial(_intercept, _is_claim_update, _overtake, 6)),
    "claim-delayed": Kind(2, partial(_intercept, _is_claim_write, _delay, 6)),
    "claim-late-504": Kind(4, partial(_intercept, _is_claim_write, _land_late, 8)),
    "claim-response-lost": Kind(3, partial(_intercept, _is_claim_write, _lose_response, 3)),
    "claim-500": Kind(2, partial(_intercept, _is_claim_request, partial(_reject, 500), 12)),
    "taint-conflict": Kind(3, partial(_intercept, _is_taint_patch, _taint_first, 4)),
    "taint-delayed": Kind(1, partial(_intercept, _is_taint_patch, _delay, 4)),
    "taint-late-504": Kind(2, partial(_intercept, _is_taint_patch, _land_late, 4)),
    "taint-response-lost": Kind(2, partial(_intercept, _is_taint_patch, _lose_response, 2)),
    "taint-500": Kind(2, partial(_intercept, _is_taint_patch, partial(_reject, 500), 4)),
    "foreign-taint": Kind(2, _change_foreign_taint),
    "holder-deleted": Kind(2, _delete_holder),
    "reservation-removed": Kind(1, _remove_reservation),
    "goaway": Kind(3, partial(_intercept, _is_http2_write, _go_away, 6)),
    "connections-cut": Kind(1, _cut_connections),
    "watch-cut": Kind(2, _cut_watch),
    "watch-black-holed": Kind(2, _black_hole_watch),
    "watch-error": Kind(1, _fail_watch),
    "watch-event-lost": Kind(5, _lose_event),
    "extreme-quantity": Kind(3, partial(_extreme_pod, _EXTREME_REQUESTS)),
    "many-resources": Kind(1, partial(_extreme_pod, _MANY_RESOURCES)),
    "year-zero": Kind(2, _year_zero),
    "plugin-raises": Kind(2, _raising_plugin),
    "extender-slow": Kind(2, partial(_delay_extender, 0.2, 1.5)),
    "extender-hung": Kind(1, partial(_delay_extender, extender.TIMEOUT + 1, extender.TIMEOUT + 2)),
    "log-blocked": Kind(2, _block_log),
    **{name: Kind(1, inject) for name, inject in lost_room.FAULTS.items()},
    **{name: Kind(1, partial(_misbehave, name)) for name in tenant.FAULTS},
}
"""Faults that overlap freely."""

KINDS = DISRUPTIONS | TRANSIENTS
NEIGHBORS = (*lost_room.FAULTS, *tenant.FAULTS)
"""The faults of room and of the tenant. They need no short lease, which a busy machine makes a leader lose."""
