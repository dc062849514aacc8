"""Evaluates the expressions of a WorkloadKind: paths, arithmetic and conditions in Python's syntax.

Python only parses them. They have no loops and reach nothing but JSON values and `FUNCTIONS`.
"""

from __future__ import annotations

import ast
import operator
import re
import warnings
from functools import lru_cache
from typing import TYPE_CHECKING, Any, Final

from scheduler.simulate.kinds.functions import FUNCTIONS

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    Scope = Mapping[str, Any]

CONSTANTS: Final = {"true": True, "false": False, "null": None}
PLACEHOLDER: Final = re.compile(r"\$\{([^{}]*)\}")
_MAX_SOURCE: Final = 1000
_MAX_DEPTH: Final = 50
_MAX_TEXT: Final = 4096
_MAX_NUMBER: Final = 2**63
_STRING_MAPS: Final = ("labels", "annotations", "nodeSelector", "matchLabels", "requests", "limits")
_ARITHMETIC: Final[dict[type, Callable[[Any, Any], Any]]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.FloorDiv: operator.floordiv,
    ast.Mod: operator.mod,
}
_COMPARISONS: Final[dict[type, Callable[[Any, Any], Any]]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: lambda left, right: None not in (left, right) and left < right,
    ast.LtE: lambda left, right: None not in (left, right) and left <= right,
    ast.Gt: lambda left, right: None not in (left, right) and left > right,
    ast.GtE: lambda left, right: None not in (left, right) and left >= right,
    ast.In: lambda left, right: right is not None and left in right,
    ast.NotIn: lambda left, right: right is None or left not in right,
}
_SYNTAX: Final = (
    *(ast.Name, ast.Attribute, ast.Subscript, ast.Constant, ast.List, ast.Call, ast.IfExp, ast.Load),
    *(ast.BoolOp, ast.And, ast.Or, ast.UnaryOp, ast.Not, ast.BinOp, ast.Compare, *_ARITHMETIC, *_COMPARISONS),
)


class ExpressionError(ValueError):
    """An expression is invalid, or does not fit the values that it reads."""


@lru_cache(maxsize=4096)
def parse(source: str) -> ast.expr:
    """Return an expression's syntax tree. Raises ExpressionError."""
    if len(source) > _MAX_SOURCE:
        raise ExpressionError(f"an expression has at most {_MAX_SOURCE} characters")
    if "${" in source:
        raise ExpressionError(f"write {source!r} without ${{...}}, because the whole field is an expression")
    try:
        with warnings.catch_warnings(action="ignore"):
            tree = ast.parse(" ".join(source.split("\n")).strip(), mode="eval").body
    except (SyntaxError, ValueError, RecursionError, MemoryError) as exc:
        hint = "write a key that is not a plain word as in labels['example.com/key']"
        raise ExpressionError(f"{source!r} is not a valid expression; {hint}") from exc
    _check_syntax(tree, source, 0)
    return tree


def _check_syntax(node: ast.AST, source: str, depth: int) -> None:
    if depth > _MAX_DEPTH:
        raise ExpressionError("the expression is nested too deeply")
    is_valid = isinstance(node, _SYNTAX)
    if isinstance(node, ast.List):
        is_valid = all(isinstance(item, ast.Constant) for item in node.elts)
    elif isinstance(node, ast.Compare):
        is_valid = len(node.ops) == 1
    elif isinstance(node, ast.Constant):
        is_valid = isinstance(node.value, str | int | float)
    elif isinstance(node, ast.Call) and getattr(node.func, "id", "") not in FUNCTIONS:
        raise ExpressionError(f"{ast.unparse(node.func)} is not a function; there are {', '.join(FUNCTIONS)}")
    if not is_valid:
        raise ExpressionError(f"{source!r} uses unsupported syntax: {ast.unparse(node) or type(node).__name__}")
    for child in ast.iter_child_nodes(node):
        _check_syntax(child, source, depth + 1)


def evaluate(source: str | int | None, scope: Scope) -> Any:
    """Return an expression's value. A missing field is None, and a non-string is its own value.

    Raises ExpressionError.
    """
    if not isinstance(source, str):
        return source
    try:
        return _value(parse(source), scope)
    except ExpressionError:
        raise
    except (TypeError, ValueError, ArithmeticError) as exc:
        raise ExpressionError(f"{source}: {exc}") from exc


def _value(node: ast.expr, scope: Scope) -> Any:
    match node:
        case ast.Constant(value=value):
            return value
        case ast.Name(id=name):
            return CONSTANTS[name] if name in CONSTANTS else scope.get(name)
        case ast.Attribute() | ast.Subscript():
            return _member(node, _value(node.value, scope), _key(node, scope))
        case ast.List(elts=items):
            return [_value(item, scope) for item in items]
        case ast.Call(func=ast.Name(id=name), args=arguments):
            return FUNCTIONS[name](*(_value(argument, scope) for argument in arguments))
        case ast.IfExp(test=test, body=body, orelse=otherwise):
            return _value(body if _value(test, scope) else otherwise, scope)
        case ast.UnaryOp(operand=operand):
            return not _value(operand, scope)
        case ast.Compare(left=left, ops=[comparison], comparators=[right]):
            return _COMPARISONS[type(comparison)](_value(left, scope), _value(right, scope))
        case ast.BinOp():
            return _arithmetic(node, scope)
    assert isinstance(node, ast.BoolOp)
    return _logical(node, scope)


def _logical(node: ast.BoolOp, scope: Scope) -> Any:
    for operand in node.values:
        value = _value(operand, scope)
        if bool(value) == isinstance(node.op, ast.Or):
            break
    return value


def _key(node: ast.Attribute | ast.Subscript, scope: Scope) -> Any:
    return node.attr if isinstance(node, ast.Attribute) else _value(node.slice, scope)


def _member(node: ast.Attribute | ast.Subscript, parent: Any, key: Any) -> Any:
    if parent is None or key is None:
        return None
    if isinstance(parent, dict):
        return parent.get(key)
    if isinstance(parent, list) and isinstance(key, int):
        return parent[key] if 0 <= key < len(parent) else None
    raise ExpressionError(f"{ast.unparse(node.value)}: expected a map, got {shown(parent)}")


def _arithmetic(node: ast.BinOp, scope: Scope) -> Any:
    operands = []
    for side in (node.left, node.right):
        value = _value(side, scope)
        if isinstance(value, bool) or not isinstance(value, int | float):
            raise ExpressionError(f"{ast.unparse(side)}: expected a number, got {shown(value)}")
        operands.append(value)
    result = _ARITHMETIC[type(node.op)](*operands)
    if not abs(result) < _MAX_NUMBER:
        raise ExpressionError(f"{ast.unparse(node)}: the number is too large")
    return result


def shown(value: Any) -> str:
    """Describe a JSON value for an error message."""
    if isinstance(value, dict | list):
        return "a map" if isinstance(value, dict) else "a list"
    return "nothing" if value is None else str(value).lower() if isinstance(value, bool) else repr(value)[:60]


def count(source: str | int | None, scope: Scope, default: int) -> int:
    """Return the value of an expression that gives a count, or `default` if it gives null. Raises ExpressionError."""
    value = evaluate(source, scope)
    if value is None:
        return default
    if isinstance(value, bool) or not isinstance(value, int) or not 0 <= value < 2**31:
        raise ExpressionError(f"{source}: expected a whole number from 0 to {2**31 - 1}, got {shown(value)}")
    return value


def text(template: str, scope: Scope) -> str:
    """Return the text with each ${expression} replaced by its value. Raises ExpressionError."""
    result = PLACEHOLDER.sub(lambda match: _as_text(evaluate(match[1], scope), match[1]), template)
    if len(result) > _MAX_TEXT:
        raise ExpressionError(f"{template[:60]}: the text is longer than {_MAX_TEXT} characters")
    return result


def _as_text(value: Any, source: str) -> str:
    if value is None or isinstance(value, dict | list):
        raise ExpressionError(f"{source}: expected a string or a number, got {shown(value)}")
    return str(value).lower() if isinstance(value, bool) else str(value)


def render(value: Any, scope: Scope, field: str = "") -> Any:
    """Fill in the placeholders of a JSON value. A string that is one placeholder keeps its value's type.

    Null values are dropped. Labels, annotations and quantities become strings. Raises ExpressionError.
    """
    if isinstance(value, str):
        match = PLACEHOLDER.fullmatch(value)
        return evaluate(match[1], scope) if match else text(value, scope)
    if isinstance(value, list):
        return [item for each in value if (item := render(each, scope)) is not None]
    if not isinstance(value, dict):
        return value
    return {
        text(str(key), scope): _as_text(item, str(each)) if field in _STRING_MAPS else item
        for key, each in value.items()
        if (item := render(each, scope, key)) is not None
    }


def is_path(source: str | int | None) -> bool:
    """Return whether an expression is a path to a field, which `assign` can set."""
    node = parse(source) if isinstance(source, str) else None
    if not isinstance(node, ast.Attribute | ast.Subscript):
        return False
    while isinstance(node, ast.Attribute | ast.Subscript):
        node = node.value
    return isinstance(node, ast.Name)


def assign(path: str, scope: Scope, value: Any) -> None:
    """Set the field at a path, and create the maps that lead to it. Raises ExpressionError."""

    def parent_of(node: ast.expr) -> tuple[dict[str, Any], Any]:
        assert isinstance(node, ast.Attribute | ast.Subscript)
        parent = _value(node.value, scope)
        if parent is None and not isinstance(node.value, ast.Name):
            outer, key = parent_of(node.value)
            parent = outer[key] = {}
        if not isinstance(parent, dict):
            raise ExpressionError(f"{ast.unparse(node.value)}: expected a map, got {shown(parent)}")
        return parent, _key(node, scope)

    parent, key = parent_of(parse(path))
    parent[key] = value
