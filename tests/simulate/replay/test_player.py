"""Replays on the simulated clock: against an independent model, and their cost in attempts and objects."""

from __future__ import annotations

import gc
import random
import sys

import pytest

from scheduler.api.times import parse_time
from tests.simulate.replay.replaying import Replay

Job = tuple[str, int, int, int]
"""Name, arrival, duration and cores."""


def csv_of(jobs: list[Job]) -> str:
    return "name,arrival,duration,cpu\n" + "".join(",".join(map(str, job)) + "\n" for job in jobs)


def modelled_starts(jobs: list[Job], cores: int, *, from_arrival: bool = False) -> dict[str, float]:
    """One node, and a queue in order of arrival in which a pod that fits overtakes those that do not."""
    starts: dict[str, float] = {}
    running: list[tuple[int, int]] = []
    now = 0
    while len(starts) < len(jobs):
        running = [(end, cpu) for end, cpu in running if end > now]
        for name, arrival, duration, cpu in jobs:
            if name not in starts and arrival <= now and sum(each for _, each in running) + cpu <= cores:
                starts[name] = now
                running.append(((arrival if from_arrival else now) + duration, cpu))
        now += 20
    return starts


@pytest.mark.parametrize("seed", range(4))
def test_start_times_agree_with_an_independent_model(seed: int) -> None:
    # Events are further apart than the longest backoff, which the model lacks.
    chance = random.Random(seed)
    jobs = [(f"p{at}", 20 * (at // 2), 20 * chance.randint(1, 5), chance.choice((1, 2, 3, 5))) for at in range(60)]
    replay = Replay(csv_of(jobs), [8])
    assert replay.starts == modelled_starts(jobs, 8)
    assert replay.starts != modelled_starts(jobs, 8, from_arrival=True)
    waits = sorted(replay.starts[name] - arrival for name, arrival, _, _ in jobs)
    assert (replay.outcome.waiting.median, replay.outcome.waiting.p95) == (waits[29], waits[56])
    period = max(arrival + duration for _, arrival, duration, _ in jobs)
    spans = [(replay.starts[name], replay.starts[name] + duration, cpu) for name, _, duration, cpu in jobs]
    area = sum(cpu * (min(end, period) - min(start, period)) for start, end, cpu in spans)
    assert replay.outcome.measures.allocated["cpu"].mean == pytest.approx(area / period / 8, abs=1e-4)


def test_a_victim_starts_again_with_its_whole_duration() -> None:
    replay = Replay("name,arrival,duration,cpu,priority\nlow,0,100,4,0\nhigh,30,50,4,10\n", [4])
    assert replay.starts == {"high": 30, "low": 80}
    assert (replay.outcome.preemptions, replay.outcome.end, replay.outcome.waiting.max) == (1, 180, 50)


def test_of_equal_victims_the_one_that_started_last_is_preempted() -> None:
    text = "name,arrival,duration,cpu,priority\na,0,900,4,0\nb,10,900,4,0\nc,20,900,4,0\nhigh,30,50,4,10\n"
    assert Replay(text, [4, 4, 4]).starts == {"a": 0, "b": 10, "c": 80, "high": 30}


def test_pods_that_never_start_count_as_waiting_forever() -> None:
    outcome = Replay("name,arrival,duration,cpu,count\nsmall,0,10,1,1\nhuge,5,10,9,2\n", [4]).outcome
    assert (outcome.waiting.never_started, outcome.waiting.median, outcome.waiting.max) == (2, None, None)
    assert "Insufficient cpu" in outcome.never_started[0].message


def test_stranded_capacity_is_weighted_by_the_workload() -> None:
    # One core stays free, which three of the four pods cannot use.
    outcome = Replay("arrival,cpu,count\n0,3,3\n0,1,1\n", [4, 3, 4]).outcome
    assert outcome.measures.stranded["cpu"].mean == pytest.approx(0.75 / 11, abs=1e-4)
    assert outcome.measures.nodes_in_use.peak == 3


def overload(pods: int, seed: int = 0) -> str:
    chance = random.Random(seed)
    rows = (f"p{at},{at * 3},{chance.randint(20, 90)},{chance.randint(500, 4000)}m" for at in range(pods))
    return "name,arrival,duration,cpu\n" + "\n".join(rows)


@pytest.mark.parametrize("seed", range(3))
def test_skipping_hopeless_attempts_changes_no_start_time(seed: int) -> None:
    skipping, full = Replay(overload(90, seed), [8]), Replay(overload(90, seed), [8], skips_attempts=False)
    assert skipping.starts == full.starts
    assert skipping.attempts < full.attempts / 3


@pytest.mark.parametrize("seed", [1, 2])
def test_skipping_keeps_the_order_that_preemptions_cause(seed: int) -> None:
    chance = random.Random(seed)
    rows = (
        f"p{at},{at * 4},{chance.randint(20, 90)},{chance.choice((1, 2, 3, 5))},{chance.choice((4, 8, 30))}Gi,"
        f"{chance.choice((0, 0, 0, 5, 9))}\n"
        for at in range(70)
    )
    text = f"name,arrival,duration,cpu,memory,priority\n{''.join(rows)}"
    skipping = Replay(text, [8])
    assert skipping.outcome.preemptions > 10
    assert skipping.starts == Replay(text, [8], skips_attempts=False).starts


def test_attempts_grow_linearly_under_overload() -> None:
    small, large = Replay(overload(150), [8]), Replay(overload(600), [8])
    assert large.outcome.measures.pending.peak > 300
    assert large.attempts < 4.6 * small.attempts
    assert len(large.outcome.measures.times) <= 400


def growth(duration: str) -> int:
    """Return the number of objects that are allocated between the 1,000th and the 3,000th start."""
    counts = []

    def count(replay: Replay) -> None:
        replay.starts.clear()
        if replay._started in (1000, 3000):
            parse_time.cache_clear()  # bounded, but not yet full
            gc.collect()
            counts.append(sys.getallocatedblocks())

    rows = "".join(f"{at * 10},{duration},1m\n" for at in range(3000))
    Replay(f"arrival,duration,cpu\n{rows}9000000,1,1m\n", [4] * 30, count)
    return counts[1] - counts[0]


def test_finished_pods_leave_no_objects_behind() -> None:
    assert growth("50") < 500
    assert growth("") > 20_000
