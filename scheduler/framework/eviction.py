"""Sends the requests that evict one pod, and describes their failure."""

from __future__ import annotations

import logging
import re
import time
from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import DISRUPTION_TARGET
from scheduler.api.kinds import built_in
from scheduler.api.objects import PodCondition
from scheduler.api.times import format_time
from scheduler.client.errors import ApiError, ConnectError, TransportError

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle

log = logging.getLogger(__name__)

PREEMPTION_FAILED: Final = "PreemptionFailed"
"""The reason of the preemptor's event, and of the condition of a victim that stays."""

WINDOW: Final = 64
"""The evictions that one preemptor has in flight. Otherwise all its conditions would be sent before any deletion."""

(_PODS,) = built_in("Pod")
_TOO_MANY_REQUESTS: Final = 429
_MAX_CAUSE: Final = 600
"""Bytes of an error's text that users see. With the pod's name, it must fit in an event."""
_ADMISSION: Final = re.compile(r"""(?:admission|failed calling) webhook "[\w.-]+"|\w+AdmissionPolicy '[\w.-]+'""")


class EvictionError(Exception):
    """A victim was not evicted. The message is one line for the log; users get `shown_in`."""

    def __init__(self, victim: PodInfo, cause: Exception) -> None:
        self.victim = victim
        self._response = cause if isinstance(cause, ApiError) else None
        self._text = " ".join(str(cause).split()) or type(cause).__name__
        super().__init__(f"evicting pod {victim.key} failed: {self._text}")

    @property
    def denied(self) -> bool:
        """Whether the API server refused the request, as opposed to failing or throttling it."""
        response = self._response
        return response is not None and not response.outcome_unknown and response.status != _TOO_MANY_REQUESTS

    @property
    def retry_after(self) -> float:
        """The seconds that the API server asked to wait, or 0."""
        return (self._response and self._response.retry_after) or 0.0

    def shown_in(self, namespace: str) -> str:
        """Return the message for the users of a namespace.

        An error's text can say anything about the victim, so other namespaces get only the response code and the name
        of the admission policy or webhook.
        """
        if namespace == self.victim.namespace:
            text = self._text.encode(errors="replace")[:_MAX_CAUSE].decode(errors="ignore")
            return f"evicting pod {self.victim.key} failed: {text}"
        cause = "no response"
        if self._response is not None:
            cause = f"{self._response.status} {self._response.reason}".rstrip()
            if admission := _ADMISSION.search(self._text):
                cause += f" ({admission[0]})"
        return f"evicting a pod of another namespace failed: {cause[:_MAX_CAUSE]}"


class NotReservedError(EvictionError):
    """No eviction was attempted, because the room could not be kept from other schedulers. `reason` says why."""

    def __init__(self, victim: PodInfo, reason: str) -> None:
        super().__init__(victim, RuntimeError(reason))
        self.args = (f"no pod was evicted, because {reason}",)

    def shown_in(self, namespace: str) -> str:
        """Return the message, which says nothing about the victim."""
        del namespace
        return str(self)


async def reserve_room(handle: Handle, preemptor: PodInfo, victims: Sequence[PodInfo]) -> None:
    """Wait until no other scheduler can take the room that these evictions free. Raises NotReservedError."""
    if victims and (reason := await handle.before_evicting(preemptor, victims)):
        raise NotReservedError(victims[0], reason)


async def evict(handle: Handle, victim: PodInfo, mark: PodCondition | None, *, after_status_of: str = "") -> bool:
    """Set the DisruptionTarget condition `mark`, then delete the pod. Return False if it was gone already.

    `mark` is None for a pod that has the condition. The deletion waits for the status patches of the pod with the UID
    `after_status_of`. If the victim stays, this resets its condition and raises EvictionError.
    """
    evictor, name = handle.evictor, (victim.namespace, victim.name, victim.uid)
    assert evictor is not None
    marked = False
    try:
        marked = mark is None or await evictor.set_pod_condition(*name, mark, present=victim.condition_types)
        if after_status_of:
            await evictor.status_written(after_status_of)
        return marked and await evictor.delete_pod(*name)
    except Exception as exc:
        uncertain = _may_have_taken_effect(exc)
        stays = await _stays(handle, victim) if uncertain else True
        if stays is False:
            return marked
        # If the pod cannot be read, the condition remains: a Job needs it to tell a preemption from a failure.
        if stays and (marked or uncertain):
            await _unmark(handle, victim)
        raise EvictionError(victim, exc) from exc


def _may_have_taken_effect(error: Exception) -> bool:
    if isinstance(error, ApiError):
        return error.outcome_unknown
    return isinstance(error, TransportError) and not isinstance(error, ConnectError)


async def _stays(handle: Handle, victim: PodInfo) -> bool | None:
    """Read whether the pod exists and is not terminating. Return None if that fails."""
    try:
        pod = await handle.writer.get(_PODS, victim.namespace, victim.name)
    except (ApiError, TransportError):
        return None
    meta = {} if pod is None else pod["metadata"]
    return meta.get("uid") == victim.uid and not meta.get("deletionTimestamp")


async def _unmark(handle: Handle, victim: PodInfo) -> None:
    """Reset the condition. If that fails too, Kubernetes' disruption controller does it after two minutes."""
    assert handle.evictor is not None
    current = handle.state.pods.get(victim.uid)
    if current is not None and current.terminating:
        return
    condition = PodCondition(
        type=DISRUPTION_TARGET,
        status="False",
        reason=PREEMPTION_FAILED,
        message="the scheduler could not delete the pod",
        observed_generation=victim.generation,
        last_transition_time=format_time(int(time.time())),
    )
    name = (victim.namespace, victim.name, victim.uid)
    try:
        await handle.evictor.set_pod_condition(*name, condition, present=victim.condition_types)
    except Exception as exc:
        log.debug("Resetting the condition of pod %s failed: %s", victim.key, exc)
