"""Parses Berth's source files, for facts that the code does not list in one place."""

from __future__ import annotations

import ast
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

ROOT = Path(__file__).resolve().parents[3]


def modules(root: Path, *words: str) -> Iterator[tuple[str, ast.Module]]:
    """Yield the path and the syntax tree of each module in `root`/scheduler that contains one of `words`."""
    for name in sorted(path.relative_to(root).as_posix() for path in root.glob("scheduler/**/*.py")):
        source = (root / name).read_text(encoding="utf-8")
        if any(word in source for word in words):
            yield name, ast.parse(source)


def called_name(node: ast.AST) -> str:
    """Return the name of the function or method that `node` calls, or "" if it is not a call."""
    return ast.unparse(node.func).rpartition(".")[2] if isinstance(node, ast.Call) else ""


def constant(node: ast.expr, tree: ast.Module) -> str | None:
    """Return the string that `node` is, or that is assigned to it once in `tree`. Return None for anything else."""
    if isinstance(node, ast.Name):
        values = [
            one.value
            for one in ast.walk(tree)
            if isinstance(one, ast.Assign | ast.AnnAssign)
            and node.id in map(ast.unparse, one.targets if isinstance(one, ast.Assign) else [one.target])
        ]
        node = values[0] if len(values) == 1 else node
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else None
