import pytest

from scheduler.devices.cel import functions
from tests.devices.cel import corpus


def test_the_overload_is_chosen_by_the_arguments():
    assert functions.invoke(".indexOf", ["abc", "c"]) == 2
    assert functions.invoke(".indexOf", [["c"], "c"]) == 0


@pytest.mark.parametrize(("name", "arguments"), [(".charAt", ["a", True]), (".trim", []), ("trim", ["a"])])
def test_other_arguments_have_no_overload(name, arguments):
    with pytest.raises(ValueError, match="no such overload"):
        functions.invoke(name, arguments)


NEWER = [".isMask"]
"""The functions that the recorded release lacks. They have tests of their own."""


def test_every_function_is_compared_with_kubernetes():
    text = "\n".join(corpus.EXPRESSIONS)
    assert [name for name in functions.NAMES if name[0] != "@" and f"{name}(" not in text] == NEWER
