"""The messages of blocked groups are renewed a few at a time."""

from scheduler.volcano.explain.trial import dry_run
from tests.builders import node
from tests.cycle.group.rig import GroupRig
from tests.volcano.engine_harness import Bench, member


async def rig_after_a_new_node(monkeypatch):
    monkeypatch.setattr("scheduler.volcano.runner.DIAGNOSES", 2)
    rig = GroupRig(1, 8)
    rig.put(node("n1").capacity(cpu="8").unschedulable())
    for name in "abcde":
        rig.add_gang(name, 1, cpu=2)
    await rig.turn()
    rig.put(node("n2").capacity(cpu="1"))
    await rig.turn()
    return rig


def renewed(rig):
    return sum("0/3 nodes" in job.fit_error for job in rig.runner.last.jobs.values())


async def test_sessions_continue_until_every_message_is_current(monkeypatch):
    rig = await rig_after_a_new_node(monkeypatch)
    counts = [renewed(rig)]
    for _ in range(4):
        await rig.turn()
        counts.append(renewed(rig))
    assert (counts, len(rig.sessions)) == ([2, 4, 5, 5, 5], 4)


async def test_an_explanation_and_a_single_step_are_always_current(monkeypatch):
    rig = await rig_after_a_new_node(monkeypatch)
    assert "0/3 nodes" in dry_run(rig.state, rig.runner, "default/e").cause()
    await rig.runner.step()
    assert renewed(rig) == 5


def test_a_written_condition_reaches_the_result_without_a_search():
    bench = Bench(1)
    bench.group("a", 1, member("a0", "2"))
    engine = bench.engine()
    engine.run_session()
    bench.add(member("a0", "2").condition("PodScheduled", "False"))
    bench.state.set_node(node("n1").capacity(cpu="1").build())
    (task,) = engine.run_session(diagnoses=0).jobs["default/a"].waiting
    assert (task.pod.scheduled_condition.status, task.message[:9]) == ("False", "0/1 nodes")
