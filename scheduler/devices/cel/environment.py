"""The library's two environments: one checks an expression as written, the other evaluates it once rewritten.

Source: k8s.io/apiserver/pkg/cel/environment/base.go.
"""

from __future__ import annotations

import json
import re
from functools import cache
from itertools import product
from typing import TYPE_CHECKING, Final

from cel_expr_python import cel

from scheduler.devices.cel import functions
from scheduler.devices.cel.lists import ORDERED
from scheduler.devices.cel.rewrite import INVOKE, ORDERINGS
from scheduler.devices.cel.source import ACCESSOR
from scheduler.devices.cel.values import CIDR, DEVICE, FIELDS, FORMAT, IP

if TYPE_CHECKING:
    from collections.abc import Iterator

_EXTENSIONS: Final = ("bindings", "optional", "lists", "sets", "two-var-comprehensions")
_NUMBERS: Final = ("int", "uint", "double")


@cache
def checker() -> cel.Env:
    """Return the environment with Kubernetes' declarations."""
    overloads: dict[str, list[dict[str, str]]] = {}
    for number, (name, parameters, result) in enumerate(_signatures()):
        function = name.removeprefix(".")
        receiver, arguments = ("", parameters) if function == name else (f"{parameters[0]}.", parameters[1:])
        escaped = re.sub(r"\W", r"\\\g<0>", function)
        signature = f"{receiver}{escaped}({','.join(arguments)})"
        overloads.setdefault(function, []).append({"id": f"berth_{number}", "signature": signature, "return": result})
    variables = {"device": DEVICE, IP: f"type<{IP}>", CIDR: f"type<{CIDR}>"}
    config = {
        "extensions": [{"name": name} for name in _EXTENSIONS],
        "stdlib": {"exclude_functions": [{"name": name} for name in (*ORDERINGS, "string")]},
        "variables": [{"name": name, "type": type_} for name, type_ in variables.items()],
        "functions": [{"name": name, "overloads": each} for name, each in overloads.items()],
    }
    return cel.NewEnv(config=cel.NewEnvConfigFromYaml(json.dumps(config)))


@cache
def runtime() -> cel.Env:
    """Return the environment for rewritten expressions."""
    config = {"extensions": [{"name": name} for name in (*_EXTENSIONS, "regex")]}
    invoke = cel.Overload("berth_invoke", cel.Type.DYN, [cel.Type.STRING, cel.Type.LIST], impl=functions.invoke)
    return cel.NewEnv(
        config=cel.NewEnvConfigFromYaml(json.dumps(config)),
        variables={"device": cel.Type.DYN},
        functions=[cel.FunctionDecl(INVOKE, [invoke])],
    )


def _signatures() -> Iterator[tuple[str, tuple[str, ...], str]]:
    """Yield the name, parameters and result of each overload. `~T` is a type parameter.

    The ordering operators are redeclared to compare numbers of different types, and `string` to take addresses.
    """
    yield from ((each.name, each.parameters, each.result) for each in functions.OVERLOADS if each.name[0] != "@")
    pairs = dict.fromkeys([*product(_NUMBERS, _NUMBERS), *((type_, type_) for type_ in ORDERED)])
    yield from ((name, pair, "bool") for name in ORDERINGS for pair in pairs)
    yield from (("string", (type_,), "string") for type_ in (*ORDERED, IP, CIDR))
    yield from ((name, (f"list<{type_}>",), type_) for name in (".min", ".max") for type_ in ORDERED)
    yield from ((".sum", (f"list<{type_}>",), type_) for type_ in (*_NUMBERS, "duration"))
    yield from ((name, ("list<optional_type<~T>>",), "list<~T>") for name in ("optional.unwrap", ".unwrapOpt"))
    yield ".find", ("string", "string"), "string"
    yield ".findAll", ("string", "string"), "list<string>"
    yield ".findAll", ("string", "string", "int"), "list<string>"
    yield ".validate", (FORMAT, "string"), "optional_type<list<string>>"
    yield "format.named", ("string",), f"optional_type<{FORMAT}>"
    for (field, type_), shape in product(FIELDS.items(), ("{}", "optional_type<{}>")):
        yield f".{ACCESSOR}{field}", (shape.format(DEVICE),), shape.format(f"map<string,{type_}>")
        yield f".{ACCESSOR}{field}", (shape.format("map<~K,~V>"),), shape.format("map<~K,~V>")
