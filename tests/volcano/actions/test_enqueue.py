"""Admission of pending groups."""

from tests.volcano.engine_harness import Bench


def test_an_admission_counts_before_its_status_is_written() -> None:
    bench = Bench(2)
    bench.group("b", 1, minResources={"cpu": "2"})
    bench.run("enqueue", "proportion")
    bench.group("a", 1, minResources={"cpu": "2"})
    bench.group("c", 1)
    jobs = bench.run("enqueue", "proportion").jobs
    assert [jobs[f"default/{name}"].phase for name in "abc"] == ["Pending", "Inqueue", "Inqueue"]
