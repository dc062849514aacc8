"""An engine on a cluster state, without a scheduler or an event loop."""

import json
from typing import Any

from scheduler.api.kinds import Kind
from scheduler.api.volcano import GROUP_NAME, TASK_SPEC
from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.cache import JobCache
from scheduler.volcano.engine import Engine
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.model.result import SessionResult
from tests.builders import PodBuilder, node, pod, state
from tests.plugins.harness import handle


def member(name: str, cpu: str = "1", *, on: str = "", role: str = "") -> PodBuilder:
    """Return a pod of the group named by its first letter, running if it has a node."""
    built = pod(name).scheduler("volcano").merge("metadata.annotations", {GROUP_NAME: name[0], TASK_SPEC: role})
    built = built.cpu(cpu) if cpu else built
    return built.on(on).set("status.phase", "Running") if on else built


def names(decisions: dict[str, Any]) -> list[str]:
    """Return the pods' names in the order of the decisions."""
    return [key.removeprefix("default/") for key in decisions]


class Bench:
    """Nodes n0, n1, ... with the given CPUs, and the default queue."""

    def __init__(self, *cpus: int, name: str = "volcano") -> None:
        self.state = state(node(f"n{index}").capacity(cpu=str(cpu)) for index, cpu in enumerate(cpus))
        self.cache = JobCache(self.state, name)
        self.queue("default")

    def put(self, kind: Kind[Any], metadata: dict[str, Any], **fields: Any) -> None:
        self.state.set_object(kind.key, kind.stored({"metadata": metadata, **fields}))
        self.cache.refresh()

    def queue(self, name: str, /, **spec: Any) -> None:
        self.put(QUEUES, {"name": name}, spec=spec, status={"state": "Open"})

    def group(self, name: str, least: Any, *pods: PodBuilder, **spec: Any) -> None:
        self.put(POD_GROUPS, {"name": name, "namespace": "default"}, spec={"minMember": least, **spec})
        self.add(*pods)

    def add(self, *pods: PodBuilder) -> None:
        for built in (each.build() for each in pods):
            info = self.state.info(built)
            if info.node_name:
                self.state.set_pod(info)
            self.cache.set_pod(built, info)

    def engine(
        self, actions: str = "enqueue, allocate, backfill", tiers: str = "gang predicates", **more: Any
    ) -> Engine:
        """Build an engine. In `tiers`, spaces separate plugins and "|" separates tiers."""
        plugins = [{"plugins": [{"name": name} for name in tier.split()]} for tier in tiers.split("|")]
        conf = parse_conf(json.dumps({"actions": actions, "tiers": plugins, **more}))
        return Engine(conf, handle(self.state), self.cache.name, self.cache)

    def run(self, *conf: str, **more: Any) -> SessionResult:
        result = self.engine(*conf, **more).run_session()
        assert not result.errors
        return result

    def accounts(self) -> object:
        """Return everything that a session changes temporarily."""
        jobs = {key: (job.counts(), job.allocated, job.group, job.phase) for key, job in self.cache.jobs.items()}
        return jobs, set(self.state.pods), dict(self.cache.queues), dict(self.cache.tasks), self.cache.version
