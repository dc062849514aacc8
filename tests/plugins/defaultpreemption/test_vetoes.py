"""Guards and the candidates of DefaultPreemption."""

import pytest

from scheduler.framework.preemption_guards import PreemptionGuard, guard_preemption
from tests.builders import state
from tests.plugins.defaultpreemption.attempts import profile_of, rejected, small, there, wanting


class Guard(PreemptionGuard):
    """Rejects the pod while `obstacle` runs."""

    def __init__(self, obstacle="", objection=""):
        self.obstacle, self.objection = obstacle, objection

    def why_still_rejected(self, cycle):
        return "in the way." if any(pod.name == self.obstacle for pod in cycle.state.pods) else ""

    def why_not_preempt(self, cycle):
        return self.objection


def preempt(guard, priority=100):
    running = [there("cheap", "a", cpu="2"), there("dear", "b", cpu="2", priority=5), there("top", "c", priority=999)]
    cluster = state(map(small, "abc"), running)
    profile = profile_of(cluster)
    cycle, rejections = rejected(cluster, wanting(priority=priority), profile)
    guard_preemption(cycle, guard)
    plugin = profile.plugins["DefaultPreemption"]
    preview, result = plugin.preview(cycle, rejections), plugin.post_filter(cycle)
    assert preview.message == result.status.message
    return result


@pytest.mark.parametrize(("obstacle", "node"), [("", "a"), ("dear", "b")])
def test_only_candidates_that_satisfy_the_guard_remain(obstacle, node):
    assert preempt(Guard(obstacle)).nominated_node == node


@pytest.mark.parametrize(("guard", "text"), [(Guard("top"), "in the way."), (Guard(objection="no."), "no.")])
def test_an_objection_is_the_message_and_clears_the_nomination(guard, text):
    result = preempt(guard)
    assert (result.status.message, result.nominated_node, result.victims) == (f"preemption: {text}", "", ())


def test_without_candidates_the_message_is_the_usual_one():
    assert "No preemption victims found" in preempt(Guard("top", "no."), priority=0).status.message
