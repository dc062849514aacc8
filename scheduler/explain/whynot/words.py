"""Describes a plugin's rejection of nodes, naming the taints, labels or amounts that cause it."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.framework.explain.explainers import checked, filter_explainers, isolated
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.wording import Words, be
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


def words_of(survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
    """Split the rows rejected with this status into groups that share a description. Each row is in one group."""
    groups: list[tuple[Words, Rows]] = []
    explainer = filter_explainers(survey, FilterExplainer).get(status.plugin)
    if explainer is not None and status.code in (Code.UNSCHEDULABLE, Code.UNSCHEDULABLE_AND_UNRESOLVABLE):
        with isolated(survey.errors, status.plugin):
            for words, subset in explainer.describe_rejection(survey, status, rows):
                described = np.isin(rows, subset)
                if described.any():
                    groups.append((Words(*(checked(text, str) for text in checked(words, Words))), rows[described]))
                    rows = rows[~described]
    yield from groups
    if len(rows):
        yield _plain(status), rows


def _plain(status: Status) -> Words:
    text = f"rejected by {status.plugin}"
    reasons = ", ".join(reason.removeprefix("node(s) ") for reason in status.reasons)
    if reasons:
        text += f": {reasons}"
    return be(text)
