import pytest

from scheduler.devices.cel import CompileError, EvaluationError
from tests.devices.cel.corpus import evaluate, published


def nested(first, step, levels, result):
    """Bind v to `first`, and then `levels` times to `step`."""
    return f"cel.bind(v, {first}, " + f"cel.bind(v, {step}, " * levels + result + ")" * (levels + 1)


EXPENSIVE = {
    "long range": "lists.range(1000000000).size() > 0",
    "range of unknown length": "lists.range($A.index).size() > 0",
    "growing string": nested("$A.model", "+".join("v" * 8), 10, "v.size() > 0"),
    "growing list": nested("[1]", "+".join("v" * 8), 10, "v.size() > 0"),
    "shared lists": nested("[1]", "[v, v, v, v, v, v]", 12, "v == v"),
    "growing type": "[1]" + ".map(x, {x: x})" * 25 + ".size() > 0",
    "growing type of nothing": "[]" + ".map(x, {type(x): type(x)})" * 25 + ".size() > 0",
    "replace": nested("$A.model", 'v.replace("", v)', 3, "v.size() > 0"),
    "join": nested("$A.model", 'v.split("").join(v)', 3, "v.size() > 0"),
    "flatten": nested("[1]", "[v, v, v, v, v, v].flatten()", 10, "v.size() > 0"),
    "distinct": "lists.range(9000).distinct().size() > 0",
    "sets": "sets.contains(lists.range(9000), lists.range(9000))",
    "search in a loop": "cel.bind(v, lists.range(9000), v.all(x, x in v))",
    "python in a loop": 'lists.range(9000).all(x, quantity("1").add(x).add(x).isInteger())',
    "quantities in a loop": "cel.bind(q, $C.memory, lists.range(9000).all(x, q == q && q == q && q == q))",
    "growing bytes": nested("bytes($A.model)", "+".join("v" * 8), 10, "v.size() > 0"),
    "growing format": nested("$A.model", '"%s%x".format([[v], v])', 8, "v.size() > 0"),
    "growing path": nested("$A.model", 'url("/" + v).getEscapedPath()', 12, "v.size() > 0"),
    "growing message": nested("$A.model", "format.uri().validate(v).value()[0]", 8, "v.size() > 0"),
    "growing map": nested("{1: 1}", "[1, 2, 3, 4].transformMapEntry(i, x, v)", 8, "v.size() > 0"),
    "large map": "lists.range(9000).transformMap(i, x, x).size() > 0",
    "maps in a loop": "lists.range(9000).all(x, $A.transformMap(name, value, x).size() > 0)",
    "URLs in a loop": "lists.range(9000).all(x, isURL($A.model))",
    "device under another name": "[device].all(d, lists.range(9000).all(x, d.capacity == d.capacity))",
    "distinct quantities": "lists.range(900).map(x, $C.memory).distinct().size() > 0",
}


@pytest.mark.parametrize("expression", EXPENSIVE.values(), ids=EXPENSIVE)
def test_an_expensive_expression_is_refused_before_it_runs(expression):
    with pytest.raises(CompileError, match="too expensive"):
        evaluate(expression)


def test_a_map_of_500_entries_can_be_built():
    assert evaluate("lists.range(500).transformMap(i, x, x).size() == 500")


def test_lists_in_attributes_count_only_on_a_device_that_has_them():
    expression = "!has($A.a) || cel.bind(v, $A.a, v.all(x, v.all(y, v.all(z, isURL(z) || isURL(y) || isURL(x)))))"
    assert evaluate(expression, published(b={"strings": ["/"]}))
    with pytest.raises(EvaluationError, match="too expensive"):
        evaluate(expression, published(a={"strings": ["/"]}))


def test_loops_over_everything_work_on_the_largest_device():
    device = published(**{f"domain{number}/{'n' * 32}": "V" * 64 for number in range(32)})
    assert evaluate(
        "device.attributes.all(d, device.attributes[d].all(n, device.attributes[d][n].lowerAscii().matches('^v+$')))",
        device,
    )
