"""The import hook that serves the table in `moves`."""

from __future__ import annotations

import pkgutil
import sys
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from typing import TYPE_CHECKING, Any

from scheduler.compat.members import alias_member, warn_renamed
from scheduler.compat.moves import MODULES, NAMES

if TYPE_CHECKING:
    from collections.abc import Sequence
    from types import ModuleType


class MoveFinder:
    """Finds moved modules under their old paths, and modules that have renamed names."""

    def find_spec(self, name: str, path: Sequence[str] | None, _target: object = None) -> ModuleSpec | None:
        """Return the spec of a module in the table, or None to leave the module to the standard finders."""
        if name in MODULES:
            return ModuleSpec(name, _OldPathLoader(name, ""))
        spec = PathFinder.find_spec(name, path) if name in NAMES else None
        if spec is not None and isinstance(spec.loader, SourceFileLoader):
            spec.loader = _OldNamesLoader(name, spec.loader.path)
        return spec


class _OldPathLoader(SourceFileLoader):
    """Puts the moved module itself under the old path, so that patching either one affects both."""

    def exec_module(self, module: ModuleType) -> None:
        new = MODULES[module.__name__]
        warn_renamed(module.__name__, new)
        sys.modules[module.__name__] = import_module(new)


class _OldNamesLoader(SourceFileLoader):
    """Loads a module and adds its old names."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        _add_old_names(module)


def _add_old_names(module: ModuleType) -> None:
    names = NAMES[module.__name__]

    def old_name(name: str) -> Any:
        if name not in names:
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
        new = names[name]
        warn_renamed(f"{module.__name__}.{name}", new)
        return pkgutil.resolve_name(new) if "." in new else getattr(module, new)

    vars(module)["__getattr__"] = old_name
    for old, new in names.items():
        owner, _, member = old.rpartition(".")
        if owner:
            alias_member(getattr(module, owner), member, new)
