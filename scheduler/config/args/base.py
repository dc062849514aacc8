"""The base class of plugin arguments."""

from __future__ import annotations

from typing import TYPE_CHECKING, Self

import msgspec

if TYPE_CHECKING:
    from scheduler.config.errors import FieldError
    from scheduler.config.features import FeatureGates


class PluginArgs(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Immutable plugin arguments with camelCase JSON names. Every field has a default.

    The JSON kind is the plugin's name followed by "Args".
    """

    def defaulted(self, gates: FeatureGates) -> Self:
        """Return these arguments with the defaults that depend on other fields or on feature gates."""
        del gates
        return self

    def validate(self, path: str, gates: FeatureGates) -> list[FieldError]:
        """Return the errors in these defaulted arguments, with field paths under `path`."""
        del path, gates
        return []
