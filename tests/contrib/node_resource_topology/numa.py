"""Builds topology objects and pods, and runs the plugin alone on them."""

import msgspec

from scheduler import sdk
from scheduler.contrib.node_resource_topology import NodeResourceTopologyMatch, NodeResourceTopologyMatchArgs
from scheduler.contrib.node_resource_topology.demand import demand_of
from scheduler.contrib.node_resource_topology.topology import TOPOLOGIES
from tests import builders

NAME = "NodeResourceTopologyMatch"
NIC = "example.com/nic"
ALLOCATABLE = {"cpu": "64", "memory": "256Gi", "hugepages-2Mi": "8Gi", NIC: "8", "example.com/licence": "8"}


def cpus(amount, memory="1Gi", **more):
    """Resources of a cell or a container. `nic` and `pages` stand for longer names."""
    names = {"nic": NIC, "pages": "hugepages-2Mi"}
    return {"cpu": str(amount), "memory": memory} | {names[name]: str(value) for name, value in more.items()}


def topology(*cells, name="n", policy="single-numa-node", scope="container", costs=(), **attributes):
    zones = [
        {
            "name": f"node-{number}",
            "type": "Node",
            "resources": [{"name": r, "capacity": v, "allocatable": v, "available": v} for r, v in cell.items()],
            "costs": [{"name": f"node-{to}", "value": v} for to, v in enumerate(costs[number] if costs else ())],
        }
        for number, cell in enumerate(cells)
    ]
    attributes |= {"topologyManagerPolicy": policy, "topologyManagerScope": scope}
    return {
        "apiVersion": "topology.node.k8s.io/v1alpha2",
        "kind": "NodeResourceTopology",
        "metadata": {"name": name},
        "attributes": [{"name": key, "value": value} for key, value in attributes.items()],
        "zones": zones,
    }


def node(name="n"):
    status = {"allocatable": {**ALLOCATABLE, "pods": "110"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status}


def pod(*containers, name="p", init=(), sidecars=(), guaranteed=True, phase="", **spec):
    def container(name, requests, **more):
        limits = {r: v for r, v in requests.items() if guaranteed or r not in ("cpu", "memory")}
        return {"name": name, "image": "app", "resources": {"requests": requests, "limits": limits}, **more}

    spec = {
        "schedulerName": "berth",
        "containers": [container(f"app-{index}", each) for index, each in enumerate(containers)],
        "initContainers": [container(f"init-{index}", each) for index, each in enumerate(init)]
        + [container(f"side-{index}", each, restartPolicy="Always") for index, each in enumerate(sidecars)],
        **spec,
    }
    metadata = {"name": name, "namespace": "default", "uid": name}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": {"phase": phase}}


def demand(manifest):
    return demand_of(builders.info(msgspec.convert(manifest, sdk.Pod)).shape)


def config(plugins=None, **args):
    plugins = plugins or {"multiPoint": {"enabled": [{"name": NAME}]}}
    return {
        "profiles": [{"schedulerName": "berth", "plugins": plugins, "pluginConfig": [{"name": NAME, "args": args}]}]
    }


class Cluster:
    """A node for each topology, and the plugin with these arguments."""

    def __init__(self, *topologies, **args):
        self.state, self.activated = sdk.ClusterState(), []
        self.handle = sdk.Handle(self.state, None, lambda _gate: False, self.activated.extend)
        self.plugin = self.new_plugin(**args)
        for each in topologies:
            self.add_node(each["metadata"]["name"])
            self.publish(each)

    def new_plugin(self, **args):
        parsed = msgspec.convert(args, NodeResourceTopologyMatchArgs).defaulted(sdk.FeatureGates())
        return NodeResourceTopologyMatch(parsed, self.handle)

    def add_node(self, name):
        self.state.set_node(msgspec.convert(node(name), sdk.Node))

    def publish(self, manifest):
        self.state.set_object(TOPOLOGIES.key, TOPOLOGIES.stored(manifest))

    def withdraw(self, name):
        self.state.remove_object(TOPOLOGIES.key, "", name)

    def cycle(self, manifest):
        return sdk.Cycle(self.state.info(msgspec.convert(manifest, sdk.Pod)), self.state, "berth")

    def put(self, manifest, node="n"):
        self.state.set_pod(self.cycle(manifest).pod.on(node))

    def place(self, manifest, node="n"):
        cycle = self.cycle(manifest)
        self.plugin.epoch(cycle)
        self.put(manifest, node)
        self.plugin.reserve(cycle, node)
        return cycle

    def messages(self, manifest):
        """Each node's rejection, or ""."""
        cycle = self.cycle(manifest)
        codes = self.plugin.filter(cycle, cycle.nodes)
        return {
            name: self.plugin.status(cycle, codes[row]).message if codes is not None and codes[row] else ""
            for name, row in self.state.nodes.rows.items()
        }

    def message(self, manifest):
        return self.messages(manifest)["n"]

    def scores(self, manifest):
        cycle = self.cycle(manifest)
        return self.plugin.score(cycle, cycle.nodes).tolist()
