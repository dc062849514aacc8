import pytest

from scheduler.devices.cel import CompileError, compile_selector, source


def error_of(expression):
    with pytest.raises(CompileError) as raised:
        compile_selector(expression)
    return str(raised.value)


@pytest.mark.parametrize("text", ['"a.driver"', "r'.driver'", "// x.driver", "a.drivers", "a.exists_one(x, f(x, y))"])
def test_other_text_is_not_respelled(text):
    assert source.respell(text) == text


def test_an_error_points_at_the_expression_as_written():
    assert error_of('true &&\ndevice.driver == "" && nothing && has(device.capacity)').splitlines() == [
        "compilation failed: ERROR: <input>:2:24: undeclared reference to 'nothing' (in container '')",
        ' | device.driver == "" && nothing && has(device.capacity)',
        " | .......................^",
    ]


def test_a_field_of_something_else_is_named():
    assert "type 'string' has no field 'capacity'" in error_of("device.driver.capacity")
