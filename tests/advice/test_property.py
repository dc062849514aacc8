"""A sample of `make advice`, and its negative controls."""

from __future__ import annotations

import pytest

from tests.advice.appliers import APPLIERS
from tests.advice.check import Tally, check
from tests.advice.suites import SUITES, Suite

SEED = 1


def first_failure(suite: Suite, *flags: str) -> str:
    failures = (failure for number in range(40) for failure in check(SEED, number, flags, [suite]).failures)
    return next(failures, "")


@pytest.mark.parametrize("suite", SUITES, ids=lambda suite: suite.name)
def test_every_suggestion_places_its_pod(suite: Suite) -> None:
    total = sum((check(SEED, number, suites=[suite]) for number in range(2 + suite.weight)), Tally())
    assert not total.failures
    assert total.advised.total() >= 2


def test_suggestions_that_only_pass_the_filters_fail() -> None:
    assert "is not placed after" in first_failure(SUITES[0], "--max-reruns=0")


def test_an_applier_that_changes_nothing_fails() -> None:
    idle = dict.fromkeys(APPLIERS, lambda _case, _step: None)
    assert "is not placed after" in first_failure(SUITES[0]._replace(appliers=idle))


def test_an_unknown_kind_fails() -> None:
    assert "there is no applier for" in first_failure(SUITES[0]._replace(appliers={}))


def test_a_repeated_suggestion_fails() -> None:
    def doubled(case, output):
        for one in SUITES[0].advice(case, output):
            yield one._replace(explanation={"helps": one.explanation.get("helps", []) * 2})

    assert "is told twice" in first_failure(SUITES[0]._replace(advice=doubled))


def test_removing_a_pod_of_the_same_workload_fails() -> None:
    def selfish(case, output):
        for one in SUITES[0].advice(case, output):
            removal = {"kind": "unsafe", "sentence": "", "change": {"pods": f"default/{one.name}"}}
            yield one._replace(explanation={"helps": [removal]} if case.workload_of(one.name) else {})

    assert "gets unsafe advice" in first_failure(SUITES[0]._replace(advice=selfish))
