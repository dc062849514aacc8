import pytest

from scheduler.devices.cel import strings


@pytest.mark.parametrize(
    ("number", "text"),
    [(0.0, "0"), (100.0, "100"), (999999.5, "999999.5"), (1e6, "1e+06"), (-1.5e-5, "-1.5e-05"), (1e100, "1e+100")],
)
def test_a_double_is_written_as_in_go(number, text):
    assert strings.of_double(number) == text


@pytest.mark.parametrize(
    ("text", "type_"),
    [("1\n", "int"), ("+1", "uint"), ("1e999", "double"), ("inf", "duration"), ("infinite-future", "timestamp")],
)
def test_what_only_the_library_would_convert_is_refused(text, type_):
    with pytest.raises(ValueError, match=r"type conversion error|invalid duration"):
        strings.convertible(text, type_)
