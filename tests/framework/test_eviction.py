"""The requests that evict a pod, and what a failure leaves behind."""

import pytest

from scheduler.api.objects import PodCondition
from scheduler.client.errors import ApiError, ConnectError, TransportError
from scheduler.framework.eviction import EvictionError, evict
from tests.builders import info, node, pod
from tests.cycle.rig import Rig
from tests.framework.refusing import DENIED, POLICY, Refusing, is_marked

MARK = PodCondition(type="DisruptionTarget", status="True", reason="PreemptionByScheduler")
LOST = TransportError("timed out")


class Victim(Rig):
    def __init__(self, *applied, **errors):
        super().__init__(writer=Refusing)
        self.writer = self.scheduler.handle.evictor
        self.writer.errors.update({(step, "v"): error for step, error in errors.items()})
        self.writer.applied.update(applied)
        self.put(node("n"), pod("v").on("n"))
        (self.victim,) = self.state.pods

    async def evict(self):
        return await evict(self.scheduler.handle, self.victim, MARK)

    async def steps_of_failure(self):
        with pytest.raises(EvictionError, match="evicting pod default/v failed"):
            await self.evict()
        return [step for step, _ in self.writer.calls]


async def test_a_pod_is_marked_and_deleted_once():
    rig = Victim()
    assert (await rig.evict(), await rig.evict()) == (True, False)
    assert [step for step, _ in rig.writer.calls] == ["mark", "delete", "mark"]


@pytest.mark.parametrize("error", [DENIED, LOST, ApiError(500), ConnectError("refused")], ids=repr)
async def test_a_pod_that_stays_loses_its_mark(error):
    rig = Victim(delete=error)
    assert await rig.steps_of_failure() == ["mark", "delete", "unmark"]
    assert not is_marked(rig.pod("v"))


async def test_a_denied_mark_ends_the_eviction():
    assert await Victim(mark=DENIED).steps_of_failure() == ["mark"]


async def test_a_mark_whose_response_was_lost_is_reset():
    rig = Victim("mark", mark=LOST)
    assert await rig.steps_of_failure() == ["mark", "unmark"]
    assert not is_marked(rig.pod("v"))


async def test_a_deletion_whose_response_was_lost_counts():
    assert await Victim("delete", delete=LOST).evict()


async def test_a_terminating_pod_keeps_its_mark():
    rig = Victim(delete=LOST)
    rig.put(pod("v").on("n").terminating())
    assert await rig.evict()
    assert is_marked(rig.pod("v"))


async def test_a_pod_that_may_have_been_deleted_keeps_its_mark():
    async def unreachable(_request):
        raise LOST

    rig = Victim(delete=LOST)
    rig.writer.send = unreachable
    assert await rig.steps_of_failure() == ["mark", "delete"]


async def test_a_failed_reset_does_not_hide_the_cause():
    with pytest.raises(EvictionError, match=POLICY):
        await Victim(delete=DENIED, unmark=LOST).evict()


@pytest.mark.parametrize(
    ("error", "shown", "denied"),
    [
        (DENIED, f"403 Forbidden ({POLICY})", True),
        (ApiError(400, "", 'admission webhook "a.io" denied the request: v'), '400 (admission webhook "a.io")', True),
        (ApiError(500, "", 'failed calling webhook "a.io": v'), '500 (failed calling webhook "a.io")', False),
        (ApiError(429, "TooManyRequests", "v"), "429 TooManyRequests", False),
        (TransportError("DELETE /api/v1/namespaces/default/pods/v"), "no response", False),
    ],
)
def test_other_namespaces_see_only_the_code_and_who_denied(error, shown, denied):
    failure = EvictionError(info(pod("v")), error)
    assert failure.shown_in("default") == f"evicting pod default/v failed: {error}"
    assert failure.shown_in("other") == f"evicting a pod of another namespace failed: {shown}"
    assert failure.denied is denied
