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

Sink: TypeAlias = tuple[str, ...]
"""How a field is used: TESTED, COMPUTED or NUMERIC, or else the path that its value is copied to.

That path starts with WORKLOAD and a field of `Workload`, or with OBJECT, an apiVersion and a kind. It has ANY for a
list item, and ends in MAP_KEY if the value becomes a key.
"""

ANY: Final = "*"
FLATTENED: Final = "[*]"
"""A step to each item of a list, or to the value itself if it is not a list."""
_COLLECTED: Final = "[]"
"""A step to a list of the values so far, which the next ANY undoes."""
TESTED: Final[Sink] = ("tested",)
"""Only its presence, keys or length is read."""
COMPUTED: Final[Sink] = ("computed",)
NUMERIC: Final[Sink] = ("numeric",)
"""It is parsed as a number or a size."""
WORKLOAD: Final = "workload"
OBJECT: Final = "object"
MAP_KEY: Final = "${key}"
_TEMPLATE: Final[Sink] = (WORKLOAD, "template")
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
    return {
        variable: {path: sinks != {TESTED} for path, sinks in paths.items()}
        for variable, paths in field_sinks(description, catalog).items()
    }


def field_sinks(description: Description, catalog: Descriptions | None = None) -> dict[str, dict[Path, set[Sink]]]:
    """Return the fields of `field_paths`, each with the ways in which it is used. Raises DecodeError."""
    walker = _Walker(catalog, (description,))
    walker.description(description)
    found: dict[str, dict[Path, set[Sink]]] = {name: {} for name in ("", *description.uses)}
    for path in sorted(walker.reads):
        if path[1:]:
            found[path[0]][path[1:]] = walker.reads[path]
    return found


class _Walker:
    def __init__(self, catalog: Descriptions | None, parents: tuple[Description, ...]) -> None:
        self.reads: dict[Path, set[Sink]] = {}
        self._catalog = catalog
        self._parents = parents

    def description(self, spec: Description) -> None:
        scope: _Scope = {name: {("", name)} for name in ("metadata", "spec", "status")}
        scope["stored"] = set()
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
                for field, value in rule.metadata.items():
                    is_map = field in ("labels", "annotations") and isinstance(value, str)
                    self._render(inner, value, (*_TEMPLATE, "metadata", field) if is_map else COMPUTED)
                child = self._catalog.of(rule.api_version, rule.kind) if self._catalog else None
                match = PLACEHOLDER.fullmatch(rule.spec) if isinstance(rule.spec, str) else None
                if child is None or match is None or child in self._parents:
                    self._render(inner, rule.spec, (OBJECT, rule.api_version, rule.kind, "spec"))
                    continue
                walker = _Walker(self._catalog, (*self._parents, child))
                walker.description(child)
                for path, sinks in walker.reads.items():
                    if path[:2] == ("", "spec"):
                        self._record({(*base, *path[2:]) for base in self._paths(parse(match[1]), inner)}, *sinks)

    def _role(self, role: RoleRule, scope: _Scope, place: str) -> _Scope:
        with _at(place):
            scope = self._repeated(role, scope)
            self._read(scope, role.copies)
        scope = self._let(role.let, scope | ({} if role.copies is None else {"index": set()}), f"{place}.let")
        for field in ("replicas", "template", "selector", "first_index", "claims", "recreates", "min_available"):
            with _at(f"{place}.{field.replace('_i', 'I').replace('_a', 'A')}"):
                is_copied = field in ("template", "selector", "claims")
                self._read(scope, getattr(role, field), sink=(WORKLOAD, field) if is_copied else COMPUTED)
        with _at(f"{place}.name"):
            self._render(scope, role.name)
        scope |= {"role": set()}
        with _at(place):
            self._test(scope, role.in_gang)
            self._render(scope, [role.labels, role.pod_name, role.owner and role.owner.name])
            if role.after is not None:
                self._test(scope, role.after.when)
                self._render(scope, role.after.role)
            if role.restart is not None:
                self._test(scope, role.restart.when)
                self._render(scope, role.restart.group)
            if role.job is not None:
                self._render(scope, [role.job.name, role.job.spec])
                self._test(scope, role.job.restarted)
                self._read(scope, role.job.completions, role.job.indexed)
        scope |= {"pod": self._paths(parse(role.template), scope) if role.template else set()}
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
                self._render(scope, [gang.name, gang.annotations, gang.spec | {"minResources": None}])
                self._render(scope, gang.spec.get("minResources"), (*_TEMPLATE, "spec", "overhead"))  # the same type
            self._patches(gang.patches, scope, f"gangs[{index}]")

    def _patches(self, patches: Sequence[Patch], scope: _Scope, place: str) -> None:
        for index, patch in enumerate(patches):
            with _at(f"{place}.patches[{index}]"):
                inner = self._repeated(patch, scope, ("entry", "entryKey"))
                self._render(inner, {"metadata": patch.metadata, "spec": patch.spec}, _TEMPLATE)
                if "'ports'" in str(patch.spec):  # They are merged by name, which nothing else reads.
                    names = {(*path, "spec", "containers", ANY, "ports", ANY, "name") for path in scope["pod"]}
                    self._record(names, COMPUTED)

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
            self._record(items, TESTED)
            scope = scope | {names[0]: items, names[1]: set()}
        self._test(scope, rule.when)
        return scope

    def _render(self, scope: _Scope, value: Any, sink: Sink = COMPUTED) -> None:
        if isinstance(value, str):
            if "${" in PLACEHOLDER.sub("", value):
                raise ExpressionError(f"{value!r} has an unclosed ${{")
            self._read(scope, *PLACEHOLDER.findall(value), sink=sink if PLACEHOLDER.fullmatch(value) else COMPUTED)
        elif isinstance(value, dict):
            for key, item in value.items():
                self._render(scope, key, _below(sink, MAP_KEY))
                self._render(scope, item, _below(sink, str(key)))
        elif isinstance(value, list):
            for item in value:
                self._render(scope, item, _below(sink, ANY))

    def _read(self, scope: _Scope, *sources: Expression, sink: Sink = COMPUTED) -> None:
        for source in sources:
            if isinstance(source, str):
                self._record(self._paths(parse(source), scope), sink)

    def _test(self, scope: _Scope, source: Expression) -> None:
        if isinstance(source, str):
            self._record(self._paths(parse(source), scope), TESTED)

    def _record(self, paths: set[Path], *sinks: Sink) -> None:
        for path in paths:
            steps: list[str] = []
            for step in path:
                steps = steps[:-1] if step == ANY and steps[-1:] == [_COLLECTED] else [*steps, step]
            uses = (_below(sink, ANY) for sink in sinks) if steps[-1] == _COLLECTED else sinks
            self.reads.setdefault(tuple(step for step in steps if step != _COLLECTED), set()).update(uses)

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
                self._record(self._paths(subscript, scope), COMPUTED)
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
            self._record(found[test], TESTED)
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
                self._record({(*path, "name") for path in paths} | self._paths(name, scope), COMPUTED)
                return paths
            case ast.Call(func=ast.Name(id="has_condition"), args=[items, *operands]):
                paths = self._paths(items, scope)
                self._record({(*path, ANY, key) for path in paths for key in ("type", "status")}, COMPUTED)
            case ast.Call(func=ast.Name(id="collect"), args=[items, *keys]) if _are_strings(keys):
                steps = [step for key in keys for step in (ast.literal_eval(key), FLATTENED)]
                return {(*path, ANY, *steps, _COLLECTED) for path in self._paths(items, scope)}
            case ast.Call(func=ast.Name(id="with_prefix"), args=[values, ast.Constant(str(prefix))]):
                return {(*path, prefix + ANY) for path in self._paths(values, scope)}
            case ast.Call(func=ast.Name(id="int" | "float" | "jvm_mebibytes"), args=[operand]):
                self._record(self._paths(operand, scope), NUMERIC)
                operands = []
            case ast.Call(args=operands):
                pass
            case _:
                operands = [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]
        for operand in operands:
            self._record(self._paths(operand, scope), COMPUTED)
        return set()


def _below(sink: Sink, key: str) -> Sink:
    return (*sink, key) if sink[0] in (WORKLOAD, OBJECT) else sink


def _are_strings(nodes: Sequence[ast.expr]) -> bool:
    return all(isinstance(node, ast.Constant) and isinstance(node.value, str) for node in nodes)


@contextmanager
def _at(place: str) -> Iterator[None]:
    try:
        yield
    except ExpressionError as exc:
        raise DecodeError(str(exc), f"spec.{place}") from exc
