"""The plugin's explanations."""

from __future__ import annotations

import numpy as np

from scheduler.explain.whynot.words import words_of
from scheduler.framework.status import unschedulable
from tests.explain.whynot.descriptions import (
    NEW,
    small,
    surveyed,
)


def test_names_the_requested_node():
    survey = surveyed(NEW.on("b"), [small("a")], [], [])
    ((words, _),) = words_of(survey, unschedulable("no").by("NodeName"), np.array([0]))
    assert words == ("is not b", "are not b")
