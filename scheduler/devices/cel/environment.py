"""The library's two environments: one checks an expression as written, the other evaluates it once rewritten.

Source: k8s.io/apiserver/pkg/cel/environment/base.go.
"""

from __future__ import annotations

import json
from functools import cache
from itertools import product
from typing import Final

from cel_expr_python import cel

from scheduler.devices.cel import functions
from scheduler.devices.cel.rewrite import INVOKE
from scheduler.devices.cel.values import CIDR, IP, OPAQUE, QUANTITY

_EXTENSIONS: Final = ("bindings", "optional", "lists", "sets", "two-var-comprehensions")
_ORDERINGS: Final = ("_<_", "_<=_", "_>_", "_>=_")
_NUMBERS: Final = ("int", "uint", "double")
_ORDERED: Final = ("bool", "string", "timestamp", "duration")


@cache
def checker() -> cel.Env:
    """Return the environment with Kubernetes' declarations.

    The library has no object types without protobuf, so each field of `device` is a variable of its own. The ordering
    operators are redeclared to compare numbers of different types, and `string` to take addresses.
    """
    pairs = [*product(_NUMBERS, _NUMBERS), *((type_, type_) for type_ in _ORDERED)]
    signatures = [
        *((each.name, each.parameters, each.result) for each in functions.OVERLOADS if not each.name.startswith("@")),
        *((name, pair, "bool") for name in _ORDERINGS for pair in pairs),
        *(("string", (type_,), "string") for type_ in (*_NUMBERS, *_ORDERED, IP, CIDR)),
        (".find", ("string", "string"), "string"),
        (".findAll", ("string", "string"), "list<string>"),
        (".findAll", ("string", "string", "int"), "list<string>"),
    ]
    overloads: dict[str, list[cel.Overload]] = {}
    for number, (name, parameters, result) in enumerate(signatures):
        overload = cel.Overload(f"berth_{number}", _type(result), list(map(_type, parameters)), name.startswith("."))
        overloads.setdefault(name.removeprefix("."), []).append(overload)
    config = {
        "extensions": [{"name": name} for name in _EXTENSIONS],
        "stdlib": {"exclude_functions": [{"name": name} for name in (*_ORDERINGS, "string")]},
    }
    return cel.NewEnv(
        config=cel.NewEnvConfigFromYaml(json.dumps(config)),
        variables=_variables(capacity=_type(QUANTITY)),
        functions=[cel.FunctionDecl(name, each) for name, each in overloads.items()],
    )


@cache
def runtime() -> cel.Env:
    """Return the environment for rewritten expressions."""
    config = {"extensions": [{"name": name} for name in (*_EXTENSIONS, "regex")]}
    invoke = cel.Overload("berth_invoke", cel.Type.DYN, [cel.Type.STRING, cel.Type.LIST], impl=functions.invoke)
    return cel.NewEnv(
        config=cel.NewEnvConfigFromYaml(json.dumps(config)),
        variables=_variables(capacity=cel.Type.BYTES),
        functions=[cel.FunctionDecl(INVOKE, [invoke])],
    )


def _variables(capacity: cel.Type) -> dict[str, cel.Type]:
    def by_domain(value: cel.Type) -> cel.Type:
        return cel.Type.Map(cel.Type.STRING, cel.Type.Map(cel.Type.STRING, value))

    return {
        "device.driver": cel.Type.STRING,
        "device.allowMultipleAllocations": cel.Type.BOOL,
        "device.attributes": by_domain(cel.Type.DYN),
        "device.capacity": by_domain(capacity),
    }


def _type(name: str) -> cel.Type:
    if name.startswith("list<"):
        return cel.Type.List(_type(name[5:-1]))
    type_: cel.Type = cel.Type.AbstractType(name) if name in OPAQUE else getattr(cel.Type, name.upper())
    return type_
