"""Shared fixtures."""

from tests.fakes.volcano_status import no_coalescing

__all__ = ["no_coalescing"]
