import pytest

from scheduler.devices.cel import environment, syntax


def tree(expression, *, checked=False):
    return syntax.decode(environment.checker().compile(expression, disable_check=not checked).serialize())


@pytest.mark.parametrize(
    "expression",
    [
        '[null, true, -1, 1u, 1.5, "é", "", b"a"]',
        "has(a.b.c) ? f(1).g(2) : []",
        '[1, ?a, ?b] + {?"a": b, "c": {}}',
        "a.all(k, v, k == v) && a.map(x, x)",
        f'"{"a" * 300}"',
    ],
)
def test_a_tree_survives_encoding(expression):
    assert syntax.decode(syntax.encode(tree(expression))) == tree(expression)


def test_a_checked_tree_has_types():
    assert tree('{"a": [?optional.of(quantity("1"))]}', checked=True).type == "map(string, list(kubernetes.Quantity))"


def test_only_strings_and_ints_are_literals():
    assert [node.literal for node in tree('[-5, "a", "", 0, true, a]').args] == [-5, "a", "", 0, None, None]


def test_a_binding_is_built_as_the_parser_builds_it():
    variable = syntax.Node("variable", "a")
    assert syntax.bind(variable, syntax.constant(1), variable) == tree("cel.bind(a, 1, a)")
