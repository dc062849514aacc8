"""What a plugin's refusal means, said of the nodes: with the taints, labels, amounts and ports that decide."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.explain.whynot.words import words_of
from scheduler.framework.status import Code, Status, unschedulable
from tests.explain.whynot.descriptions import (
    NEW,
    small,
    surveyed,
)

if TYPE_CHECKING:
    from scheduler.framework.explain.wording import Words


class TestOfNobodyKnown:
    """Of a plugin that nothing more is known of its own words are passed on."""

    def words(self, status: Status) -> Words:
        survey = surveyed(NEW, [small("a")], [], [])
        ((words, rows),) = words_of(survey, status, np.array([0]))
        assert rows.tolist() == [0]
        return words

    def test_its_reasons(self) -> None:
        status = unschedulable("node(s) are too noisy", "node(s) smell").by("Comfort")
        assert self.words(status).many == "are rejected by Comfort: are too noisy, smell"

    def test_none(self) -> None:
        assert self.words(Status(Code.UNSCHEDULABLE, ()).by("Comfort")).one == "is rejected by Comfort"

    def test_a_failure_of_a_known_one_is_no_refusal(self) -> None:
        assert self.words(Status(Code.ERROR, ("it broke",)).by("TaintToleration")).one == (
            "is rejected by TaintToleration: it broke"
        )
