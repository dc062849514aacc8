"""A Volcano profile with shortcuts for its explanations."""

from scheduler.app.explain_backend import LiveDecisions
from scheduler.explain.steps import in_one_go
from scheduler.volcano.explain.explainer import GroupExplainer
from tests.cycle.group.rig import CONF, GroupRig, member

HIERARCHY = CONF.replace("proportion", "capacity, enableHierarchy: true")


class ExplainRig(GroupRig):
    def __init__(self, *cpus, conf=CONF):
        super().__init__(*cpus, conf=conf)
        self.api = LiveDecisions(self.scheduler, None, leads=lambda: True, synced=lambda: True)

    def explain(self, name="g", **options):
        return in_one_go(GroupExplainer(self.scheduler, self.runner, **options).group(f"default/{name}"))

    def helps(self, name="g"):
        return {one.kind: one.change for one in self.explain(name).helps}

    def add_running(self, name, size, **spec):
        self.add_gang(name, size, **spec)
        self.put(*(member(name, index).on("n0").set("status.phase", "Running") for index in range(size)))

    async def starts(self, name="g"):
        """Run a real session, and return whether a member of the gang is bound."""
        await self.turn()
        return any(pod.startswith(name) for pod in self.bound())
