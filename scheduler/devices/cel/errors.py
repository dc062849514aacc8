"""The two ways in which a selector fails."""


class CompileError(ValueError):
    """An expression is invalid, too expensive, or uses something that Berth does not support."""


class EvaluationError(ValueError):
    """An expression has no boolean result for a device."""
