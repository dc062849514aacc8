import pytest

from scheduler.devices.cel import environment, syntax
from scheduler.devices.cel.rewrite import INVOKE


def test_numbers_of_different_types_can_be_ordered():
    assert syntax.decode(environment.checker().compile("1 < 1.5 && 1u >= 1").serialize()).type == "bool"


def test_only_rewritten_expressions_can_call_into_python():
    expression = f'{INVOKE}("isIP", ["::1"])'
    assert environment.runtime().compile(expression).eval().value() is True
    with pytest.raises(RuntimeError, match="undeclared reference"):
        environment.checker().compile(expression)
