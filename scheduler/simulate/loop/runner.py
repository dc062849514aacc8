"""Gives the participants of a simulation their turns until none of them changes anything."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Final

from scheduler.simulate.findings import Finding, FindingKind

if TYPE_CHECKING:
    from collections.abc import Sequence

Step = Callable[[], bool | Awaitable[bool]]
"""One turn of a participant. It returns whether it did anything."""

_TURNS_PER_POD: Final = 100


async def run_until_settled(steps: Sequence[Step], pods: int) -> list[Finding]:
    """Run the first step that has work, again and again. Return a finding if that does not end.

    `steps` are in the order of their speed in a cluster: a step runs only when all earlier ones are idle. `pods` is
    the number of pods involved, which sets the limit.
    """
    limit = _TURNS_PER_POD * (pods + 10)
    for _ in range(limit):
        for step in steps:
            result = step()
            if result if isinstance(result, bool) else await result:
                break
        else:
            return []
    message = f"it was still changing after the limit of {limit:,} turns, so this is not its end state"
    return [Finding(FindingKind.UNSETTLED, "the cluster", message)]
