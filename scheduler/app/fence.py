"""Keeps a process that does not lead from queueing writes. `client.fencing` stops those that are queued already."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.client.dispatcher import Dispatcher
from scheduler.client.errors import NotLeadingError

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Mapping, Sequence

    from scheduler.api.objects import PodCondition
    from scheduler.client.transport.session import Session

__all__ = ["FencedDispatcher", "NotLeadingError"]


async def _refuse() -> Any:
    raise NotLeadingError


class FencedDispatcher(Dispatcher):
    """A dispatcher that starts a bind, deletion or pod patch only if `leads` returns True at that moment.

    A process suspended for longer than its lease resumes before any timer reports the loss. `leads` reads the clock, so
    it detects the loss immediately.
    """

    def __init__(self, session: Session, *, leads: Callable[[], bool], **settings: Any) -> None:
        super().__init__(session, **settings)
        self._leads = leads

    def bind(self, namespace: str, name: str, uid: str, node: str) -> Coroutine[Any, Any, None]:
        """Bind a pod. Raises NotLeadingError, and what Dispatcher raises."""
        return super().bind(namespace, name, uid, node) if self._leads() else _refuse()

    def bind_soon(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool], None]) -> bool:
        """Bind a pod without a task. Return False if not leading, so that `bind` reports the error."""
        return self._leads() and super().bind_soon(namespace, name, uid, node, told)

    def delete_pod(self, namespace: str, name: str, uid: str) -> Coroutine[Any, Any, bool]:
        """Delete a pod and return whether it existed. Raises NotLeadingError or a Dispatcher error."""
        return super().delete_pod(namespace, name, uid) if self._leads() else _refuse()

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Patch a pod's status, or drop the patch if not leading."""
        if self._leads():
            super().patch_pod_status(
                namespace, name, uid, conditions=conditions, nominated_node_name=nominated_node_name
            )

    async def annotate_pod(
        self, namespace: str, name: str, uid: str, change: Callable[[Mapping[str, str]], Mapping[str, str | None]]
    ) -> bool:
        """Change a pod's annotations. If not leading, write nothing and return False."""
        return self._leads() and await super().annotate_pod(namespace, name, uid, change)
