"""Hides the objects of namespaces that a caller may not read.

Views name pods and claims as `namespace/name`, in fields and in sentences. Every string of that form is checked, so
a new field or suggestion is covered without a change here.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

HIDDEN: Final = "(hidden)"

_REFERENCE: Final = re.compile(
    r"""
    (?<![\w./-])                            # not inside a URL or a key such as kubernetes.io/hostname
    (?!\d+/\d+\ (?:nodes|tasks)|i/o\ timeout)
    (?P<namespace>[a-z0-9][a-z0-9-]*+)/(?>[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)
    (?![\w=]|:(?:Prefer)?No)                # not the key of a label or taint
    """,
    re.VERBOSE,
)
#: Fields that hold a label key or resource name.
_KEY_FIELDS: Final = frozenset({"topologyKey", "resource"})
#: Each namespace costs an access review; those beyond this number are hidden unchecked.
_MAX_NAMESPACES: Final = 32

V = TypeVar("V", bound=msgspec.Struct)


async def redacted(view: V, pod: str, may_read: Callable[[str], Awaitable[bool]]) -> V:
    """Return the view of `pod` (namespace/name) without the names from namespaces that `may_read` denies."""
    document = msgspec.to_builtins(view)
    mentioned = {pod.partition("/")[0]: None}

    def collect(namespace: str, text: str) -> str:
        mentioned[namespace] = None
        return text

    _rewrite(document, collect)
    readable = {namespace for namespace in list(mentioned)[:_MAX_NAMESPACES] if await may_read(namespace)}
    document = _rewrite(document, lambda namespace, text: text if namespace in readable or text == pod else HIDDEN)
    return msgspec.convert(document, type(view))


def _rewrite(value: Any, replace: Callable[[str, str], str], field: str = "") -> Any:
    """Return a copy in which each reference to a namespace or its objects is `replace(namespace, reference)`."""
    if isinstance(value, dict):
        return {key: _rewrite(item, replace, key) for key, item in value.items()}
    if isinstance(value, list | tuple):
        if value and isinstance(value[0], int):  # a score for each node
            return value
        items = [_rewrite(item, replace, field) for item in value]
        return [] if field == "commands" and items != list(value) else items  # a redacted command must not be run
    if field == "namespaces":
        return replace(value, value)
    if isinstance(value, str) and "/" in value and field not in _KEY_FIELDS:
        return _REFERENCE.sub(lambda match: replace(match["namespace"], match[0]), value)
    return value
