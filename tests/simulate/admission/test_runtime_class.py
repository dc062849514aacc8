"""RuntimeClass admission."""

from __future__ import annotations

import pytest

from tests.simulate.admission.objects import make, new_pod, outcome

KATA = make(
    "RuntimeClass",
    overhead={"podFixed": {"cpu": 0.5}},
    scheduling={"nodeSelector": {"vm": "yes"}, "tolerations": [{"key": "vm"}]},
)


def test_overhead_selector_and_tolerations_are_added():
    spec = outcome(new_pod(runtimeClassName="x", nodeSelector={"a": "b"}), KATA).spec
    assert (spec.overhead, spec.node_selector, spec.tolerations[-1].key) == (
        {"cpu": "500m"},
        {"a": "b", "vm": "yes"},
        "vm",
    )


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"runtimeClassName": "y"}, '"y" not found'),
        ({"overhead": {"cpu": 1}}, "doesn't match"),
        ({"nodeSelector": {"vm": "no"}}, "conflict"),
    ],
)
def test_rejections(spec, message):
    assert message in outcome(new_pod(**{"runtimeClassName": "x", **spec}), KATA).message


def test_a_copy_of_an_admitted_pod_does_not_need_its_class():
    first = outcome(new_pod(runtimeClassName="x"), KATA)
    assert outcome(first) == outcome(first, KATA) == first
