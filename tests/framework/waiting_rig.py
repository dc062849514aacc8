"""A scheduler with every kind of gang and quota, which reports pod conditions as `berth run` does."""

import asyncio
import json
import random
from collections import Counter

from scheduler.api.pod_groups import POD_GROUPS as IN_TREE_GROUPS
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS
from scheduler.client.memory import MemoryCluster
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.config.volcano.load import parse_conf
from scheduler.contrib.coscheduling.pod_group import LABEL
from scheduler.contrib.coscheduling.pod_group import POD_GROUPS as LABELED_GROUPS
from scheduler.cycle.reasons import PodReasons
from scheduler.plugins.registry import IN_TREE
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.runner import runner_of
from scheduler.volcano.status.reporter import StatusReporter
from tests.builders import node, pod
from tests.contrib.capacity_scheduling.quotas import quota
from tests.cycle.group.rig import GroupRig, Writer, member
from tests.cycle.rig import PROFILE, Clock

IN_TREE_GANG, COSCHEDULING, VOLCANO = "in-tree", "Coscheduling", "Volcano"


def conf(policy="proportion", actions="enqueue, allocate, backfill", *more, **switches):
    first = [{"name": name} for name in ("priority", "gang")]
    second = [*({"name": name} for name in ("overcommit", "predicates", *more)), {"name": policy, **switches}]
    return json.dumps({"actions": actions, "tiers": [{"plugins": first}, {"plugins": second}]})


class Waiting(GroupRig):
    """Has the empty nodes n0, n1, ... with one CPU each, and one that takes no pods. Each pod requests one CPU."""

    def __init__(self, nodes=0, volcano=None, *, upstream=False):
        self.clock = Clock()
        self.cluster = MemoryCluster(now=self.clock)
        self.writer = Writer(self.cluster)
        gates = FeatureGates({"GenericWorkload": True})
        plugins = {
            "multiPoint": {"enabled": [{"name": "CapacityScheduling"}, {"name": "Coscheduling"}]},
            "queueSort": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "*"}]},
            "postFilter": {"disabled": [{"name": "DefaultPreemption"}]},
        }
        document = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
        document["profiles"] = [{"plugins": plugins}]
        self.scheduler = assemble(
            load_config(document, source="test", known_plugins=IN_TREE, feature_gates=gates),
            registry=IN_TREE,
            gates=gates,
            writer=self.writer,
            clock=self.clock,
            random_source=random.Random(7),
            volcano=parse_conf(volcano or conf(), "test"),
            volcano_clock=self.clock,
        )
        self.state, self.queue, self.runner = self.scheduler.state, self.scheduler.queue, runner_of(self.scheduler)
        self.reasons = PodReasons(self.scheduler, self.clock, upstream=upstream)
        self.scheduler.failures.wait_of = self.reasons.wait_of
        reporter = StatusReporter(self.scheduler.handle, "volcano", upstream_reasons=upstream)
        self.runner.listeners.append(reporter.publish)
        connect(self.scheduler, self.cluster)
        self.cluster.sync()
        self.put(node("system").capacity(cpu="0"))
        self.add_nodes(nodes)
        self.add_queue("root")
        self.add_queue("default")
        self.add("scheduling.k8s.io/v1", "PriorityClass", "high", value=100)

    def add_nodes(self, count):
        self.put(*(node(f"n{index}").capacity(cpu="1") for index in range(count)))

    def close_queue(self, name):
        self.add_custom(QUEUES, name, spec={"weight": 1}, status={"state": "Closed"})

    def quota(self, maximum, minimum=100, namespace="default"):
        self.cluster.put(quota(namespace, minimum, maximum))

    def limit(self, kind, cpus):
        """Limit the pods of one kind of gang."""
        if kind == VOLCANO:
            self.add_queue("default", capability={"cpu": str(cpus)})
        else:
            self.quota(cpus)

    def group(self, kind, name, least, **spec):
        if kind == IN_TREE_GANG:
            self.add_custom(IN_TREE_GROUPS, name, spec={"schedulingPolicy": {"gang": {"minCount": least}}})
        else:
            self.add_custom(POD_GROUPS if kind == VOLCANO else LABELED_GROUPS, name, spec={"minMember": least, **spec})

    def gang(self, kind, name, size, least=None, **spec):
        self.group(kind, name, least or size, **spec)
        self.put(*(member_of(kind, name, index) for index in range(size)))

    async def settle(self, seconds=2):
        """Schedule and review until the conditions are written. Members may stay at Permit."""
        for _ in range(4):
            self.clock.advance(seconds)
            self.queue.flush_backoff()
            await self.runner.take_turn()
            for _ in range(40):
                self.scheduler.schedule_next()
                await asyncio.sleep(0)
            await self.review()

    async def review(self):
        """Review the reasons of the ordinary profile's pods, without an attempt."""
        self.clock.advance(5)
        self.reasons.review()
        await asyncio.sleep(0)

    def seen(self, name):
        """Return what an autoscaler sees of a pod: bound, nominated, gated, its reason, or None."""
        one = next(one for one in self.cluster.list(PODS) if one.metadata.name == name)
        if one.spec.node_name or one.status.nominated_node_name or one.spec.scheduling_gates:
            return "bound" if one.spec.node_name else "gated" if one.spec.scheduling_gates else "nominated"
        return next((each.reason for each in one.status.conditions if each.type == "PodScheduled"), None)

    async def tally(self):
        await self.settle()
        return dict(Counter(self.seen(one.metadata.name) for one in self.cluster.list(PODS)))


def plain(name, cpu=1):
    return pod(name).cpu(str(cpu)).scheduler(PROFILE)


def member_of(kind, group, index):
    if kind == VOLCANO:
        return member(group, index).uid(f"{group}{index}")  # The UID breaks ties in the order of tasks.
    built = plain(f"{group}{index}")
    if kind == COSCHEDULING:
        return built.label({LABEL: group})
    return built.set("spec.schedulingGroup", {"podGroupName": group})
