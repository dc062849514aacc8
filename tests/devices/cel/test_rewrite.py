import pytest

from scheduler.devices.cel import EvaluationError
from tests.devices.cel.corpus import evaluate


def test_an_unknown_domain_is_empty_but_not_listed():
    assert evaluate('device.capacity["none"].size() == 0 && !("none" in device.capacity)')


@pytest.mark.parametrize("use", ["size($A.version) > 0", "$A.version <= $A.firmware", '$A.version == "1.2.3"'])
def test_a_version_is_not_taken_for_bytes(use):
    with pytest.raises(EvaluationError, match="no such overload"):
        evaluate(use)


def test_an_operand_that_is_checked_is_not_copied():
    """Copies would make the tree grow exponentially."""
    assert evaluate("int(dyn(" * 10 + '"7"' + "))" * 10 + " == 7")
