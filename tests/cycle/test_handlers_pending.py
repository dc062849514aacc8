"""`state.pending` has exactly the pods without a node, however they end."""

import gc

import pytest

from scheduler.cycle import self_check
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig
from tests.cycle.test_isolation import DAMAGES, deliver

ENDS = {
    "deleted": lambda rig, one: rig.delete(one),
    "bound": lambda rig, one: rig.put(one.on("n")),
    "failed": lambda rig, one: rig.put(one.set("status.phase", "Failed")),
    "bound and unreadable": lambda rig, one: deliver(rig, DAMAGES["quantity"](one.on("n")).document),
    "unreadable and deleted": lambda rig, one: (deliver(rig, DAMAGES["type"](one).document), rig.delete(one)),
    "terminating and deleted": lambda rig, one: (rig.put(one.terminating()), rig.delete(one)),
}


class Counter:
    def __init__(self, rig):
        self.pods = 0
        rig.state.pending.subscribe(self.count)

    def count(self, _pod, sign):
        self.pods += sign


@pytest.fixture
def rig():
    rig = Rig(checked=self_check.check)
    rig.put(node("n"))
    return rig


@pytest.mark.parametrize("end", ENDS.values(), ids=ENDS)
@pytest.mark.parametrize(("scheduler", "assumed"), [(PROFILE, False), (PROFILE, True), ("another", False)])
async def test_a_pod_leaves(rig, end, scheduler, assumed):
    one = pod("p").scheduler(scheduler)
    rig.put(one)
    counter = Counter(rig)
    rig.put(one.label(changed="yes"))
    if assumed:
        rig.scheduler.schedule_next()
    (record,) = rig.state.pending
    assert (counter.pods, rig.state.is_assumed(record.uid)) == (1, assumed)
    end(rig, one)
    assert (counter.pods, list(rig.state.pending)) == (0, [])
    await rig.run()
    assert (counter.pods, list(rig.state.pending)) == (0, [])


async def test_only_the_pod_that_fits_nowhere_stays(rig):
    rig.put(pod("small"), pod("huge").cpu("1000"))
    await rig.run()
    assert [one.name for one in rig.state.pending] == ["huge"]


def test_an_unreadable_pod_is_left_out_until_it_is_readable(rig):
    rig.put(pod("p"))
    deliver(rig, DAMAGES["quantity"](pod("p")).document)
    assert not list(rig.state.pending)
    rig.put(pod("p"))
    assert len(list(rig.state.pending)) == 1


def test_a_pod_of_the_same_name_replaces_its_predecessor(rig):
    rig.put(pod("p").set("metadata.uid", "old"))
    rig.put(pod("p").set("metadata.uid", "new"))
    assert [one.uid for one in rig.state.pending] == ["new"]


def test_a_subscription_ends_with_its_instance(rig):
    kept, _ = Counter(rig), Counter(rig)
    del _
    gc.collect()
    rig.put(pod("p"))
    assert kept.pods == 1
