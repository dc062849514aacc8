"""Loads the C extension `_compiled.c`. Without it, `compiled` is None and the Python fallbacks are used."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from types import ModuleType

compiled: ModuleType | None
try:
    from scheduler.kernels import _compiled
except ImportError:
    compiled = None
else:
    compiled = _compiled
