"""Limits YAML alias expansion: a few lines of nested aliases can stand for more than memory holds."""

from __future__ import annotations

from typing import Final

import yaml

MAX_ALIAS_VALUES: Final = 1_000_000
MAX_ALIAS_CHARACTERS: Final = 64_000_000


class AliasBudget:
    """Counts what the aliases of one file repeat."""

    def __init__(self) -> None:
        self._values = 0
        self._characters = 0

    def spend(self, values: int, characters: int) -> None:
        """Count one alias. Raises ValueError past a limit."""
        self._values += values
        self._characters += characters
        if self._values > MAX_ALIAS_VALUES or self._characters > MAX_ALIAS_CHARACTERS:
            limit = f"{MAX_ALIAS_VALUES:,} values or {MAX_ALIAS_CHARACTERS:,} characters"
            raise ValueError(f"YAML aliases expand to too much data: the limit is {limit}")

    def spend_document(self, root: yaml.Node) -> None:
        """Count the aliases of a composed document. Raises ValueError past a limit."""
        self._size(root, {})

    def _size(self, node: yaml.Node, sizes: dict[yaml.Node, tuple[int, int]]) -> tuple[int, int]:
        if node in sizes:
            self.spend(*sizes[node])
        elif isinstance(node, yaml.ScalarNode):
            sizes[node] = 1, len(node.value)
        else:
            is_mapping = isinstance(node, yaml.MappingNode)
            children = [child for pair in node.value for child in pair] if is_mapping else node.value
            parts = [self._size(child, sizes) for child in children]
            sizes[node] = 1 + sum(values for values, _ in parts), sum(characters for _, characters in parts)
        return sizes[node]
