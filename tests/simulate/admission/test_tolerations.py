"""Default and merged tolerations."""

from __future__ import annotations

import pytest

from scheduler.api.pod import Toleration
from scheduler.simulate.admission.tolerations import merge_tolerations
from tests.simulate.admission.objects import new_pod, outcome


@pytest.mark.parametrize(
    ("own", "added"), [({}, 0), ({"effect": "NoSchedule"}, 2), ({"key": "node.kubernetes.io/not-ready"}, 1)]
)
def test_defaults_are_added_unless_covered(own, added):
    tolerations = outcome(new_pod(tolerations=[{"operator": "Exists", **own}])).spec.tolerations
    assert [each.toleration_seconds for each in tolerations] == [None, *[300] * added]


def test_merging_keeps_the_widest():
    short, long, other = (
        Toleration(key=key, operator="Exists", effect="NoExecute", toleration_seconds=seconds)
        for key, seconds in (("a", 1), ("a", 2), ("b", 1))
    )
    assert merge_tolerations([short, long, other, long]) == (long, other)
