"""Device selectors against Kubernetes' own CEL environment.

`python -m e2e.test_cel` records the answers that `make test` uses.
"""

from __future__ import annotations

import json
import subprocess

import pytest

from e2e import tools
from tests.devices.cel import corpus


def run(program, expressions, devices):
    request = json.dumps({"devices": devices, "expressions": list(map(corpus.expand, expressions))})
    return json.loads(subprocess.run([program], input=request, stdout=subprocess.PIPE, text=True, check=True).stdout)


def ask(program, expressions, devices=corpus.DEVICES):
    """Return Kubernetes' answers in the form of `corpus.berth_answer`."""
    return [answer.get("results", corpus.INVALID) for answer in run(program, expressions, devices)]


def recording(program):
    return {
        expression: answer if answer == corpus.INVALID else list(map(corpus.shortened, answer))
        for expression, answer in zip(corpus.EXPRESSIONS, ask(program, corpus.EXPRESSIONS), strict=True)
    }


def differences(answers):
    return [each for each, answer in answers.items() if not corpus.agree(corpus.berth_answer(each), answer)]


@pytest.fixture(scope="module")
def program():
    return tools.binary("celoracle")


def test_berth_answers_as_kubernetes_does(program):
    assert differences(recording(program)) == []


def test_the_recording_is_current(program):
    assert recording(program) == corpus.recorded()


def test_the_answers_for_lists_are_those_of_kubernetes(program):
    assert ask(program, corpus.ON_LISTS, [corpus.WITH_LISTS]) == [[answer] for answer in corpus.ON_LISTS.values()]


def test_a_missing_key_is_worded_as_in_kubernetes(program):
    assert [corpus.berth_answer("$A.missing")] == ask(program, ["$A.missing"])


def test_what_is_listed_as_unsupported_compiles_in_kubernetes(program):
    answers = dict(zip(corpus.UNSUPPORTED, run(program, corpus.UNSUPPORTED, []), strict=True))
    assert [each for each, answer in answers.items() if "compileError" in answer] == []


def test_the_unsupported_values_are_true_in_kubernetes(program):
    answers = ask(program, corpus.UNSUPPORTED_VALUES, corpus.DEVICES[:1])
    assert answers == [[True]] * len(corpus.UNSUPPORTED_VALUES)


def test_the_api_server_also_refuses_a_range_of_unknown_length(program):
    assert run(program, ["lists.range(size($A)).size() > 3", "lists.range(3).size() > 3"], []) == [
        {"tooExpensive": True},
        {},
    ]


def test_answers_for_other_devices_are_found_to_differ(program):
    """The negative control."""
    expressions = ['$A.model == "a100"', "$A.missing || true", "$C.memory.isInteger()"]
    answers = dict(zip(expressions, ask(program, expressions, corpus.DEVICES[::-1]), strict=True))
    assert differences(answers) == [expressions[0], expressions[2]]


if __name__ == "__main__":
    lines = (json.dumps(pair, ensure_ascii=False) + "\n" for pair in recording(tools.binary("celoracle")).items())
    corpus.RECORDING.write_text("".join(lines), "utf-8")
