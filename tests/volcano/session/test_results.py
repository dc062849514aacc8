"""Results are made again only for the jobs that changed."""

from scheduler.volcano.session import results
from tests.volcano.engine_harness import Bench, member


def test_running_and_blocked_jobs_are_not_described_again(monkeypatch):
    bench = Bench(4)
    bench.group("a", 1, member("a0", on="n0"))
    bench.group("b", 1, member("b0", "9"))
    bench.group("c", 1, minResources={"cpu": "9"})
    engine = bench.engine(tiers="gang overcommit")
    engine.run_session()
    before, described, describe = engine.run_session(diagnoses=0), [], results.job_result
    monkeypatch.setattr(
        results, "job_result", lambda session, job: described.append(job.name) or describe(session, job)
    )
    bench.group("d", 1, member("d0"))
    after = engine.run_session(diagnoses=0)
    assert described == ["d"]
    assert all(after.jobs[key] is job for key, job in before.jobs.items())
    assert [event.job for event in after.events] == ["default/c"]
