"""A plugin must implement the questions that it declares."""

from unittest.mock import Mock

import pytest

from scheduler.config.volcano.types import PluginOption
from scheduler.volcano.session.plugin import JobReady


def test_a_missing_method_is_an_error() -> None:
    with pytest.raises(TypeError, match="job_ready"):
        type("Incomplete", (JobReady,), {})(PluginOption("incomplete"), Mock())
