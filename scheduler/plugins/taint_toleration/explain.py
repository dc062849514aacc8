"""The explanations of the TaintToleration plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from scheduler.api.reservation import owner_of
from scheduler.api.tolerations import count_intolerable, find_untolerated, prefer_no_schedule_tolerations
from scheduler.framework.explain.interface import FilterExplainer, ScoreExplainer, ScorePair
from scheduler.framework.explain.reserved_nodes import lasting_taints, reserved_by, untolerated_reservation
from scheduler.framework.explain.wording import Words, be, count, taint_text
from scheduler.plugins.taint_toleration.reservations import reservation_facts
from scheduler.plugins.taint_toleration.suggest import taint_options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.objects import Taint, Toleration
    from scheduler.framework.explain.interface import Why
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class TaintTolerationExplainer(FilterExplainer, ScoreExplainer):
    """Explains untolerated taints."""

    explain_order = 20
    ignores_other_pods = True

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by their first untolerated taint."""
        del status
        table = survey.state.nodes
        tolerations = survey.pod.shape.pod.spec.tolerations
        found: dict[str, list[npt.NDArray[np.bool_]]] = {}
        ids = table.taints.ids[rows]
        for identifier in np.unique(ids).tolist():
            taints: Any = table.taints.values[identifier]
            found.setdefault(_obstacle(taints, tolerations), []).append(ids == identifier)
        for text, masks in found.items():
            yield be(text), rows[np.logical_or.reduce(masks)]

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Say for whom nodes are reserved."""
        del why
        return reservation_facts(survey)

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest tolerating or removing the taints."""
        return taint_options(survey)

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the numbers of untolerated PreferNoSchedule taints."""
        soft = prefer_no_schedule_tolerations(pair.pod.shape.pod.spec.tolerations)
        one, two = (count_intolerable(pair.state.nodes.node(place).spec.taints, soft) for place in pair.rows)
        return f"{one} against {count(two, 'untolerated PreferNoSchedule taint')}"


def _obstacle(taints: Sequence[Taint], tolerations: Sequence[Toleration]) -> str:
    """Describe the first untolerated taint. A reservation comes last, because it ends by itself."""
    if (taint := find_untolerated(lasting_taints(taints), tolerations)) is not None:
        return f"tainted {taint_text(taint)}"
    reservation = untolerated_reservation(taints, tolerations)
    return "tainted" if reservation is None else reserved_by(owner_of(reservation))
