"""Which decisions a shadow profile receives."""

from scheduler.framework.status import error, unschedulable
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig
from tests.framework.stubs import Filter


async def test_a_shadow_sees_placements_and_rejections_but_not_errors():
    answers, seen = {}, []
    rig = Rig(Filter("A", answers))
    rig.scheduler.shadows[PROFILE] = lambda cycle, _decision, _failure, chosen: seen.append((cycle.pod.name, chosen))
    rig.put(node("n"))
    for cpus, (name, answer) in enumerate((("placed", None), ("rejected", unschedulable()), ("failed", error("x")))):
        answers.update({"n": answer} if answer else {})
        rig.put(pod(name).cpu(str(cpus)))
        await rig.run()
    assert [name for name, _, _ in rig.outcomes] == ["placed", "rejected", "failed"]
    assert seen == [("placed", "n"), ("rejected", "")]
