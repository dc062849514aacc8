"""Plugins, snapshots, JSON output, flags, routes, chart values and configurations of 0.1.0 and a4a5083 still work.

The snapshots, output.json and expected/ in each release_*/ were written by that release. A failure here is what a user
would see after upgrading, so fix the product and leave those files alone.
"""

import pytest

from scheduler.cycle.decision import Decision
from scheduler.server import openapi
from tests.compat import interfaces, release

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def lost_facts(scenario):
    recorded = release.recorded(scenario)
    assert recorded
    return sorted(recorded - release.observe(scenario))


@pytest.mark.parametrize("scenario", release.SCENARIOS)
def test_recorded_behaviour_is_unchanged(scenario):
    assert lost_facts(scenario) == []


@pytest.mark.parametrize(
    ("scenario", "old", "new", "lost"),
    [
        ("flags", "--seed", "--random-seed", "simulate --seed"),
        ("flags", "--volcano-operator", "--operator", "run --volcano-operator"),
        ("json-queues", '"deserved"', '"owed"', ".deserved"),
        ("json-simulate", '"message"', '"text"', "key .decisions[].message"),
        ("config-tuned", "MostAllocated", "LeastAllocated", '.type = "MostAllocated"'),
    ],
)
def test_changed_output_is_reported(monkeypatch, scenario, old, new, lost):
    berth = release.berth
    monkeypatch.setattr(release, "berth", lambda *args, **options: berth(*args, **options).replace(old, new))
    assert any(fact.endswith(lost) for fact in lost_facts(scenario))


@pytest.mark.parametrize(
    ("scenario", "old", "new", "lost"),
    [
        ("routes", "/v1/queues", "/v1/shares", "/explain/v1/queues"),
        ("routes", '"labelSelector"', '"labels"', "/explain/v1/pending?labelSelector"),
        ("api-keys", '"deserved"', '"owed"', ".deserved"),
    ],
)
def test_a_changed_api_is_reported(monkeypatch, scenario, old, new, lost):
    changed = openapi.description("").replace(old.encode(), new.encode())
    monkeypatch.setattr(openapi, "description", lambda version: changed)
    assert any(fact.endswith(lost) for fact in lost_facts(scenario))


@pytest.mark.parametrize("value", ["replicaCount", "schedulerPlugins"])
def test_a_renamed_chart_value_is_reported(monkeypatch, tmp_path, value):
    for name in ("values.yaml", "values.schema.json"):
        (tmp_path / name).write_bytes((interfaces.CHART / name).read_bytes().replace(value.encode(), b"renamed"))
    monkeypatch.setattr(interfaces, "CHART", tmp_path)
    assert {fact.split(".")[1] for fact in lost_facts("chart-values")} == {value}


@pytest.mark.parametrize("scenario", ["plugins", "case-runner", "snapshot-anonymized"])
def test_a_changed_decision_is_reported(monkeypatch, scenario):
    take_scores = Decision.take_scores
    monkeypatch.setattr(Decision, "take_scores", lambda decision, totals: take_scores(decision, -totals))
    assert any("best" in fact for fact in lost_facts(scenario))
