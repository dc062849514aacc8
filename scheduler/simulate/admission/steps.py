"""Names the admission steps, and lets the differential test disable one as a negative control."""

from __future__ import annotations

from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterator

STEPS: Final = (
    "NamespaceLifecycle",
    "LimitRanger",
    "Priority",
    "DefaultTolerationSeconds",
    "DefaultStorageClass",
    "RuntimeClass",
    "MatchLabelKeys",
    "PodLevelResources",
    "Validation",
    "ResourceQuota",
)

_DISABLED: Final[ContextVar[tuple[str, ...]]] = ContextVar("disabled_admission_steps", default=())


def is_enabled(step: str) -> bool:
    """Return whether the step runs."""
    return step not in _DISABLED.get()


@contextmanager
def disabled(*steps: str) -> Iterator[None]:
    """Skip steps for worlds that are built within the block. Raises ValueError for an unknown step."""
    if unknown := set(steps).difference(STEPS):
        raise ValueError(f"unknown admission steps: {', '.join(sorted(unknown))}")
    token = _DISABLED.set((*_DISABLED.get(), *steps))
    try:
        yield
    finally:
        _DISABLED.reset(token)
