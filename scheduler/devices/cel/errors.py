"""The two ways in which a selector fails."""

from typing import Final


class CompileError(ValueError):
    """An expression is invalid, too expensive, or uses something that Berth does not support."""


class EvaluationError(ValueError):
    """An expression has no boolean result for a device."""


NO_OVERLOAD: Final = "no such overload"


def unsupported(what: str) -> CompileError:
    """Return the error for something that Kubernetes has and Berth lacks.

    A function may also raise it, which makes it an error of the evaluation.
    """
    return CompileError(f"{what} is not supported by Berth (see docs/device-selectors.md)")
