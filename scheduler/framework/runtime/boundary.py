"""The boundary to out-of-tree plugins: safe caching defaults, and validation of their results.

The checks are installed on the plugin instance. They therefore cover every caller (the cycle, preemption, explanations)
and cost in-tree plugins nothing.
"""

from __future__ import annotations

from functools import partial
from types import NoneType
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.cache.nodes import NodeView
from scheduler.framework.codes import codes_in
from scheduler.framework.interface import (
    BindPlugin,
    FilterPlugin,
    Plugin,
    PostFilterPlugin,
    PreBindPlugin,
    PreFilterPlugin,
    PreScorePlugin,
    ScorePlugin,
)
from scheduler.framework.results import NodeNames, PostFilterResult
from scheduler.framework.status import PluginError, Status

if TYPE_CHECKING:
    from collections.abc import Callable, Sized

    import numpy.typing as npt

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.results import Codes, Scores


class _Method:
    """A plugin's own method, with one checked way to call it for each kind of result."""

    def __init__(self, plugin: Any, name: str) -> None:
        self._plugin, self._name, self._call = plugin, name, getattr(plugin, name)

    def typed(self, *args: Any, types: tuple[type, ...], **kwargs: Any) -> Any:
        return self._require(self._call(*args, **kwargs), types)

    async def awaited_status(self, *args: Any, **kwargs: Any) -> Any:
        return self._require(await self._call(*args, **kwargs), (Status, NoneType))

    def integer(self, cycle: Cycle, row: int) -> int | None:
        result = self._call(cycle, row) if cycle.state.nodes.live[row] else 0
        return None if result is None else int(self._require(result, (int, np.integer, np.bool_)))

    def scores(self, cycle: Cycle, nodes: NodeView) -> Scores:
        live, view = _live(nodes)
        scores = np.zeros(len(nodes), np.int64)
        if len(view):
            scores[live] = self._integers(self._call(cycle, view), view)
        return scores

    def normalized(self, cycle: Cycle, scores: Scores) -> Scores:
        # The argument may be a cached vector, so the plugin gets a copy.
        return self._integers(self._call(cycle, scores.copy()), scores).astype(np.int64)

    def codes(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        live, view = _live(nodes)
        result = self._call(cycle, view) if len(view) else None
        if result is None:
            return None
        codes = self._integers(result, view)
        if codes.min(initial=0) < 0:
            raise self._invalid("a negative code", "0 or more")
        # One dtype for all calls: a later result is patched into the cached vector of an earlier one.
        unsigned: Codes = np.zeros(len(nodes), np.uint64)
        unsigned[live] = codes
        if not self._plugin.can_fail(cycle):  # otherwise the runtime looks for errors itself
            for code in codes_in(unsigned):
                status = self._plugin.status(cycle, code)
                if not status.rejected:
                    raise PluginError(f'running "{self._plugin.name}" filter plugin: {status.message}')
        return unsigned

    def _integers(self, result: object, nodes: Sized) -> npt.NDArray[Any]:
        array: npt.NDArray[Any] = self._require(result, (np.ndarray,))
        if array.shape != (len(nodes),):
            raise self._invalid(f"an array of shape {array.shape}", f"({len(nodes)},)")
        if array.dtype.kind not in "biu" and len(array):
            raise self._invalid(f"{array.dtype} values", "integers")
        return array

    def _require(self, result: object, types: tuple[type, ...]) -> Any:
        if not isinstance(result, types):
            raise self._invalid(_type_name(type(result)), " or ".join(map(_type_name, types)))
        return result

    def _invalid(self, found: str, expected: str) -> PluginError:
        return PluginError(f'plugin "{self._plugin.name}": {self._name}() returned {found}, expected {expected}')


def _live(nodes: NodeView) -> tuple[slice | npt.NDArray[np.bool_], NodeView]:
    """Return the positions in a view that hold a node, and a view of only those."""
    live = nodes.table.live[nodes.rows]
    return (slice(None), nodes) if live.all() else (live, NodeView(nodes.table, nodes.indices[live]))


def _type_name(kind: type) -> str:
    return "None" if kind is NoneType else kind.__name__


# PreEnqueue, Reserve, Permit and queueing hints are checked where they are called, for all plugins.
_CHECKS: Final[tuple[tuple[type[Plugin], str, Callable[..., Any]], ...]] = (
    (PreFilterPlugin, "pre_filter", partial(_Method.typed, types=(Status, NodeNames, NoneType))),
    (FilterPlugin, "filter", _Method.codes),
    (FilterPlugin, "code_at", _Method.integer),
    (FilterPlugin, "status", partial(_Method.typed, types=(Status,))),
    (PostFilterPlugin, "post_filter", partial(_Method.typed, types=(PostFilterResult,))),
    (PreScorePlugin, "pre_score", partial(_Method.typed, types=(Status, NoneType))),
    (ScorePlugin, "score", _Method.scores),
    (ScorePlugin, "score_at", _Method.integer),
    (ScorePlugin, "normalize", _Method.normalized),
    (PreBindPlugin, "pre_bind", _Method.awaited_status),
    (BindPlugin, "bind", _Method.awaited_status),
)


def guard(name: str, plugin: object) -> Plugin:
    """Install the checks on an out-of-tree plugin and return it. Results are cached only if it declares `depends`.

    Raises ValueError if it is not a plugin with that name.
    """
    if not isinstance(plugin, Plugin) or getattr(plugin, "name", None) != name:
        raise ValueError(f'the factory returned {_type_name(type(plugin))}, expected a Plugin with name = "{name}"')
    if plugin.out_of_tree:  # a factory may return one instance for several profiles
        return plugin
    overrides = vars(plugin)
    overrides["out_of_tree"] = True
    if isinstance(plugin, FilterPlugin | ScorePlugin) and not plugin.depends:
        overrides["per_cycle"] = True
    if isinstance(plugin, ScorePlugin):
        overrides["bounded"] = False  # makes the runtime check the range
    for point, method, check in _CHECKS:
        if isinstance(plugin, point):
            overrides[method] = partial(check, _Method(plugin, method))
    return plugin
