"""Makes searches independent of the machine's speed."""

import math

import pytest


@pytest.fixture(autouse=True)
def no_time_limit(monkeypatch):
    monkeypatch.setattr("scheduler.explain.groups.LIVE_SECONDS", math.inf)
