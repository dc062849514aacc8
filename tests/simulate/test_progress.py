"""Progress callbacks receive the activity, the amount done and the total."""

from __future__ import annotations

import io
from typing import TYPE_CHECKING

from scheduler.simulate.inputs.manifests import read_manifests
from scheduler.simulate.progress import unseen
from scheduler.simulate.snapshot.archive import write_snapshot
from tests.builders import node, pod

if TYPE_CHECKING:
    from pathlib import Path

    from scheduler.simulate.progress import Progress

Told = list[tuple[str, int, int | None]]


def noting(told: Told) -> Progress:
    return lambda what, done, total: told.append((what, done, total))


def test_reports_a_file_with_an_unknown_total(tmp_path: Path) -> None:
    path = tmp_path / "pod.yaml"
    path.write_text("{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: []}}\n")
    told: Told = []
    read_manifests([str(path)], progress=noting(told))
    assert told == [(f"reading {path}", 0, None)]


def test_progress_never_exceeds_the_total() -> None:
    told: Told = []
    objects = [node("n").build(), *(pod(f"p{number}").build() for number in range(1_200))]
    write_snapshot(io.BytesIO(), objects, taken="2026-01-01T00:00:00Z", anonymize=True, progress=noting(told))
    for what in ("collecting names", "writing the snapshot"):
        counts = [(done, total) for said, done, total in told if said == what]
        assert counts == sorted(counts)
        assert {total for _, total in counts} == {1_201}
        assert 0 < counts[-1][0] <= 1_201
    order = [what for what, _, _ in told]
    assert order == sorted(order)  # names are collected before they are written


def test_the_callback_does_not_affect_the_output() -> None:
    objects = [node("n").build(), pod("p").build()]
    seen, silent = io.BytesIO(), io.BytesIO()
    write_snapshot(seen, objects, taken="2026-01-01T00:00:00Z", progress=noting([]))
    write_snapshot(silent, objects, taken="2026-01-01T00:00:00Z", progress=unseen)
    assert seen.getvalue() == silent.getvalue()
