"""An engine on racks of nodes under HyperNodes."""

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.volcano.kinds import PRIORITY_CLASSES
from scheduler.volcano.topology.source import HyperNodeSource
from tests.builders import node
from tests.volcano.engine_harness import Bench, member

TIERS = f"priority gang conformance | predicates nodeorder {NETWORK_TOPOLOGY}"
SOFT = {"mode": "soft"}


def hard(tier):
    return {"mode": "hard", "highestTierAllowed": tier}


def exactly(kind, *names):
    return [{"type": kind, "selector": {"exactMatch": {"name": name}}} for name in names]


def parts(size, least, topology=None):
    """Return a subGroupPolicy that divides pods by the label "part"."""
    policy = {"name": "p", "subGroupSize": size, "minSubGroups": least, "matchLabelKeys": ["part"]}
    return [policy | ({"networkTopology": topology} if topology else {})]


def members(group, count, cpu="1", *, per_part=0):
    pods = [member(f"{group}-w-{index}", cpu) for index in range(count)]
    return [pod.label(part=str(index // per_part)) for index, pod in enumerate(pods)] if per_part else pods


def racks_of(decisions):
    """Return the rack of each pod, in the order of the pods' names."""
    return "".join(decisions[key].node[0] for key in sorted(decisions))


class Racks(Bench):
    """Each argument is a rack of nodes with those CPUs: a=(2, 2) makes a0 and a1. `spine` is above the racks."""

    def __init__(self, *, spine=True, **racks):
        super().__init__()
        self.put(PRIORITY_CLASSES, {"name": "high"}, value=100)
        for rack, cpus in racks.items():
            for index, cpu in enumerate(cpus):
                self.node(f"{rack}{index}", cpu)
            self.hyper_node(rack, 1, [{"type": "Node", "selector": {"labelMatch": {"matchLabels": {"rack": rack}}}}])
        if spine:
            self.hyper_node("spine", 2, exactly("HyperNode", *racks))

    def node(self, name, cpu, rack=None):
        self.state.set_node(node(name).capacity(cpu=str(cpu)).label(rack=rack or name[0]).build())

    def hyper_node(self, name, tier, selected):
        self.put(HYPER_NODES, {"name": name}, spec={"tier": tier, "tierName": f"t{tier}", "members": selected})

    def tree(self):
        return HyperNodeSource(self.state).tree()

    def decide(self, actions="enqueue, allocate", tiers=TIERS, **more):
        return self.run(actions, tiers, **more)

    def held(self, group="g"):
        """Return why a group waits, after a session that binds nothing."""
        result = self.decide()
        assert not result.binds
        return "; ".join(hold.message for hold in result.jobs[f"default/{group}"].holds)
