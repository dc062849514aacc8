"""Descriptions of rejections, which name the responsible taints, labels, amounts and ports."""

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


class TestWithoutAnExplainer:
    """A plugin without an explainer is described by its own reasons."""

    def words(self, status: Status) -> Words:
        survey = surveyed(NEW, [small("a")], [], [])
        ((words, rows),) = words_of(survey, status, np.array([0]))
        assert rows.tolist() == [0]
        return words

    def test_quotes_the_reasons_of_the_plugin(self) -> None:
        status = unschedulable("node(s) are too noisy", "node(s) smell").by("Comfort")
        assert self.words(status).many == "are rejected by Comfort: are too noisy, smell"

    def test_names_only_the_plugin_if_it_gives_no_reason(self) -> None:
        assert self.words(Status(Code.UNSCHEDULABLE, ()).by("Comfort")).one == "is rejected by Comfort"

    def test_quotes_an_error_without_calling_the_explainer(self) -> None:
        assert self.words(Status(Code.ERROR, ("it broke",)).by("TaintToleration")).one == (
            "is rejected by TaintToleration: it broke"
        )
