"""Berth against the next release's kube-scheduler, case by case, on that release's API server: `make test-next`."""

from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING

import pytest

from e2e.next import device_cases, pod_cases, random_cases, stage
from e2e.next.case import PENDING

if TYPE_CHECKING:
    from e2e.chart import Helm
    from e2e.next.case import Case
    from e2e.next.stage import Outcome

pytestmark = [pytest.mark.timeout(1800), pytest.mark.usefixtures("next_programs")]

FIRST_SEED = int(os.environ.get("BERTH_E2E_SEED", "1"))
DESIGNED = [*device_cases.cases(), *pod_cases.cases()]
GENERATED = [random_cases.case(seed) for seed in range(FIRST_SEED, FIRST_SEED + 40)]
ALL = [*DESIGNED, *GENERATED]


def each(cases: list[Case]) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("case", cases, ids=lambda case: case.name)


@pytest.fixture(scope="module")
def theirs(helm: Helm) -> dict[str, Outcome]:
    with stage.control_plane(helm, ALL) as cluster:
        stage.start_kube_scheduler(cluster)
        return stage.play(cluster, ALL)


@pytest.fixture(scope="module")
def ours(helm: Helm) -> dict[str, Outcome]:
    """Berth gets no flag for the version: it must follow the server."""
    with stage.control_plane(helm, ALL) as cluster, stage.running_berth(cluster):
        return stage.play(cluster, ALL)


@pytest.fixture(scope="module")
def ours_as_current(helm: Helm) -> dict[str, Outcome]:
    """Berth requires the newer declared features on every release, so only disabling their plugin undoes that."""
    pinned = f"--emulated-version={stage.CURRENT}"
    with (
        stage.control_plane(helm, DESIGNED) as cluster,
        stage.running_berth(cluster, pinned, without="NodeDeclaredFeatures"),
    ):
        return stage.play(cluster, DESIGNED)


@each(DESIGNED)
def test_kube_scheduler_reaches_the_end_that_the_case_was_designed_for(case: Case, theirs: dict[str, Outcome]):
    assert stage.summaries(theirs[case.name]) == case.right


def test_the_generated_cases_have_rejections_and_fractional_shares(theirs: dict[str, Outcome]):
    ends = [end.summary for case in GENERATED for end in theirs[case.name].values()]
    assert ends.count(PENDING) > len(ends) / 10
    assert sum(bool(re.search(r"share=\d+m", end)) for end in ends) > len(ends) / 4


@each(ALL)
def test_berth_writes_the_same_nodes_allocations_and_messages(
    case: Case, theirs: dict[str, Outcome], ours: dict[str, Outcome]
):
    assert ours[case.name] == theirs[case.name]


@each(DESIGNED)
def test_as_the_current_release_berth_differs_exactly_where_the_next_one_changed(
    case: Case, theirs: dict[str, Outcome], ours_as_current: dict[str, Outcome]
):
    """The negative control: a case that both releases decide alike would prove nothing about the next."""
    differs = stage.summaries(ours_as_current[case.name]) != stage.summaries(theirs[case.name])
    assert differs == case.changed, ours_as_current[case.name]
