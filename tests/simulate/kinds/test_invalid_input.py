"""Replaces each field of an object or a description with values of other types, which must never crash."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.whatif.parse import parse_scale
from scheduler.simulate.world import ChangeError
from tests.simulate.kinds.samples import POD_COUNTS, description, sample, stored, trainer, with_runtime, world_of

if TYPE_CHECKING:
    from collections.abc import Iterator

ODD: tuple[Any, ...] = (None, "x", [-1], {"a": []})
CLEAR_ERRORS = (ManifestError, AdmissionError, ChangeError)


def mutations(value: Any) -> Iterator[Any]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from (value | {key: other} for other in (*ODD, *mutations(item)))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from ([*value[:index], other, *value[index + 1 :]] for other in (*ODD, *mutations(item)))


@pytest.mark.parametrize("kind", [*POD_COUNTS, "CronJob"])
def test_a_damaged_object_gives_a_result_or_a_clear_error(kind: str) -> None:
    document, *others = with_runtime(sample(kind))
    dumped, accepted = stored(document, conditions=[]), 0
    cases = [([each, *others], []) for each in mutations(document)]
    cases += [([dumped, *others], [each]) for each in mutations(document)]
    cases += [([each, *others], [document]) for each in mutations(dumped)]
    for inputs in cases:
        with suppress(*CLEAR_ERRORS):
            world = world_of(*inputs)
            accepted += 1
            parse_scale(f"{kind}/x=2").apply(world)
    assert 0 < accepted < len(cases)


def test_a_damaged_description_gives_a_result_or_a_clear_error() -> None:
    kind = description("""
        uses: {other: {kinds: [{apiVersion: example.com/v1, kind: Trainer, plural: trainers}], name: metadata.name}}
        let: {n: other.spec.n}
        roles:
        - {name: a, template: spec.template, copies: 1, replicas: n, firstIndex: 0, labels: {a: b},
           owner: {apiVersion: v1, kind: Pod, name: o}, patches: [{metadata: {labels: {c: d}}, spec: {nodeName: ""}}]}
        - {name: b, template: spec.template, job: {name: j, completions: n, indexed: true}}
        gangs: [{api: Volcano, minMember: n, spec: {queue: q},
                 patches: [{metadata: {labels: {}}, spec: {hostPID: false}}]}]
        objects: [{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: {a: b}}}]
        findings: [{message: m, when: n}]""")
    cases, accepted = [kind, *mutations(kind)], 0
    for each in cases:
        with suppress(*CLEAR_ERRORS):
            accepted += len(world_of([each, trainer("{n: 2, template: POD}")]).pods) == 3
    assert 0 < accepted < len(cases)
