"""Selectors answer as Kubernetes does, and fail clearly where they cannot."""

import re

import pytest

from scheduler.devices.cel import CompileError, EvaluationError, compile_selector
from tests.devices.cel import corpus
from tests.devices.cel.corpus import evaluate, published


@pytest.mark.parametrize("expression", corpus.EXPRESSIONS, ids=lambda expression: ascii(expression[:60]))
def test_the_answer_is_the_recorded_one(expression):
    ours, theirs = corpus.berth_answer(expression), corpus.recorded()[expression]
    assert corpus.agree(ours, theirs), (ours, theirs)


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [
        ([True], [False]),
        ([False], ["x"]),
        (["x"], ["no such key: a"]),
        (corpus.INVALID, ["x"]),
        (["x"], corpus.INVALID),
    ],
)
def test_the_comparison_notices_a_difference(ours, theirs):
    assert not corpus.agree(ours, theirs)


@pytest.mark.parametrize(("expression", "answer"), corpus.ON_LISTS.items())
def test_a_list_valued_attribute_is_a_list(expression, answer):
    assert corpus.berth_answer(expression, [corpus.WITH_LISTS]) == [answer]


@pytest.mark.parametrize(("expression", "reason"), corpus.UNSUPPORTED.items())
def test_what_is_unsupported_is_refused_by_name(expression, reason):
    with pytest.raises(CompileError, match=f"^{re.escape(reason)}.* is not supported by Berth"):
        evaluate(expression)


@pytest.mark.parametrize(("expression", "reason"), corpus.UNSUPPORTED_VALUES.items())
def test_a_value_that_cannot_be_exact_is_an_error(expression, reason):
    with pytest.raises(EvaluationError, match=f"^{re.escape(reason)}.* is not supported by Berth"):
        evaluate(expression)


def test_a_missing_key_comes_with_advice():
    with pytest.raises(EvaluationError) as raised:
        evaluate("$A.size")
    assert str(raised.value) == (
        "no such key: size. consider using CEL optional chaining (.? followed by orValue()) or guarding the check with "
        "has() for optional fields"
    )


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("", "compilation failed"),
        ("nothing(1)", "undeclared reference to 'nothing'"),
        ("device.driver", "must evaluate to bool or the unknown type, not string"),
        ("cel.bind(d, device, d.name == 1)", "a device has only driver, attributes, capacity"),
        ('"' + "é" * 5120 + '"', "longer than 10240 bytes"),
        ('"\ud800" == ""', "not valid Unicode"),
        ("(" * 5000 + "true" + ")" * 5000, "nested too deeply"),
        ("[" * 10_000, "nested too deeply"),
        ("1+" * 5000 + "1", "nested too deeply"),
        ("device" + ".a" * 5000, "nested too deeply"),
        ('"a"' + ".trim()" * 28 + ' == "a"', "nested too deeply"),
        ("a&&" * 3000 + "a", "undeclared reference to 'a'"),
    ],
    ids=lambda value: ascii(value[:20]),
)
def test_a_bad_expression_has_a_short_message(expression, message):
    with pytest.raises(CompileError, match=re.escape(message)) as raised:
        compile_selector(expression)
    assert len(str(raised.value)) < 1100


def test_the_longest_expression_is_accepted():
    assert evaluate("true".ljust(10_240))


@pytest.mark.parametrize(
    ("device", "message"),
    [
        (published(a="x" * 65), "attribute a: a string may have at most 64 bytes"),
        (published(a="x\0y"), "attribute a: a NUL character"),
        (published(a=["1.0"]), "attribute a: parse semantic version: No Major.Minor.Patch elements found"),
        (published(a={"ints": [1] * 49}), "attribute a: a list may have at most 48 values"),
        (published(a={"strings": ["x" * 65]}), "attribute a: a string may have at most 64 bytes"),
        (published(capacity={"a": "much"}), "capacity a: quantities must match"),
        (published(**{f"a{number}": 1 for number in range(33)}), "at most 32 attributes"),
        ({"driver": "d", "device": {"attributes": {"a": {}}}}, "attribute a: unsupported attribute value"),
    ],
)
def test_a_device_that_the_api_server_would_refuse_is_an_error(device, message):
    with pytest.raises(EvaluationError, match=message):
        evaluate("size($A) > 0", device)


def test_a_result_that_is_not_a_boolean_is_an_error():
    with pytest.raises(EvaluationError, match="CEL result of type string could not be converted to bool"):
        evaluate("$A.model")


def test_too_many_iterations_are_an_error_that_cannot_be_absorbed():
    with pytest.raises(EvaluationError, match="too expensive: it needs 10000 iterations or more"):
        evaluate("lists.range(101).all(x, lists.range(101).all(y, true)) || true")
