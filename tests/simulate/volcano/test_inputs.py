"""Validation and trimming of Volcano objects."""

from __future__ import annotations

import json

import pytest

from scheduler.api.kinds import manifest_of
from scheduler.api.volcano import PREEMPTABLE
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.volcano.inputs import trim_objects
from scheduler.volcano.kinds import JOBS
from tests.simulate.volcano.gangs import (
    Json,
    group,
    job,
    queue,
    simulated,
    task,
    with_meta,
)


@pytest.mark.parametrize(
    ("invalid", "field"),
    [(job(task(cpu="lots")), "cpu"), (group("g", minMember="x"), "minMember"), (queue("q", weight="x"), "weight")],
)
def test_errors_name_the_place_and_field(invalid: Json, field: str) -> None:
    with pytest.raises(ManifestError, match=rf"manifests\[1\]: .*{field}"):
        simulated(invalid)


def test_a_job_of_another_scheduler_is_skipped_with_a_note() -> None:
    with pytest.warns(UserWarning, match="Skipped Job default/j: it names the scheduler other"):
        assert simulated(job(task(), schedulerName="other")) == {}


def test_trimming_removes_commands_and_unknown_annotations() -> None:
    given = with_meta(job(task()), annotations={"applied": "secret", PREEMPTABLE: "false"})
    given["spec"]["tasks"][0]["template"]["spec"]["containers"][0]["command"] = ["secret"]
    stored = JOBS.stored(given)
    text = json.dumps(manifest_of(trim_objects([stored], ())[0]))
    assert "secret" not in text
    assert PREEMPTABLE in text
    assert trim_objects([stored], [JOBS]) == [stored]
