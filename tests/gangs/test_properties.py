"""After any sequence of changes, no pod is lost, no node is overfull, and no attempt leaves a partial gang."""

from __future__ import annotations

import random
from collections import Counter

import pytest

from scheduler.client.kinds import PODS
from tests.gangs.rig import GROUPS, IN_ONE_RACK, TOGETHER, GangRig, machine, member, plain

PRIORITIES = {"low": 0, "peer": 0, "high": 5}
MIN_COUNT = 3


def change(rig, choices, step):
    name = choices.choice(list(PRIORITIES))
    pods = rig.cluster.list(PODS)
    match choices.randrange(12):
        case 0 | 1:
            spec = choices.choice([{}, TOGETHER, IN_ONE_RACK])
            if rig.cluster.get(GROUPS, "default", name) is None:
                rig.group(name, MIN_COUNT, priority=PRIORITIES[name], **spec)
        case 2 if choices.random() < 0.3:
            rig.cluster.delete(GROUPS, "default", name)
        case 3 | 4 if pods:
            rig.cluster.delete(PODS, "default", choices.choice(pods).metadata.name)
        case 5:
            rig.put(plain(f"solo{step}", choices.choice([0, 9])))
        case 6:
            rig.put(machine(f"n{step}", 2, choices.choice("ab")))
        case _:
            rig.put(member(f"{name}-{step}", PRIORITIES[name]))


@pytest.mark.parametrize("seed", range(12))
async def test_random_histories(seed):
    choices, rig = random.Random(seed), GangRig(topology=bool(seed % 2))
    for step in range(80):
        change(rig, choices, step)
        rig.clock.advance(choices.choice([0, 0, 12]))
        rig.queue.flush_backoff()
        while choices.random() < 0.8:
            before = rig.bound()
            await rig.step()
            after = rig.bound()
            sizes = Counter(name.partition("-")[0] for name in after)
            assert all(sizes[name.partition("-")[0]] >= MIN_COUNT for name in after.keys() - before if "-" in name)
            assert max(Counter(after.values()).values(), default=0) <= 2
        waiting = sorted(entry.pod.name for entries in rig.queue.pending().values() for entry in entries)
        assert waiting == sorted(pod.metadata.name for pod in rig.cluster.list(PODS) if not pod.spec.node_name)
        assert (len(rig.queue), len(rig.queue.in_flight), len(rig.state.assumed)) == (len(waiting), 0, 0)
        assert sum(rig.queue.gauges()[0].values()) == len(waiting)
    assert not [note for note in rig.notes() if "Error: " in note]
