"""`test_incremental` with sub-groups, HyperNodes and gang evictions."""

import dataclasses

import pytest

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.config.volcano.types import PluginOption
from scheduler.volcano.actions.gang_eviction import _GangEviction
from tests.volcano import test_incremental
from tests.volcano.test_incremental import ZONE, History, replay
from tests.volcano.topology.harness import SOFT, hard

EVICTING = (227, 263)
"""The seeds of histories in which a group that was blocked later evicts gangs."""


class TopologyHistory(History):
    def __init__(self, random):
        super().__init__(random)
        extra = random.choice([(), ("gangpreempt",), ("gangreclaim", "gangpreempt")])
        tiers = (*self.conf.tiers, (PluginOption(NETWORK_TOPOLOGY),))
        self.conf = dataclasses.replace(self.conf, actions=self.conf.actions + extra, tiers=tiers)
        self.engine = self.engine_for(self.cache)
        self.set_quota()
        self.set_quota()

    def rebuilt(self):
        engine = super().rebuilt()
        for key, job in engine.cache.jobs.items():
            job.was_bound = self.cache.jobs[key].was_bound
        return engine

    def template(self):
        spec, members = super().template()
        choice = self.random.choice
        policy = {"subGroupSize": choice([1, 2]), "minSubGroups": choice([0, 1]), "matchLabelKeys": ["gang"]}
        policies = choice([[], [], [policy], [policy | {"networkTopology": hard(1)}]])
        return spec | {"networkTopology": choice([None, SOFT, hard(1)]), "subGroupPolicy": policies}, members

    def set_quota(self):
        """Change a HyperNode instead."""
        selector = {"labelMatch": {"matchLabels": {ZONE: self.random.choice("xy")}}}
        spec = {"tier": 1, "members": [{"type": "Node", "selector": selector}]}
        self.store(HYPER_NODES, self.random.choice("rs"), spec=spec)


@pytest.fixture(autouse=True)
def with_topology(monkeypatch):
    monkeypatch.setattr(test_incremental, "History", TopologyHistory)


@pytest.mark.parametrize("seed", [*range(25), *EVICTING])
def test_sessions_that_skip_blocked_groups_equal_sessions_from_scratch(seed):
    replay(seed)


def test_a_wrong_proof_for_gang_evictions_is_noticed(monkeypatch):
    monkeypatch.setattr(_GangEviction, "_is_futile", lambda *_: True)
    with pytest.raises(AssertionError):
        list(map(replay, EVICTING))
