"""DefaultBinder: bind the pod through the Binding subresource."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.api.kinds import built_in
from scheduler.framework import names
from scheduler.framework.interface import BindPlugin
from scheduler.framework.status import Status, error

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Binder, Handle


class DefaultBinder(BindPlugin):
    """Source: pkg/scheduler/framework/plugins/defaultbinder/default_binder.go."""

    name = names.DEFAULT_BINDER
    writes = (built_in("Pod")[0].allow("create", subresource="binding"),)

    def __init__(self, binder: Binder) -> None:
        self._binder = binder
        self._soon: Callable[[str, str, str, str, Callable[[bool], None]], bool] | None
        self._soon = getattr(binder, "bind_soon", None)

    def bind_soon(self, cycle: Cycle, node: str, told: Callable[[bool], None]) -> bool:
        """Send the bind as soon as the pod is assumed, if the binder supports it; return whether it was sent."""
        pod = cycle.pod
        return self._soon is not None and self._soon(pod.namespace, pod.name, pod.uid, node, told)

    async def bind(self, cycle: Cycle, node: str) -> Status | None:
        """Bind the pod. An exception from the binder becomes an Error status with the same text."""
        pod = cycle.pod
        try:
            await self._binder.bind(pod.namespace, pod.name, pod.uid, node)
        except Exception as exc:
            return error(str(exc))
        return None


def make(args: Any, handle: Handle) -> DefaultBinder:
    """Create the plugin. It takes no arguments."""
    del args
    return DefaultBinder(handle.binder)
