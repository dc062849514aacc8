"""Recognizes vendors' device plugins for Volcano by their names, and the resources that each is about.

These plugins are Go libraries outside Volcano, so a name such as `volcano-npu_v6.0.RC1_linux-x86_64` is all that Berth
knows of one.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final

from scheduler.config.errors import words

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

_FAMILIES: Final = (
    ("ascend", "npu"),
    ("cambricon", "mlu"),
    ("hygon", "dcu"),
    ("enflame", "gcu"),
    ("iluvatar",),
    ("metax",),
    ("mthreads",),
    ("kunlun", "xpu"),
    ("nvidia", "gpu"),
)
"""The words in the names of one vendor's plugins and resources. A plugin belongs to the first family that it names."""


def is_device_plugin(name: str) -> bool:
    """Return whether the name of an unknown plugin mentions a kind of accelerator or its vendor."""
    return bool(_family(name))


def notice(plugins: Sequence[str], resources: Iterable[str]) -> str:
    """Return a warning that names the skipped `plugins` which concern any of the requested `resources`, or ""."""
    pairs = [(plugin, name) for name in sorted(resources) for plugin in plugins if _concerns(plugin, name)]
    if not pairs:
        return ""
    skipped, requested = (", ".join(dict.fromkeys(column)) for column in zip(*pairs, strict=True))
    return (
        f"Berth does not run the vendor plugin {skipped} of its Volcano conf. It only counts {requested} on each node: "
        "it chooses no device, ignores their topology, and writes none of the vendor's pod annotations."
    )


def _concerns(plugin: str, resource: str) -> bool:
    return "/" in resource and any(_mentions(resource, word) for word in _family(plugin))


def _family(plugin: str) -> tuple[str, ...]:
    return next((family for family in _FAMILIES if any(_mentions(plugin, word) for word in family)), ())


@lru_cache(maxsize=1024)
def _mentions(name: str, word: str) -> bool:
    """Return whether a word of `name` starts or ends with `word`, as in `gpushare` and `xgpu`, but not in `input`."""
    return any(part.startswith(word) or part.endswith(word) for part in words(name))
