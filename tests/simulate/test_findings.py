"""Tests for findings."""

from scheduler.simulate.findings import Finding, FindingKind


def test_only_incomplete_changes_are_failures() -> None:
    failures = {kind.value for kind in FindingKind if Finding(kind, "Job a/b", "text").is_failure}
    assert {kind.value for kind in FindingKind} - failures == {"NotSimulated", "Note"}
    assert Finding(FindingKind.NOT_SIMULATED, "Widget a/b", "text", hides_pods=True).is_failure


def test_text_names_the_subject() -> None:
    assert str(Finding(FindingKind.NOTE, "Job a/b", "is suspended")) == "Job a/b: is suspended"
