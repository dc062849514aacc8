"""Keeps the old name of a renamed method working, for callers and for subclasses that override it."""

from __future__ import annotations

import functools
import inspect
import warnings
from typing import Any


def warn_renamed(old: str, new: str, *, stacklevel: int = 3) -> None:
    """Emit the DeprecationWarning for an old name, by default at the code that used it."""
    warnings.warn(f"{old} is deprecated; use {new}", DeprecationWarning, stacklevel=stacklevel)


class _OldName:
    """Resolves to one class's own implementation, so that `super().old()` cannot recurse into an override."""

    def __init__(self, member: Any, old: str, new: str) -> None:
        self._member, self._old, self._new = member, old, new

    def __get__(self, instance: object, owner: type) -> Any:
        warn_renamed(f"{owner.__name__}.{self._old}", self._new)
        member = self._member
        return member.__get__(instance, owner) if hasattr(member, "__get__") else member


def alias_member(base: Any, old: str, new: str) -> None:
    """Make `old` and `new` the same member of `base` and of every subclass that is defined later."""
    previous = vars(base).get("__init_subclass__")

    def init_subclass(cls: type, /, **options: Any) -> None:
        inherited = functools.partial(previous.__func__, cls) if previous else super(base, cls).__init_subclass__
        inherited(**options)
        _link(cls, old, new)

    base.__init_subclass__ = classmethod(init_subclass)
    # A class that has only the old name counts as overriding it, so an inherited member is repeated here.
    setattr(base, new, inspect.getattr_static(base, new))
    _link(base, old, new)


def _link(cls: type, old: str, new: str) -> None:
    """Bind both names to the definition that comes first in the method resolution order."""
    members = next(vars(owner) for owner in cls.__mro__ if old in vars(owner) or new in vars(owner))
    if new not in members:
        warn_renamed(f"{cls.__name__}.{old}", new, stacklevel=5)
        setattr(cls, new, members[old])
    elif old not in members:
        setattr(cls, old, _OldName(members[new], old, new))
