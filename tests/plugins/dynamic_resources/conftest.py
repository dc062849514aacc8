"""Retries without delays."""

import pytest

from scheduler.plugins.dynamic_resources import cleanup, prebind


@pytest.fixture(autouse=True)
def no_delays(monkeypatch):
    monkeypatch.setattr(prebind, "_RETRY_DELAYS", (0.0, 0.0))
    monkeypatch.setattr(cleanup, "_DELAYS", (0.0, 0.0))
