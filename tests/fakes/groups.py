"""Sample views of a pod group and its queues, and a decisions API provider that serves them."""

from __future__ import annotations

from scheduler.explain.views import Blocker, Excess, GroupExplanation, GroupHelp, Members, QueueList, QueueView
from tests.fakes.decisions import FakeDecisions

TIME = "2026-01-01T00:00:00Z"
QUEUE = QueueView(
    name="research",
    state="Open",
    weight=2,
    share=0.5,
    deserved={"cpu": 4000, "memory": 512 * 2**30, "nvidia.com/gpu": 8},
    allocated={"cpu": 2000, "memory": 128 * 2**30},
    pending={"cpu": 5000, "memory": 384 * 2**30, "nvidia.com/gpu": 8},
    capability={"cpu": 4000},
    groups={"Inqueue": 1, "Running": 1},
    waiting=("ml/train",),
)
QUEUES = QueueList(time=TIME, queues=(QueueView(name="default", state="Open", parent="root", weight=1), QUEUE))
GROUP = GroupExplanation(
    time=TIME,
    group="ml/train",
    result="Unschedulable",
    sentence="ml/train cannot start: 0 of the 5 members it needs can be placed",
    phase="Inqueue",
    min_member=5,
    queue=QUEUE,
    blockers=(
        Blocker(
            plugin="proportion",
            limit="capability",
            queue="research",
            sentence="queue research would exceed its capability: CPU 7 needed, 4 allowed",
            excess=(Excess(resource="cpu", needed=7000, allowed=4000),),
        ),
    ),
    members=(Members(state="Unschedulable", count=5, pods=tuple(f"ml/w-{i}" for i in range(5)), reason="2/5 tasks"),),
    helps=(GroupHelp(kind="removePods", sentence="removing shop/web-1"),),
    tried=3,
)


class FakeGroups(FakeDecisions):
    has_groups = True

    async def queues(self):
        return QUEUES

    async def pod_group(self, namespace, name):
        return GROUP if f"{namespace}/{name}" == GROUP.group else None


MANIFESTS = """
{apiVersion: v1, kind: Node, metadata: {name: n0}, status: {allocatable: {cpu: "8", memory: 8Gi, pods: "10"}}}
---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: q}, spec: {capability: {cpu: "1"}}}
---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: PodGroup, metadata: {name: g}, spec: {minMember: 1, queue: q}}
---
apiVersion: v1
kind: Pod
metadata: {name: g0, annotations: {scheduling.k8s.io/group-name: g}}
spec: {schedulerName: volcano, containers: [{name: c, image: i, resources: {requests: {cpu: "3"}}}]}
"""


def write_manifests(folder):
    """Write a cluster whose group g exceeds the capability of queue q, and return the path."""
    path = folder / "cluster.yaml"
    path.write_text(MANIFESTS)
    return str(path)
