"""The recordings in tests/conformance still hold what kube-scheduler decides."""

from __future__ import annotations

import json

import pytest

from e2e.oracle import expected, recorded
from e2e.oracle.compare import Comparison, Verdict, compare


@pytest.mark.usefixtures("oracle")
@pytest.mark.parametrize("profile", recorded.CASES)
def test_the_recording_matches_the_live_oracle(profile: str):
    cases, decisions = recorded.load(profile)
    pairs = zip(expected.decide(cases), decisions, strict=True)
    results = [compare(json.loads(live), json.loads(stored)) for live, stored in pairs]
    assert results == [Comparison(Verdict.AGREED)] * recorded.CASES[profile], "run: python -m e2e.oracle.recorded"
