"""Finds the nodes that a HyperNode's selectors match. Source: volcano pkg/util/hypernode."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.selectors import EVERYTHING, SelectorError, compile_label_selector
from scheduler.cache.nodes import NodeView
from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.vector.node_match import LabelMatch
from scheduler.volcano.topology.patterns import matching

if TYPE_CHECKING:
    from scheduler.api.hypernodes import MemberSelector
    from scheduler.cache.nodes import NodeTable


class NodeMembers:
    """Matches selectors against the current nodes. Only the nodes that `former` lacked are tested against a pattern."""

    def __init__(self, table: NodeTable, former: NodeMembers | None = None) -> None:
        self._table = table
        self._names: set[str] = set(table.rows)
        self._new = self._names - former._names if former else self._names
        self._known: dict[str, set[str]] = former._matches if former else {}
        self._matches: dict[str, set[str]] = {}

    def rows(self, selector: MemberSelector) -> list[int]:
        """Return the rows of the selected nodes. Raises ValueError for an invalid selector."""
        table, names = self._table, set[str]()
        if selector.exact_match is not None:
            names.add(selector.exact_match.name)
        if selector.regex_match is not None:
            names |= self._matching(selector.regex_match.pattern)
        rows = [table.rows[name] for name in names if name in table.rows]
        if selector.label_match is not None:
            try:
                labels = compile_label_selector(selector.label_match)
            except SelectorError as exc:
                raise ValueError(f"its labelMatch is invalid: {exc}") from exc
            if labels is not EVERYTHING:  # An empty selector matches no node.
                rows += (LabelMatch(labels).mask(NodeView(table)) & table.live[: table.size]).nonzero()[0].tolist()
        return rows

    def _matching(self, pattern: str) -> set[str]:
        checkpoint()
        known = self._known.get(pattern)
        try:
            found = matching(pattern, self._names if known is None else self._new)
        except ValueError as exc:
            raise ValueError(f'its pattern "{pattern}" cannot be used: {exc}') from exc
        self._matches[pattern] = found | (known & self._names if known else set())
        return self._matches[pattern]
