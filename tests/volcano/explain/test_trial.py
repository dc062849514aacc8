"""Dry runs change nothing."""

from scheduler.volcano.explain.trial import dry_run
from tests.builders import node
from tests.cycle.group.rig import PREEMPTING, member
from tests.volcano.explain.rig import ExplainRig


async def test_a_search_leaves_no_trace():
    rig = ExplainRig(3, conf=PREEMPTING)
    rig.put(node("spare").capacity(cpu="3").taint("gpu"))
    rig.add_running("low", 1)
    rig.add_gang("g", 3)
    cache = rig.runner.cache

    def snapshot():
        cache.refresh()
        jobs = {key: (job.group, job.phase, job.counts(), job.pending_request) for key, job in cache.jobs.items()}
        nodes = [rig.state.nodes.node(row) for row in rig.state.nodes.rows.values()]
        return jobs, nodes, list(rig.state.pods), cache.version, rig.scheduler.handle.random.getstate()

    before = snapshot()
    assert {"tolerate", "raisePriority", "lowerRequests"} <= rig.helps().keys()
    assert snapshot() == before
    assert (rig.sessions, rig.writer.deleted) == ([], [])
    assert not await rig.starts()


async def test_unknown_groups_and_those_of_other_schedulers_have_no_outcome():
    rig = ExplainRig(1)
    rig.put(member("theirs", 0).scheduler("other"))
    assert [dry_run(rig.state, rig.runner, f"default/{name}") for name in ("theirs", "none")] == [None, None]
