"""A PodGroup's preemption policy, and the other rules for groups that differ between Kubernetes 1.37 and 1.38."""

import msgspec
import pytest

from scheduler.api.objects import PodDisruptionBudget
from tests.gangs.rig import IN_ONE_RACK, RACK, GangRig, machine, member, plain

OLD, NEW = (1, 37), (1, 38)
NEVER, LOWER = "Never", "PreemptLowerPriority"
INELIGIBLE = "not eligible due to preemptionPolicy=Never."
SAME = "all pods in a pod group hierarchy should have the same"


async def attempted(release, of_group, incoming):
    rig = GangRig(release=release)
    rig.group("train", 1, priority=9, preemptionPolicy=of_group)
    rig.put(machine("a"), plain("low").on("a"), incoming)
    await rig.run()
    return rig


def with_policy(policy):
    return member("train-0", 9).set("spec.preemptionPolicy", policy)


@pytest.mark.parametrize(
    ("release", "of_group", "of_member", "reason", "message"),
    [
        (OLD, NEVER, LOWER, "Unschedulable", INELIGIBLE),
        (OLD, NEVER, NEVER, "Unschedulable", INELIGIBLE),
        (OLD, LOWER, NEVER, "Unschedulable", INELIGIBLE),
        (NEW, NEVER, NEVER, "Unschedulable", INELIGIBLE),
        (NEW, None, NEVER, "Unschedulable", INELIGIBLE),
        (NEW, NEVER, LOWER, "PodGroupError", f'{SAME} preemption policy, got {LOWER} ("train-0") and Never'),
        (NEW, LOWER, NEVER, "PodGroupError", f'{SAME} preemption policy, got Never ("train-0") and {LOWER}'),
    ],
)
async def test_never_evicts_nothing(release, of_group, of_member, reason, message):
    rig = await attempted(release, of_group, with_policy(of_member))
    assert rig.bound() == {"low": "a"}
    assert rig.verdict("train")[1] == reason
    assert rig.verdict("train")[2].endswith(message)


@pytest.mark.parametrize("release", [OLD, NEW])
@pytest.mark.parametrize("of_group", [None, LOWER])
async def test_other_groups_preempt(release, of_group):
    rig = await attempted(release, of_group, with_policy(LOWER))
    await rig.retry()
    assert rig.bound() == {"train-0": "a"}


async def test_1_38_names_the_member_that_disagrees():
    rig = await attempted(NEW, LOWER, member("train-0", 3))
    found = 'got 3 ("train-0") and 9 ("podgroup/default/train")'
    assert rig.verdict("train")[1:] == ("PodGroupError", f"{SAME} priority as the root pod group's priority, {found}")


@pytest.mark.parametrize(("release", "spared"), [(OLD, "free"), (NEW, "guarded")])
@pytest.mark.parametrize("incoming", [member("train-0", 9), plain("train-0", 9)], ids=["gang", "single"])
async def test_a_budget_with_an_empty_selector_protects_from_1_38(release, spared, incoming):
    rig = GangRig(release=release)
    rig.group("train", 1, priority=9)
    manifest = {"metadata": {"namespace": "safe", "name": "all"}, "spec": {"selector": {}}}
    rig.cluster.put(msgspec.convert(manifest, PodDisruptionBudget))
    rig.put(machine("a", 2), plain("guarded", 1).namespace("safe").on("a"), plain("free", 2).on("a"), incoming)
    await rig.run()
    await rig.retry()
    assert set(rig.bound()) == {spared, "train-0"}


@pytest.mark.parametrize(("release", "spared"), [(OLD, "z"), (NEW, "y")])
@pytest.mark.parametrize("incoming", [member("train-0", 9), plain("train-0", 9)], ids=["gang", "single"])
@pytest.mark.parametrize("started", [None, "2020-01-01T00:00:00Z"])
async def test_the_lowest_uid_is_spared_among_equals_from_1_38(release, spared, incoming, started):
    rig = GangRig(release=release)
    rig.group("train", 1, priority=9)
    rig.put(machine("a", 2), *(plain(name).on("a").set("status.startTime", started) for name in "zy"), incoming)
    await rig.run()
    await rig.retry()
    assert set(rig.bound()) == {spared, "train-0"}


@pytest.mark.parametrize(("release", "bound"), [(OLD, {"train-0": "a"}), (NEW, {})])
async def test_an_empty_label_is_no_domain_from_1_38(release, bound):
    rig = GangRig(topology=True, release=release)
    rig.group("train", 1, **IN_ONE_RACK)
    rig.put(machine("a").label({RACK: ""}), member("train-0"))
    await rig.run()
    assert rig.bound() == bound


@pytest.mark.parametrize(("release", "chosen"), [(OLD, "small"), (NEW, "large")])
async def test_the_nominated_domain_wins_over_a_fuller_one_from_1_38(release, chosen):
    rig = GangRig(topology=True, release=release)
    rig.group("train", 1, **IN_ONE_RACK)
    rig.put(machine("small", 1, "a"), machine("large", 8, "b"), member("train-0").nominated("large"))
    await rig.run()
    assert rig.bound() == {"train-0": chosen}
