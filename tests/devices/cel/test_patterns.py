import pytest

from scheduler.devices.cel import EvaluationError
from tests.devices.cel.corpus import evaluate, published


@pytest.mark.parametrize("pattern", [r"\pL{900}", r"(\pL{30}){30}"])
@pytest.mark.parametrize("use", ['"a".matches($A.pattern)', '"a".find($A.pattern) == ""'])
def test_a_large_pattern_is_an_error_that_cannot_be_absorbed(pattern, use):
    with pytest.raises(EvaluationError, match="regular expressions are too expensive"):
        evaluate(f"{use} || true", published(pattern=pattern))


def test_the_cost_adds_up_within_one_evaluation_only():
    with pytest.raises(EvaluationError, match="regular expressions are too expensive"):
        evaluate('lists.range(50).all(x, !"a".matches("b{1000}"))')
    assert evaluate('!"a".matches("b{1000}")')


def test_find_refuses_a_string_with_its_own_mark():
    with pytest.raises(EvaluationError, match=r"U\+FDD0"):
        evaluate('$A.model.find("a") == "a"', published(model="\ufdd0a"))
