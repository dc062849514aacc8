"""Findings: what a simulation did not model, and the failures that leave no pending pod."""

from __future__ import annotations

from enum import StrEnum

import msgspec


class FindingKind(StrEnum):
    """The kind of a finding. The values appear in JSON output."""

    NOT_SIMULATED = "NotSimulated"
    """Something that could affect the result was not read or modelled."""
    NOT_CREATED = "NotCreated"
    """Admission would reject a pod or a claim."""
    STUCK_ROLLOUT = "StuckRollout"
    BLOCKED_DRAIN = "BlockedDrain"
    NO_SCHEDULER = "NoScheduler"
    """A change displaced a pod that no profile schedules."""
    LOST_POD = "LostPod"
    """A pod was evicted or lost its node, and no controller recreates it."""
    NOT_STARTED = "NotStarted"
    """A pod has a node, but its kubelet cannot start it."""
    OCCUPIED_NODE = "OccupiedNode"
    """Pods return to a drained node."""
    UNSETTLED = "Unsettled"
    """The simulation stopped at a cycle or a limit, before the cluster stopped changing."""
    NOTE = "Note"
    """Modelled behaviour that may surprise the user, such as a suspended Job without pods."""


class Finding(msgspec.Struct, frozen=True, rename="camel"):
    """A fact to report with a simulation's result.

    `subject` is an object ("Deployment shop/web"), a file, or "" for the whole input. `message` does not repeat it.
    `pods` is the number of pods affected, or 0 if unknown. `hides_pods` marks a NotSimulated finding about a pod
    template: pods are missing from the result, so nothing shows that they would run.
    """

    kind: FindingKind
    subject: str
    message: str
    pods: int = 0
    hides_pods: bool = False

    @property
    def is_failure(self) -> bool:
        """Whether the change would not complete, or may not, which fails `--fail-on pending`."""
        return self.hides_pods or self.kind not in (FindingKind.NOT_SIMULATED, FindingKind.NOTE)

    def __str__(self) -> str:
        return f"{self.subject}: {self.message}" if self.subject else self.message


def abbreviated(names: list[str], shown: int = 3) -> str:
    """Join the first names, and count the rest."""
    more = len(names) - shown
    return ", ".join(names[:shown]) + (f" and {more:,} more" if more > 0 else "")


def counted(count: int, one: str, many: str = "") -> str:
    """Return "1 pod" or "2,000 pods". `many` is an irregular plural."""
    return f"{count:,} {one if count == 1 else many or f'{one}s'}"
