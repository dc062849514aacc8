"""Walks a description's expressions without an object, to check their variables and list the fields they read."""

from __future__ import annotations

import ast
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeAlias

from scheduler.api.decode import DecodeError
from scheduler.simulate.kinds.expressions import CONSTANTS, PLACEHOLDER, ExpressionError, parse

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.simulate.kinds.schema import Description, Expression, Patch, Repeated, RoleRule

Path: TypeAlias = tuple[str, ...]
_Scope: TypeAlias = dict[str, set[Path]]
"""For each variable, the paths of the fields that it may stand for. A path starts with "" or a name of `uses`."""

ANY: Final = "*"
_MAX_PATHS: Final = 1000


class Descriptions(Protocol):
    """A catalog of descriptions."""

    def of(self, api_version: str, kind: str) -> Description | None:
        """Return the description of a kind, or None."""


def field_paths(description: Description, catalog: Descriptions | None = None) -> dict[str, dict[Path, bool]]:
    """Return the fields that a description reads, for the object ("") and for each variable of `uses`.

    "*" in a path is every list item or map value. A path maps to True if its whole value is read, and to False if only
    its presence, keys or length is. A key such as "spark.driver.*" stands for every key with that prefix.
    With a catalog, a spec that is passed on to another described kind is broken down
    by that kind's fields. Raises DecodeError for an invalid expression.
    """
    walker = _Walker(catalog, (description,))
    walker.description(description)
    found: dict[str, dict[Path, bool]] = {name: {} for name in ("", *description.uses)}
    for path, whole in sorted(walker.reads.items()):
        if path[1:]:
            found[path[0]][path[1:]] = whole
    return found


class _Walker:
    def __init__(self, catalog: Descriptions | None, parents: tuple[Description, ...]) -> None:
        self.reads: dict[Path, bool] = {}
        self._catalog = catalog
        self._parents = parents

    def description(self, spec: Description) -> None:
        scope: _Scope = {name: {("", name)} for name in ("metadata", "spec", "status")} | {"stored": set()}
        for name, use in spec.uses.items():
            with _at(f"uses.{name}"):
                self._read(scope, use.name, use.kind)
        scope.update((name, {(name,)}) for name in spec.uses)
        scope = self._let(spec.let, scope, "let")
        for field in ("suspended", "finished"):
            with _at(field):
                self._test(scope, getattr(spec, field))
        for index, role in enumerate(spec.roles):
            self._gangs(spec, self._role(role, scope, f"roles[{index}]"))
        self._objects(spec, scope)
        for index, scale in enumerate(spec.scale or ()):
            with _at(f"scale[{index}]"):
                inner = self._repeated(scale, scope)
                self._read(inner, scale.field)
                self._render(inner, scale.name)
        for index, finding in enumerate(spec.findings):
            with _at(f"findings[{index}]"):
                self._render(self._repeated(finding, scope), finding.message)

    def _objects(self, spec: Description, scope: _Scope) -> None:
        for index, rule in enumerate(spec.objects):
            with _at(f"objects[{index}]"):
                inner = self._repeated(rule, scope)
                self._render(inner, rule.metadata)
                child = self._catalog.of(rule.api_version, rule.kind) if self._catalog else None
                match = PLACEHOLDER.fullmatch(rule.spec) if isinstance(rule.spec, str) else None
                if child is None or match is None or child in self._parents:
                    self._render(inner, rule.spec)
                    continue
                walker = _Walker(self._catalog, (*self._parents, child))
                walker.description(child)
                for path, whole in walker.reads.items():
                    if path[:2] == ("", "spec"):
                        self._record({(*base, *path[2:]) for base in self._paths(parse(match[1]), inner)}, whole=whole)

    def _role(self, role: RoleRule, scope: _Scope, place: str) -> _Scope:
        with _at(place):
            scope = self._repeated(role, scope)
            self._read(scope, role.copies)
        scope = self._let(role.let, scope | ({} if role.copies is None else {"index": set()}), f"{place}.let")
        for field in ("replicas", "template", "selector", "first_index", "claims", "recreates", "min_available"):
            with _at(f"{place}.{field.replace('_i', 'I').replace('_a', 'A')}"):
                self._read(scope, getattr(role, field))
        with _at(f"{place}.name"):
            self._render(scope, role.name)
        scope |= {"role": set()}
        with _at(place):
            self._test(scope, role.in_gang)
            self._render(scope, [role.labels, role.pod_name, role.owner and role.owner.name])
            if role.job is not None:
                self._render(scope, role.job.name)
                self._read(scope, role.job.completions, role.job.indexed)
        scope |= {"pod": set()}
        self._patches(role.patches, scope, place)
        return scope

    def _gangs(self, spec: Description, scope: _Scope) -> None:
        # A gang is evaluated for every role, and a variable that one of them lacks is null there.
        names = ["item", "key", "index", *(name for role in spec.roles for name in role.let)]
        scope = {name: set() for name in names} | scope
        for index, gang in enumerate(spec.gangs):
            with _at(f"gangs[{index}]"):
                self._test(scope, gang.when)
                self._read(scope, gang.min_member)
                self._render(scope, [gang.name, gang.spec])
            self._patches(gang.patches, scope, f"gangs[{index}]")

    def _patches(self, patches: Sequence[Patch], scope: _Scope, place: str) -> None:
        for index, patch in enumerate(patches):
            with _at(f"{place}.patches[{index}]"):
                self._render(self._repeated(patch, scope, ("entry", "entryKey")), [patch.metadata, patch.spec])

    def _let(self, variables: dict[str, Expression], scope: _Scope, place: str) -> _Scope:
        scope = dict(scope)
        for name, source in variables.items():
            with _at(f"{place}.{name}"):
                if name in scope or name in CONSTANTS or not name.isidentifier():
                    raise ExpressionError("a variable needs a new name of letters, digits and underscores")
                scope[name] = self._paths(parse(source), scope) if isinstance(source, str) else set()
        return scope

    def _repeated(self, rule: Repeated, scope: _Scope, names: tuple[str, str] = ("item", "key")) -> _Scope:
        if rule.each is not None:
            items = {(*path, ANY) for path in self._paths(parse(rule.each), scope)}
            self._record(items, whole=False)
            scope = scope | {names[0]: items, names[1]: set()}
        self._test(scope, rule.when)
        return scope

    def _render(self, scope: _Scope, value: Any) -> None:
        if isinstance(value, str):
            if "${" in PLACEHOLDER.sub("", value):
                raise ExpressionError(f"{value!r} has an unclosed ${{")
            self._read(scope, *PLACEHOLDER.findall(value))
        elif isinstance(value, dict | list):
            for item in [*value, *value.values()] if isinstance(value, dict) else value:
                self._render(scope, item)

    def _read(self, scope: _Scope, *sources: Expression) -> None:
        for source in sources:
            if isinstance(source, str):
                self._record(self._paths(parse(source), scope), whole=True)

    def _test(self, scope: _Scope, source: Expression) -> None:
        if isinstance(source, str):
            self._record(self._paths(parse(source), scope), whole=False)

    def _record(self, paths: set[Path], *, whole: bool) -> None:
        for path in paths:
            self.reads[path] = whole or self.reads.get(path, False)

    def _paths(self, node: ast.expr, scope: _Scope) -> set[Path]:
        """Return the fields that may be the expression's value, and record those that it only computes with."""
        match node:
            case ast.Name(id=name):
                if name not in scope and name not in CONSTANTS:
                    raise ExpressionError(f"{name} is not defined here; the variables are {', '.join(scope)}")
                return scope.get(name, set())
            case ast.Attribute(value=parent, attr=key) | ast.Subscript(value=parent, slice=ast.Constant(str(key))):
                return {(*path, key) for path in self._paths(parent, scope)}
            case ast.Subscript(value=parent, slice=subscript):
                self._record(self._paths(subscript, scope), whole=True)
                return {(*path, ANY) for path in self._paths(parent, scope)}
            case ast.BoolOp(op=ast.And(), values=[*tests, last]):
                return self._choice(scope, tests, [last])
            case ast.BoolOp(values=options) | ast.Call(func=ast.Name(id="default"), args=options):
                return self._choice(scope, options, options)
            case ast.IfExp(test=test, body=body, orelse=otherwise):
                return self._choice(scope, [test], [body, otherwise])
        return self._computed(node, scope)

    def _choice(self, scope: _Scope, tests: Sequence[ast.expr], options: Sequence[ast.expr]) -> set[Path]:
        found = {node: self._paths(node, scope) for node in dict.fromkeys((*tests, *options))}
        for test in tests:
            self._record(found[test], whole=False)
        paths = {path for option in options for path in found[option]}
        if len(paths) > _MAX_PATHS:
            raise ExpressionError(f"the expression can stand for more than {_MAX_PATHS} fields")
        return paths

    def _computed(self, node: ast.expr, scope: _Scope) -> set[Path]:
        match node:
            case (
                ast.UnaryOp(operand=operand)
                | ast.Call(func=ast.Name(id="len"), args=[operand])
                | ast.Compare(left=operand, comparators=[ast.Name(id="null")])
            ):
                return self._choice(scope, [operand], [])
            case ast.Call(func=ast.Name(id="named"), args=[items, name]):
                paths = {(*path, ANY) for path in self._paths(items, scope)}
                self._record({(*path, "name") for path in paths} | self._paths(name, scope), whole=True)
                return paths
            case ast.Call(func=ast.Name(id="has_condition"), args=[items, *operands]):
                paths = self._paths(items, scope)
                self._record({(*path, ANY, key) for path in paths for key in ("type", "status")}, whole=True)
            case ast.Call(func=ast.Name(id="collect"), args=[items, ast.Constant(str(key)), *operands]):
                self._record({(*path, ANY, key) for path in self._paths(items, scope)}, whole=True)
            case ast.Call(func=ast.Name(id="with_prefix"), args=[values, ast.Constant(str(prefix))]):
                self._record({(*path, prefix + ANY) for path in self._paths(values, scope)}, whole=True)
                operands = []
            case ast.Call(args=operands):
                pass
            case _:
                operands = [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]
        for operand in operands:
            self._record(self._paths(operand, scope), whole=True)
        return set()


@contextmanager
def _at(place: str) -> Iterator[None]:
    try:
        yield
    except ExpressionError as exc:
        raise DecodeError(str(exc), f"spec.{place}") from exc
