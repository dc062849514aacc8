"""Plugins, snapshots, JSON output, flags and configuration files of release 0.1.0 still work.

The snapshots, output.json and expected/ in release_0_1/ were written by that release. A failure here is what a user
would see after upgrading, so fix the product and leave those files alone.
"""

import pytest

from scheduler.cycle.decision import Decision
from tests.compat import release

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def lost_facts(scenario):
    recorded = set(release.recording(scenario).read_text().splitlines())
    assert recorded
    return sorted(recorded - release.observe(scenario))


@pytest.mark.parametrize("scenario", release.SCENARIOS)
def test_recorded_behaviour_is_unchanged(scenario):
    assert lost_facts(scenario) == []


@pytest.mark.parametrize(
    ("scenario", "old", "new", "lost"),
    [
        ("flags", "--seed", "--random-seed", "simulate --seed"),
        ("json-simulate", '"message"', '"text"', "key .decisions[].message"),
        ("config-tuned", "MostAllocated", "LeastAllocated", '.type = "MostAllocated"'),
    ],
)
def test_changed_output_is_reported(monkeypatch, scenario, old, new, lost):
    berth = release.berth
    monkeypatch.setattr(release, "berth", lambda *args, **options: berth(*args, **options).replace(old, new))
    assert any(fact.endswith(lost) for fact in lost_facts(scenario))


@pytest.mark.parametrize("scenario", ["plugins", "case-runner", "snapshot-anonymized"])
def test_a_changed_decision_is_reported(monkeypatch, scenario):
    take_scores = Decision.take_scores
    monkeypatch.setattr(Decision, "take_scores", lambda decision, totals: take_scores(decision, -totals))
    assert any("best" in fact for fact in lost_facts(scenario))
