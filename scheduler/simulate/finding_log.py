"""Records findings on a World, merging those that repeat for each pod or claim."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.objects import PersistentVolumeClaim, Pod
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from scheduler.api.meta import Model


class _Log:
    """A World index of the findings that this module has recorded."""

    def __init__(self, world: World) -> None:
        self.seen = set(world.findings)
        self.rejections: dict[tuple[str, str], tuple[int, Finding]] = {}
        """The position and value of each finding, by owner and reason."""

    def changed(self, old: Model | None, new: Model | None) -> None:
        """Ignore changes to objects."""


def not_simulated(world: World, subject: str, message: str) -> None:
    """Record an assumption or a gap in the model, once."""
    finding, log = Finding(FindingKind.NOT_SIMULATED, subject, message), world.index(_Log)
    if finding not in log.seen:
        log.seen.add(finding)
        world.findings.append(finding)


def never_created(world: World, item: Pod | PersistentVolumeClaim, owner: str, reason: str) -> None:
    """Record a rejected object. Pods with the same owner and reason share one finding."""
    findings, is_pod = world.findings, isinstance(item, Pod)
    if not (owner and is_pod):
        subject = f"{type(item).__name__} {'/'.join(key_of(item))}"
        findings.append(Finding(FindingKind.NOT_CREATED, subject, f"would not be created: {reason}", int(is_pod)))
        return
    rejections = world.index(_Log).rejections
    position, pods = len(findings), 1
    if (known := rejections.get((owner, reason))) and findings[known[0] : known[0] + 1] == [known[1]]:
        position, pods = known[0], known[1].pods + 1
    message = f"{pods} pod{'' if pods == 1 else 's'} would not be created: {reason}"
    findings[position : position + 1] = [Finding(FindingKind.NOT_CREATED, owner, message, pods)]
    rejections[owner, reason] = position, findings[position]
