"""Builds the parts that all scenarios share, so that no outcome depends on a tie or a race.

Every pod that can run requests one CPU, so a node is a number of slots. The workloads form tiers, by falling priority:

1. Fixed workloads, whose pods are never recreated on another node: bare or pinned pods, those that admission
   would refuse, and those of a Job that may not fail. They neither preempt nor are preempted.
2. A DaemonSet.
3. Movable workloads, with distinct priorities. Each may use every node that the one above it may use, and only the
   first may have anti-affinity. Each therefore ends up with the slots that those above it leave, wherever their pods
   land, and however often its own are preempted on the way.
4. At most one pod that would not survive a preemption. It runs on the first node, which every workload may use, and
   only where no slot is free, so the first pod that needs a slot takes this one.

In a scenario that is not `ranked`, nothing preempts, and the change moves the pods of only one workload.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any

from e2e.controlplane.nodes import node
from e2e.outcomes.scenario import SCENARIO_LABEL, Pool, Scenario, Workload, taint_of
from e2e.workloads.generate import manifest
from e2e.workloads.templates import Choices

if TYPE_CHECKING:
    from collections.abc import Sequence

    from e2e.controlplane.api import Object, Objects

FIXED, DAEMON, MOVABLE, LOWEST = 3000, 2000, 1000, 10  # priorities
MOVABLE_KINDS = ("Deployment", "Deployment", "Deployment", "StatefulSet", "StatefulSet", "Job")


class Draft:
    """A scenario under construction. `nodes` are those for general use, and `free` has their free slots."""

    def __init__(self, seed: int, change: str, *, ranked: float, extra_node: bool = False) -> None:
        """`ranked` is the probability of distinct priorities. An extra node is tainted and left empty."""
        self.seed, self.change = seed, change
        self.rng = Choices(seed)
        self.ranked = self.chance(ranked)
        namespace = f"s{seed}"
        self.nodes = tuple(f"{namespace}-n{index}" for index in range(self.rng.randint(2, 4)))
        extra = (f"{namespace}-extra",) if extra_node else ()
        tainted = self.nodes[-1:] if self.chance(0.3) else ()
        self.pool = Pool(namespace, self.nodes + extra, frozenset(tainted + extra))
        self.free: Counter[str] = Counter()
        self.workloads: list[Workload] = []
        self.policies: Objects = []
        self.deleted_classes: list[str] = []
        self.features = {"taint"} if tainted else set()

    def chance(self, probability: float) -> bool:
        """Return True with this probability."""
        return self.rng.random() < probability

    @property
    def is_full(self) -> bool:
        """Whether no node for general use has a free slot."""
        return not any(self.free[name] for name in self.nodes)

    def leave_free(self, low: int, high: int) -> None:
        """Give each node between `low` and `high` free slots."""
        for name in self.nodes:
            self.free[name] = self.rng.randint(low, high)

    def add(self, name: str, kind: str, priority: int, eligible: Sequence[str], **fields: Any) -> Workload:
        """Add a workload. Its priority applies only in a ranked scenario."""
        value = priority if self.ranked else None
        workload = Workload(pool=self.pool, name=name, kind=kind, priority=value, eligible=tuple(eligible), **fields)
        if kind == "StatefulSet":
            workload.spec["podManagementPolicy"] = self.rng.one("OrderedReady", "Parallel")
        self.workloads.append(workload)
        return workload

    def add_movable(self, rank: int, eligible: Sequence[str], kinds: Sequence[str] = MOVABLE_KINDS) -> Workload:
        """Add a movable workload with running pods. Rank 0 has the highest priority."""
        kind = self.rng.choice(kinds)
        # A Job doubles its delay with each lost pod, from 10 s.
        count = 1 if kind in ("Job", "Pod") else self.rng.randint(1, 4)
        workload = self.add(f"app{rank}", kind, MOVABLE - 100 * rank, eligible)
        workload.anti_affinity = rank == 0 and kind != "Pod" and self.chance(0.3)
        if workload.anti_affinity:
            workload.placement = self.rng.sample(eligible, min(count, len(eligible)))
        else:
            workload.placement = self.rng.choices(eligible, k=count)
        return workload

    def add_movables(self, kinds: Sequence[str] = MOVABLE_KINDS) -> list[Workload]:
        """Add one to three movable workloads, and return them by falling priority."""
        total = len(self.nodes)
        widths = sorted(self.rng.one(total, total, self.rng.randint(1, total)) for _ in range(self.rng.randint(1, 3)))
        return [self.add_movable(rank, self.nodes[:width], kinds) for rank, width in enumerate(widths)]

    def add_daemon_set(self) -> Workload:
        """Add a DaemonSet that runs on all nodes, or on all but the last."""
        eligible = self.rng.one(self.nodes, self.nodes[:-1])
        return self.add("agent", "DaemonSet", DAEMON, eligible, placement=list(eligible))

    def add_fixed(self, on: str) -> None:
        """Add a workload with one pod on this node, which cannot move to another."""
        if self.chance(0.5):
            self._add_irreplaceable("fixed", FIXED, on)
            return
        workload = self.add("fixed", self.rng.choice(MOVABLE_KINDS), FIXED, (on,), placement=[on], preempts=False)
        pin = self.rng.one("nodeName", "selector", "selector and tolerations")
        workload.node_name = on if pin == "nodeName" else ""
        workload.tolerates_all = pin == "selector and tolerations"

    def _add_irreplaceable(self, name: str, priority: int, on: str) -> None:
        """Add a workload with one pod on this node, which is not recreated."""
        reason = self.rng.one("bare", "bare", "deleted class", "quota", "backoffLimit 0")
        kind = {"bare": "Pod", "backoffLimit 0": "Job"}.get(reason) or self.rng.choice(MOVABLE_KINDS)
        workload = self.add(name, kind, priority, self.nodes, placement=[on], preempts=False)
        if reason == "deleted class":
            self.delete_class(workload)
        elif reason == "quota":
            self.add_quota(workload, 0)
        elif reason == "backoffLimit 0":
            workload.spec["backoffLimit"] = 0
            self.features.add(reason)

    def add_pressure(self, lowest: Workload, *, victim: bool = True, waiting: bool = True) -> None:
        """In a full, ranked scenario, sometimes add an irreplaceable victim, or replicas that wait for a slot."""
        if not (self.ranked and self.is_full):
            return
        if victim and self.chance(0.35):
            self._add_irreplaceable("victim", LOWEST, self.nodes[0])
            self.features.add("irreplaceable victim")
        elif waiting and not lowest.anti_affinity and self.chance(0.5):
            lowest.unplaced = self.rng.randint(1, 2)
            self.features.add("pending before")

    def add_bystanders(self, *, fixed: float = 0.3, daemon_set: float = 0.3) -> None:
        """Add, with these probabilities, workloads that the change is not about."""
        if self.chance(fixed):
            self.add_fixed(self.rng.choice(self.nodes))
        if self.chance(daemon_set):
            self.add_daemon_set()
        if self.chance(0.2):
            self.add("unplaceable", "Deployment", LOWEST - 1, (), unplaced=1)
            self.features.add("pending before")

    def delete_class(self, workload: Workload) -> None:
        """Delete a workload's PriorityClass after its pods have started."""
        workload.priority = workload.priority or 0
        self.deleted_classes.append(workload.class_name)
        self.features.add("deleted class")

    def add_quota(self, workload: Workload, pods: int) -> None:
        """Limit one workload to this many pods. A quota that two workloads share would be a race."""
        spec: Object = {}
        if self.ranked or self.chance(0.5) or pods == 0:
            workload.priority = workload.priority or 0
            scope = {"scopeName": "PriorityClass", "operator": "In", "values": [workload.class_name]}
            spec["scopeSelector"] = {"matchExpressions": [scope]}
        else:
            pods += sum(other.replicas for other in self.workloads if other.name != workload.name)
        spec["hard"] = {self.rng.one("pods", "requests.cpu"): str(pods)}
        metadata = {"namespace": self.pool.namespace}
        self.policies.append(manifest("ResourceQuota", workload.name, metadata=metadata, spec=spec))
        self.features.add("quota")

    def add_budget(self, workload: Workload, disruptions: int) -> None:
        """Add a PodDisruptionBudget that allows this many disruptions while all replicas run."""
        disruptions = min(disruptions, workload.replicas)
        limits: Objects = [{"minAvailable": workload.replicas - disruptions}]
        if workload.kind in ("Deployment", "StatefulSet"):
            percent = f"{100 * disruptions // workload.replicas}%"
            limits += [{"maxUnavailable": disruptions}, {"maxUnavailable": percent}]
        spec = {"selector": {"matchLabels": {"app": workload.name}}, **self.rng.choice(limits)}
        name, metadata = f"{workload.name}-{len(self.policies)}", {"namespace": self.pool.namespace}
        self.policies.append(
            manifest("PodDisruptionBudget", name, apiVersion="policy/v1", metadata=metadata, spec=spec)
        )
        self.features.add("budget")

    def finish(self, *, target: str = "", changed: Workload | None = None) -> Scenario:
        """Return the scenario. Each node gets the slots of its pods, and its free ones."""
        slots = self.free + Counter(name for workload in self.workloads for name in workload.placement)
        nodes = [
            node(
                name,
                cpu=f"{slots[name] * 1000 + 500}m",
                labels={SCENARIO_LABEL: self.pool.namespace},
                taints=[taint_of(name)] if name in self.pool.tainted else (),
            )
            for name in self.pool.nodes
        ]
        existing = [each for workload in self.workloads for each in workload.classes()]
        applied = [*(each for each in changed.classes() if each not in existing), changed.manifest()] if changed else []
        for workload in (*self.workloads, *filter(None, [changed])):
            self.features.update(_features(workload))
        return Scenario(
            seed=self.seed,
            change=self.change,
            namespace=self.pool.namespace,
            nodes=nodes,
            workloads=self.workloads,
            policies=self.policies,
            deleted_classes=self.deleted_classes,
            target=target,
            applied=applied,
            features=frozenset(self.features),
        )


def _features(workload: Workload) -> list[str]:
    flags = {
        "anti-affinity": workload.anti_affinity,
        "nodeName": workload.node_name,
        "tolerates all": workload.tolerates_all,
        "selector": not workload.pool.tainted.union(workload.eligible).issuperset(workload.pool.nodes),
    }
    variant = workload.spec.get("podManagementPolicy") or workload.spec.get("strategy", {}).get("type")
    return [*filter(None, [workload.kind, variant]), *(name for name, present in flags.items() if present)]
