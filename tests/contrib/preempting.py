"""A running scheduler with the configuration of an example, for plugins that preempt."""

from pathlib import Path

import yaml

from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.cycle.self_check import check
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.whynot.report import explain
from scheduler.plugins.registry import IN_TREE
from tests.builders import node, pod
from tests.cycle.rig import Clock

EXAMPLES = Path(__file__).parents[2] / "docs/examples"


def configuration(example, **profile):
    document = yaml.safe_load((EXAMPLES / example / "config.yaml").read_text())
    document["profiles"][0].update(profile)
    return document


def member(key, cpu=1, priority=0, on=""):
    """A pod called "namespace/name"."""
    namespace, name = key.split("/")
    made = pod(name).namespace(namespace).uid(key).cpu(str(cpu)).priority(priority).scheduler("berth")
    return made.on(on) if on else made


class Cluster:
    """Nodes n1, n2, ... with the given CPUs. Every decision is self-checked."""

    def __init__(self, document, *cpus, registry=IN_TREE, writer=MemoryWriter):
        gates = FeatureGates()
        config = load_config(document, source="test", known_plugins=registry, feature_gates=gates)
        self.api, self.clock, self.messages = MemoryCluster(), Clock(), {}
        options = {"writer": writer(self.api), "clock": self.clock, "checked": check, "decided": self._decided}
        self.scheduler = assemble(config, registry=registry, gates=gates, **options)
        self.state, self.profile = self.scheduler.state, self.scheduler.profiles["berth"]
        connect(self.scheduler, self.api)
        self.api.sync()
        self.put(*(node(f"n{index}").capacity(cpu=str(cpu), memory="64Gi") for index, cpu in enumerate(cpus, 1)))

    def _decided(self, entry, _decision, failure, _node):
        self.messages[entry.pod.key] = failure.message if failure else ""

    def put(self, *items):
        for item in items:
            self.api.put(item.build() if hasattr(item, "build") else item)

    def delete(self, key):
        self.api.delete(PODS, *key.split("/"))

    async def step(self):
        self.clock.advance(11)
        self.scheduler.queue.flush_backoff()
        attempted = self.scheduler.schedule_next()
        await self.scheduler.settle()
        return attempted

    async def run(self, *items):
        """Add objects, schedule until nothing changes, and return the bound pods."""
        self.put(*items)
        for _ in range(30):
            if not await self.step():
                break
        return {one.key for one in self.state.pods}

    def pending(self, key):
        return self.state.info(self.api.get(PODS, *key.split("/")))

    def why_not(self, key):
        return explain(self.state, self.profile, self.pending(key))

    def preview(self, key):
        return Evaluator(self.scheduler).explain(self.pending(key)).preemption
