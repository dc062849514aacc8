"""Tests for the comparison of failures before and after a change."""

from __future__ import annotations

import pytest

from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind


@pytest.mark.parametrize(("pods", "expected"), [(1, ["a/new"]), (2, ["a/new"]), (3, ["a/new", "Job a/b"])])
def test_only_new_or_larger_failures_remain(pods: int, expected: list[str]) -> None:
    before = Failures(("a/old",), (Finding(FindingKind.NOT_CREATED, "Job a/b", "quota", 2),))
    after = Failures(("a/old", "a/new"), (Finding(FindingKind.NOT_CREATED, "Job a/b", "other text", pods),))
    assert after.since(before).subjects == expected
