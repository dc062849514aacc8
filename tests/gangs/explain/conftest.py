import math

import pytest

from tests.gangs.explain.inputs import Commands


@pytest.fixture
def berth(tmp_path, capsys):
    return Commands(tmp_path, capsys)


@pytest.fixture(autouse=True)
def no_time_limit(monkeypatch):
    """Keep a slow machine from ending a live search."""
    monkeypatch.setattr("scheduler.explain.groups.LIVE_SECONDS", math.inf)
