"""The priority of new pods."""

from __future__ import annotations

from tests.simulate.admission.objects import make, new_pod, outcome


def test_the_default_is_zero():
    spec = outcome(new_pod()).spec
    assert (spec.priority, spec.preemption_policy) == (0, "PreemptLowerPriority")


def test_a_global_default_supplies_name_value_and_policy():
    spec = outcome(new_pod(), make("PriorityClass", value=7, globalDefault=True, preemptionPolicy="Never")).spec
    assert (spec.priority_class_name, spec.priority, spec.preemption_policy) == ("x", 7, "Never")
