"""Expressions and devices for comparing Berth's CEL environment with Kubernetes'."""

from __future__ import annotations

import json
import re
from functools import cache
from pathlib import Path

import msgspec

from scheduler.api.devices import Device
from scheduler.devices.cel import CompileError, EvaluationError, compile_selector

HERE = Path(__file__).parent
RECORDING = HERE / "answers.jsonl"
DRIVER = "gpu.example.com"
INVALID = "invalid"


def published(driver=DRIVER, *, shared=False, capacity=None, **attributes):
    """Return a device as JSON. An attribute in a list is a version, and one in a dict is taken as it is."""

    def attribute(value):
        if isinstance(value, dict):
            return value
        if isinstance(value, list):
            return {"version": value[0]}
        return {{bool: "bool", int: "int", str: "string"}[type(value)]: value}

    device = {
        "name": "device",
        "attributes": {name: attribute(value) for name, value in attributes.items()},
        "capacity": {name: {"value": value} for name, value in (capacity or {}).items()},
        "allowMultipleAllocations": shared,
    }
    return {"driver": driver, "device": device}


DEVICES = [
    published(
        model="a100",
        index=0,
        healthy=True,
        version=["1.2.3+build"],
        firmware=["1.2.3"],
        cores="108",
        modes="mig,mps",
        uuid="GPU-0a1b2c3d-0000-4000-8000-0123456789ab",
        address="10.1.2.3",
        built="2024-06-01T12:00:00Z",
        capacity={"memory": "40Gi", "share": "500m"},
        **{"resource.kubernetes.io/pcieRoot": "pci0000:00"},
    ),
    published(
        shared=True,
        index=3,
        healthy=False,
        version=["2.0.0-rc.1"],
        firmware=["0.9.0"],
        cores="1k",
        modes=" MIG",
        uuid="x",
        address="2001:db8::1",
        built="2025-02-03T04:05:06.7+01:00",
        capacity={f"{DRIVER}/memory": "80Gi", "share": "2", "other.example.com/slots": "0"},
        **{f"{DRIVER}/model": "h100", "plain/name": "x"},
    ),
    published(model=" TéSLA É ", index=-1, healthy="yes", version="1.2.3", capacity={"memory": "1536Mi"}),
    published("net.example.com", model="a100", capacity={"memory": "1Gi"}),
    published(),
]
WITH_LISTS = published(
    model={"strings": ["a100", "h100"]},
    index={"ints": [3, 0]},
    healthy={"bools": [True]},
    version={"versions": ["1.2.3", "2.0.0"]},
)
ON_LISTS = {
    '$A.model == "a100"': False,
    '$A.model.includes("h100") && "h100" in $A.model && $A.model == ["a100", "h100"]': True,
    "$A.index.exists(i, i == 0) && $A.index.max() == 3 && $A.index.sum() == 3 && $A.healthy[0]": True,
    '$A.version.includes(semver("2.0.0")) && semver("1.2.3") in $A.version': True,
    "$A.version.all(v, v.major() > 1)": False,
    "$A.model.transformMapEntry(i, m, {m: i}).h100 == 1": True,
    '$A.model.join("+") == "a100+h100" && "%s".format([$A.index.sort()]) == "[0, 3]"': True,
    'device.attributes.all(d, device.attributes[d].all(n, n.lowerAscii().matches("^[a-z]+$")))': True,
    "$A.transformMap(n, v, v.includes(0), v).size() == 1": True,
    "$A.index + 1 == 4": "no such overload",
}
"""Kubernetes' answers for `WITH_LISTS`."""

_LINES = [line for line in (HERE / "expressions.txt").read_text("utf-8").splitlines() if line and line[0] != "#"]
EXPRESSIONS = [
    *_LINES,
    " || ".join(f"$A.index == {number}" for number in range(1, 150)),
    "".join(f"cel.bind(v{number}, $A.index + {number}, " for number in range(12)) + "v11 == 11" + ")" * 12,
    "".join(f"$A.index == {number} ? {str(number > 0).lower()} : " for number in range(20)) + "false",
    "// it's a comment\nhas(device.driver) &&\n  $A.healthy // has(device.driver)",
]

UNSUPPORTED = {
    '"\\x00" == ""': "a NUL character",
    "google.protobuf.Int64Value{value: 1} == 1": "the message google.protobuf.Int64Value",
    'dyn(1).path("/").check("get").allowed()': "the authorizer's allowed()",
    '[device.attributes][0]["none"].size() == 0': "putting device.attributes",
    '(true ? device.capacity : {})["none"].size() == 0': "putting device.attributes",
    'optional.of(device).attributes["none"].hasValue()': "putting device.attributes",
    "dyn($A.?healthy)": "a result that may be an optional",
    "dyn(device).size() == 4": "mixing device",
    "[optional.of(1)].indexOf(optional.none()) == 0": "indexOf with an optional",
    "{1: optional.of(1)}.includes(1)": "includes with an optional",
    "[$C.?memory] == [$C.?share]": "== with an optional",
    "dyn({1: optional.of(1)}).includes(1)": "includes in an expression that mixes optionals",
    '$A.model.format([1, {1: $A.?model}]) == ""': "format in an expression that mixes optionals",
}
"""Expressions that Kubernetes compiles, each with the start of Berth's reason for refusing it."""

UNSUPPORTED_VALUES = {
    'string(b"\\x00") != ""': "a NUL character or invalid UTF-8",
    'url("/?a=%ff").getQuery().size() == 1': "a NUL character or invalid UTF-8",
    '"%.101f".format([1.0]) != ""': "a precision above 100",
    '"%s".format([{1: duration("1ns")}]) != ""': "passing a map or an untyped list of durations",
    'string([timestamp(0), timestamp("2020-01-01T00:00:00+01:00")][1]) != ""': "printing a timestamp",
}
"""Expressions that are true in Kubernetes, each with the start of the error that Berth evaluates it to."""

# The errors that Berth words exactly as Go does. Of the others, only the failure itself is compared.
_SAME_WORDS = re.compile(
    r"no such key|no such overload$|index out of range|invalid substring|integer overflow|cannot convert value"
    r"|quantit|Version|Major|Minor|Invalid char|Prerelease|strconv|short version|called on empty"
)


def expand(expression):
    return expression.replace("$A", f'device.attributes["{DRIVER}"]').replace("$C", f'device.capacity["{DRIVER}"]')


def decoded(device):
    """Return the arguments of `Selector.matches` for a device as JSON."""
    return device["driver"], msgspec.convert(device["device"], Device)


def evaluate(expression, device=DEVICES[0]):
    return compile_selector(expand(expression)).matches(*decoded(device))


def berth_answer(expression, devices=DEVICES):
    """Return INVALID, or for each device a boolean or the text of an error."""
    try:
        selector = compile_selector(expand(expression))
    except CompileError:
        return INVALID
    results = []
    for device in devices:
        try:
            results.append(selector.matches(*decoded(device)))
        except EvaluationError as error:
            results.append(str(error))
    return results


def shortened(result):
    """Return a result without the advice that follows a missing key."""
    return result.partition(". consider using")[0] if isinstance(result, str) else result


def agree(berth, kubernetes):
    if INVALID in (berth, kubernetes):
        return berth == kubernetes
    return all(
        shortened(ours) == shortened(theirs)
        or (isinstance(ours, str) and isinstance(theirs, str) and not _SAME_WORDS.match(theirs))
        for ours, theirs in zip(berth, kubernetes, strict=True)
    )


@cache
def recorded():
    """Return Kubernetes' answer to each expression."""
    return dict(map(json.loads, RECORDING.read_text("utf-8").splitlines()))
