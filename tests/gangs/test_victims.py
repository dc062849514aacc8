"""Units of victims, and the order in which they are reprieved."""

from __future__ import annotations

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import PodDisruptionBudget
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.cache.objects import NOT_LISTED
from scheduler.framework.status import PluginError
from scheduler.gangs.victims import remove, reprieve, units_below
from scheduler.plugins.defaultpreemption.budgets import Budgets
from tests.gangs.rig import TOGETHER, GangRig, machine, member, plain


@pytest.fixture
def rig():
    rig = GangRig()
    rig.group("whole", 2, **TOGETHER)
    rig.group("single", 1)
    pods = plain("solo").label(app="db"), member("single-0"), member("whole-0"), member("whole-1"), plain("high", 5)
    rig.put(machine("a", 9), *(pod.on("a") for pod in (*pods, plain("peer", 9))))
    return rig


def evicted(rig, budgets, spared):
    units, answers = units_below(9, list(rig.state.pods), rig.state, 0.0), iter([True] * spared)
    with rig.state.what_if() as trial:
        remove(units, trial)
        victims = reprieve(units, Budgets(budgets), trial, lambda _unit: next(answers, False))
    return [pod.name for pod in victims.pods], victims.violations, victims.disruptions


def test_importance_is_priority_then_membership_then_size(rig):
    assert evicted(rig, [], 0) == (["high", "whole-0", "whole-1", "single-0", "solo"], 0, 2)


def test_units_that_violate_a_budget_are_reprieved_first(rig):
    manifest = {"metadata": {"namespace": "default"}, "spec": {"selector": {"matchLabels": {"app": "db"}}}}
    budgets = [decode_as(PodDisruptionBudget, manifest)]
    assert evicted(rig, budgets, 0)[1] == 1
    assert evicted(rig, budgets, 2) == (["whole-0", "whole-1", "single-0"], 0, 2)


def test_no_member_is_evicted_before_the_groups_are_listed(rig):
    rig.state.objects.set_error(POD_GROUPS.key, NOT_LISTED)
    with pytest.raises(PluginError, match="list of PodGroups"):
        evicted(rig, [], 0)
