"""Run `berth` with the changes that the chaos run needs and the product has no flags for.

This is the only module of the package that imports the scheduler.
"""

from __future__ import annotations

import json
import math
import sys
from functools import partial
from typing import TYPE_CHECKING, Any

from scheduler.app import service
from scheduler.app.leadership import Leadership
from scheduler.cli.main import main
from scheduler.client.transport.session import Session
from scheduler.cycle.bind_check import BindCheck
from scheduler.devices import usage
from scheduler.framework.interface import PreEnqueuePlugin
from scheduler.plugins.dynamic_resources import holds
from scheduler.volcano.vgpu.ledger import Holding

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from scheduler.cache.pods import PodInfo


class Raising(PreEnqueuePlugin):
    """A plugin that raises for pods with "raising" in their name."""

    name = "Raising"

    def __init__(self, args: object, handle: object) -> None:
        """Accept the arguments of a plugin factory."""

    def pre_enqueue(self, pod: PodInfo) -> None:
        if "raising" in pod.name:
            raise RuntimeError("injected plugin failure")


def _shorten_watch_timers() -> None:
    """Detect a dead watch within seconds, which keeps audits short."""
    service.WatchSettings = partial(service.WatchSettings, shortest=3, longest=5, margin=2)


def _report_short_stalls() -> None:
    """Log the stack of an event loop that has been blocked for 1 s, since the short lease does not survive 5 s."""
    service.Watchdog = partial(service.Watchdog, tick=0.2)


def _disable_fence() -> None:
    """Make a process that has led once act as the leader until it is killed."""
    run = Leadership.run

    async def run_unfenced(self: Leadership, begin: Callable[[], Awaitable[None]], lost: Callable[[], None]) -> None:
        async def lead_forever() -> None:
            Leadership.leads = True
            Leadership.write_window = math.inf
            await begin()

        await run(self, lead_forever, lambda: None)

    Leadership.run = run_unfenced


def _disable_holds() -> None:
    """Count a device as free until the watch shows its allocation."""
    usage.HOLDS = f"not {holds.HOLDS}"


def _disable_bind_check() -> None:
    """Send every bind, whatever has happened to its node since the decision."""
    BindCheck.obstacle = lambda self, attempt: ""


def _disable_ledger() -> None:
    """Count no vGPU share against its card."""
    Holding.add_to = lambda self, used, sign: None


def _disable_reservations() -> None:
    """Reserve no node."""
    sys.argv.append("--max-reserved-nodes=0")


def _disable_precondition() -> None:
    """Write a node's taints whatever has happened to it since it was read."""
    request = Session.request

    async def unconditional(self: Session, method: str, path: str, **options: Any) -> bytes:
        if method == "PATCH" and path.startswith("/api/v1/nodes/") and b'"taints"' in options["body"]:
            options["body"] = json.dumps({"spec": json.loads(options["body"])["spec"]}).encode()
        return await request(self, method, path, **options)

    Session.request = unconditional


_SAFEGUARDS = {
    "--no-fence": _disable_fence,
    "--no-holds": _disable_holds,
    "--no-bind-check": _disable_bind_check,
    "--no-ledger": _disable_ledger,
    "--no-reservations": _disable_reservations,
    "--no-precondition": _disable_precondition,
}

if __name__ == "__main__":
    _shorten_watch_timers()
    _report_short_stalls()
    for flag, disable in _SAFEGUARDS.items():
        if flag in sys.argv:
            sys.argv.remove(flag)
            disable()
    sys.exit(main())
