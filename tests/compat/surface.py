"""Records and checks the Python surface of a release: modules, public names, class members and parameters.

To record a release, run this in its checkout. The output omits what the given earlier recordings already hold:

    PYTHONPATH=. python path/to/surface.py path/to/surface-0.1.0.txt ... > surface-VERSION.txt
"""

import ast
import importlib
import inspect
import sys
from pathlib import Path

_MISSING = object()


def record(root):
    """Yield a line for each module under `root`, followed by an indented line for each of its public names."""
    for path in sorted(root.rglob("*.py")):
        if path.name != "__main__.py":
            name = ".".join(path.with_suffix("").parts).removesuffix(".__init__")
            module, body = importlib.import_module(name), ast.parse(path.read_text()).body
            yield name
            for dotted in dict.fromkeys([*_defined(body), *getattr(module, "__all__", ())]):
                if (value := _lookup(module, dotted)) is not _MISSING:
                    yield " ".join(["", dotted, *_parameters(value)])


def added(lines, earlier):
    """Yield the lines that `earlier` does not have for the same module, each name below its module."""
    known = set(_with_modules(earlier))
    shown = None
    for module, line in _with_modules(lines):
        if (module, line) not in known:
            if module != shown:
                yield (shown := module)
            if line != module:
                yield line


def _with_modules(lines):
    module = None
    for line in lines:
        module = module if line.startswith(" ") else line
        yield module, line


def breaks(lines):
    """Yield a message for each recorded module, name or parameter that no longer works."""
    for line in lines:
        if not line.startswith(" "):
            name = line
            try:
                module = importlib.import_module(name)
            except ImportError:
                module = None
                yield f"{name} cannot be imported"
        elif module is not None:
            dotted, *recorded = line.split()
            if (value := _lookup(module, dotted)) is _MISSING:
                yield f"{name}.{dotted} is missing"
            elif not _accepts(current := _parameters(value), recorded):
                yield f"{name}.{dotted} took ({' '.join(recorded)}) and now takes ({' '.join(current)})"


def _defined(body, prefix=""):
    for node in body:
        if isinstance(node, ast.If | ast.Try):
            yield from _defined([*node.body, *node.orelse], prefix)
        for name in _bound_names(node):
            if not name.startswith("_"):
                yield prefix + name
                if isinstance(node, ast.ClassDef):
                    yield from _defined(node.body, f"{prefix}{name}.")


def _bound_names(node):
    if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
        return [node.name]
    if isinstance(node, ast.ImportFrom):
        return [alias.name for alias in node.names if alias.asname == alias.name]
    targets = [node.target] if isinstance(node, ast.AnnAssign) else getattr(node, "targets", [])
    return [name.id for target in targets for name in ast.walk(target) if isinstance(name, ast.Name)]


def _lookup(value, dotted):
    for part in dotted.split("."):
        value = getattr(value, part, _MISSING)
    return value


def _parameters(value):
    """Return the named parameters of a callable. Optional ones end in "=", keyword-only ones start with "*"."""
    if getattr(value, "__name__", "").endswith("HistogramSeries"):
        return []  # It is a C type without a signature wherever the kernels are compiled.
    ours = inspect.isclass(value) and (
        hasattr(value, "__struct_fields__") or getattr(value.__init__, "__module__", "").startswith("scheduler")
    )
    if not (ours or inspect.isfunction(inspect.unwrap(value)) or inspect.ismethod(value)):
        return []
    if hasattr(value, "__struct_fields__"):  # inspect.signature would evaluate their annotations.
        fields = value.__struct_fields__
        defaults = dict(zip(reversed(fields), reversed(value.__struct_defaults__), strict=False))
        return ["*" * (name not in value.__match_args__) + name + "=" * (name in defaults) for name in fields]
    return [
        "*" * (one.kind is one.KEYWORD_ONLY) + one.name + "=" * (one.default is not one.empty)
        for one in inspect.signature(value).parameters.values()
        if one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD) and one.name != "self"
    ]


def _accepts(current, recorded):
    def names(parameters, keep):
        return [one.strip("*=") for one in parameters if keep(one)]

    positional = [names(side, lambda one: one[0] != "*") for side in (recorded, current)]
    required = [set(names(side, lambda one: one[-1] != "=")) for side in (recorded, current)]
    return (
        positional[1][: len(positional[0])] == positional[0]
        and required[1] <= required[0]
        and set(names(recorded, bool)) <= set(names(current, bool))
    )


if __name__ == "__main__":
    earlier = [line for name in sys.argv[1:] for line in Path(name).read_text().splitlines()]
    sys.stdout.writelines(f"{line}\n" for line in added(record(Path("scheduler")), earlier))
