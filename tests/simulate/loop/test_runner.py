from scheduler.simulate.findings import FindingKind
from scheduler.simulate.loop.runner import run_until_settled


async def test_a_step_runs_only_when_the_earlier_ones_are_idle():
    fast, slow, done = ["a"], ["x", "y"], []

    def fast_step():
        done.extend(fast[:1])
        return bool(fast and fast.pop())

    async def slow_step():
        if not slow:
            return False
        done.append(slow.pop(0))
        fast.append("b")
        return True

    assert await run_until_settled([fast_step, slow_step], pods=0) == []
    assert done == ["a", "x", "b", "y", "b"]


async def test_reaching_the_limit_is_a_failure():
    [finding] = await run_until_settled([lambda: True], pods=0)
    assert (finding.kind, finding.is_failure) == (FindingKind.UNSETTLED, True)
    assert "limit of 1,000 turns" in finding.message
