import pytest

from scheduler.devices.cel import compile_selector
from tests.devices.cel.corpus import expand


@pytest.mark.parametrize(
    ("expression", "names"),
    [
        ('device.driver == "a" && device.allowMultipleAllocations', set()),
        ('$A.a == $A["b"] && has($A.c) && "d" in $A', {"a", "b", "c", "d"}),
        ('$A.?a.hasValue() && $C[?"b"].hasValue()', {"a", "b"}),
        ("device.attributes[$A.a].b", {"a", "b"}),
        ('device.attributes.domain.a && device.attributes[?"domain"].b.hasValue()', {"a", "b"}),
        ("cel.bind(x, $A, cel.bind(y, x, y.a))", {"a"}),
        ("cel.bind(x, 1, $A).a", {"a"}),
        ('cel.bind(x, $A, cel.bind(x, {"b": true}, x.b))', set()),
        ("[1].all(x, $A.a == x)", {"a"}),
        ("cel.bind(d, device, d.attributes[d.driver].a && has(d.capacity.domain.b))", {"a", "b"}),
        ("[device].all(d, d.attributes.domain.a)", {"a"}),
        ("($A.a ? device : device).attributes.domain.b", {"a", "b"}),
        ("dyn(device).attributes.domain.a && has(device.capacity)", {"a"}),
        ("device.?attributes.domain.?a.hasValue()", {"a"}),
        ("cel.bind(device, $A, device.attributes)", {"attributes"}),
        ("cel.bind(device, 1, .device.attributes.domain.a)", {"a"}),
    ],
)
def test_constant_names_are_found(expression, names):
    assert compile_selector(expand(expression)).reads == names


@pytest.mark.parametrize(
    "expression",
    [
        "$A[device.driver]",
        "device.driver in $A",
        "size($A) > 1",
        "size(device.capacity) > 1",
        '"domain" in device.attributes',
        '$A.exists(name, name == "a")',
        "$A == {}",
        "device.attributes == {}",
        "cel.bind(d, device, d.capacity.size() > 1)",
        "device == dyn({})",
        "[dyn({})].includes(device)",
        "device.driver.format([device]) == ''",
        "$A.transformMap(name, value, value).a",
        "[$A][0].a",
        "(true ? $A : {}).a",
        "dyn($A)",
        "cel.bind(x, $A, x.size() > 0)",
        "cel.bind(x, device.attributes, has(x.domain))",
    ],
)
def test_any_other_use_may_read_anything(expression):
    assert compile_selector(expand(expression)).reads is None
