"""The wait on Permit. `test_extenders.py` and `test_binding.py` cover the steps within a binding cycle."""

from scheduler.cache.state import ClusterState
from scheduler.cycle.binding_steps import wait_on_permit
from scheduler.framework.trace import Trace
from scheduler.framework.waiting import WaitingPod, WaitingPods
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from tests.builders import pod


async def test_a_rejection_is_traced_and_ends_the_wait():
    pods, trace, waiting = WaitingPods(), Trace(), WaitingPod(ClusterState().info(pod("p").build()), {"Gate": 60})
    pods.add(waiting)
    waiting.reject("Gate", "closed")
    status = await wait_on_permit(waiting, pods, SchedulerMetrics(), trace)
    assert [key for key, _ in trace.steps()] == [("WaitOnPermit", "Gate", status.code, "closed")]
    assert (status.rejected, len(pods)) == (True, 0)
