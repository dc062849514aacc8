"""Selects nodes by label selectors in kubectl syntax."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

from scheduler.api.selector_text import selector_from_text
from scheduler.api.selectors import Selector, SelectorError
from scheduler.simulate.world import ChangeError, find_nodes, near

if TYPE_CHECKING:
    from scheduler.api.objects import Node
    from scheduler.simulate.world import World

_SELECTOR_SYNTAX: Final = re.compile(r"[=!(]")


def matches(world: World, nodes: str) -> list[Node]:
    """Return the nodes that match a name, a glob or a label selector.

    The text is a selector if it contains "=", "!" or "(". Raises ChangeError if no node matches.
    """
    if not _SELECTOR_SYNTAX.search(nodes):
        return find_nodes(world, nodes)
    selector = parse_selector(nodes)
    found = [node for node in world.nodes.values() if selector.matches(node.metadata.labels)]
    if not found:
        keys = {key for node in world.nodes.values() for key in node.metadata.labels}
        unknown = [requirement.key for requirement in selector.requirements if requirement.key not in keys]
        hint = near(unknown[0], sorted(keys)) if unknown else ""
        raise ChangeError(f"no node has labels that match {nodes!r}{hint}")
    return found


def parse_selector(text: str) -> Selector:
    """Parse a selector in kubectl syntax. Raises ChangeError."""
    try:
        return selector_from_text(text)
    except SelectorError as exc:
        raise ChangeError(str(exc)) from exc
