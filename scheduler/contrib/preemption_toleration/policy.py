"""A PriorityClass's toleration policy (scheduler-plugins, pkg/preemptiontoleration/preemption_toleration_policy.go)."""

from __future__ import annotations

import logging
import re
from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.sdk import parse_time

if TYPE_CHECKING:
    from scheduler.sdk import ObjectMeta, PodInfo

log = logging.getLogger(__name__)

MINIMUM_PRIORITY: Final = "preemption-toleration.scheduling.x-k8s.io/minimum-preemptable-priority"
SECONDS: Final = "preemption-toleration.scheduling.x-k8s.io/toleration-seconds"

_INTEGER: Final = re.compile(r"([+-]?)0*([0-9]{1,19})")


class Policy(NamedTuple):
    """Pods are exempt from priorities below `minimum_priority` for `seconds`, or forever if that is negative."""

    minimum_priority: int
    seconds: int

    def exempts(self, pod: PodInfo, priority: int, now: float) -> bool:
        """Return whether a preemptor of this priority must spare the pod. The time starts when the pod is bound."""
        if priority >= self.minimum_priority:
            return False
        scheduled = pod.scheduled_condition
        if self.seconds < 0 or scheduled is None or scheduled.status != "True":
            return True
        since = scheduled.last_transition_time
        return since is not None and parse_time(since) + self.seconds > now


def policy_of(metadata: ObjectMeta, value: int) -> Policy | None:
    """Return the policy of a PriorityClass with this value, or None if an annotation is invalid."""
    annotations = metadata.annotations
    return _parse(metadata.name, annotations.get(MINIMUM_PRIORITY, str(value + 1)), annotations.get(SECONDS, "0"))


@lru_cache(maxsize=1024)
def _parse(name: str, minimum_priority: str, seconds: str) -> Policy | None:
    try:
        return Policy(_integer(MINIMUM_PRIORITY, minimum_priority, 32), _integer(SECONDS, seconds, 64))
    except ValueError as exc:
        log.warning("Ignoring the preemption toleration of PriorityClass %s: %s", name, exc)
        return None


def _integer(key: str, text: str, bits: int) -> int:
    match = _INTEGER.fullmatch(text)
    if match is None or not -(1 << bits - 1) <= (number := int(match[1] + match[2])) < 1 << bits - 1:
        raise ValueError(f"annotation {key} must be a {bits}-bit integer, not {text[:64]!r}")
    return number
