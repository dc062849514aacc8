"""Generates a scenario for each type of change. `draft.py` has the rules that make its outcome unique."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from e2e.outcomes.draft import LOWEST, MOVABLE, MOVABLE_KINDS, Draft
from e2e.outcomes.scenario import APPLY, CHANGES, DRAIN, NODE_LOSS, PRIORITY, ROLLOUT, SCALE

if TYPE_CHECKING:
    from collections.abc import Callable

    from e2e.outcomes.scenario import Scenario, Workload

_OVERSIZED = 64  # CPUs


def scenario(seed: int) -> Scenario:
    """Return the scenario of a seed. Consecutive seeds take the types of change in turn."""
    change = CHANGES[seed % len(CHANGES)]
    return _GENERATORS[change](seed, change)


def _choose(draft: Draft, movables: list[Workload]) -> Workload:
    """Return the workload to change. Without ranks it may have a high priority, but never preempts."""
    chosen = draft.rng.choice(movables)
    if not draft.ranked and draft.chance(0.3):
        chosen.priority, chosen.preempts = MOVABLE, False
        draft.features.add("preemptionPolicy Never")
    return chosen


def _protect(draft: Draft, workloads: list[Workload]) -> None:
    """Add budgets, which change the order of preemptions but cannot prevent one."""
    for workload in workloads:
        if draft.chance(0.2):
            draft.add_budget(workload, draft.rng.randint(0, 1))


def _apply(seed: int, change: str) -> Scenario:
    """Create a workload or a bare pod."""
    draft = Draft(seed, change, ranked=0.6)
    rng = draft.rng
    draft.leave_free(*rng.one((0, 0), (0, 0), (0, 1), (0, 1), (1, 3)))
    movables = draft.add_movables()
    is_daemon_set = draft.chance(0.2)
    draft.add_bystanders(daemon_set=0 if is_daemon_set else 0.3)
    new = draft.add_daemon_set() if is_daemon_set else _choose(draft, movables)
    draft.workloads.remove(new)
    new.placement, new.unplaced = [], new.replicas
    if others := [each for each in movables if each is not new]:
        draft.add_pressure(others[-1])
        _protect(draft, others)
    if is_daemon_set:
        return draft.finish(changed=new)
    if draft.chance(0.15):
        new.kind, new.unplaced = "Pod", 1
        new.spec.clear()
    elif new.kind == "Job" or new.anti_affinity:
        new.unplaced = rng.randint(1, 4)
    if draft.chance(0.25):
        draft.add_quota(new, max(1, new.replicas + rng.randint(-1, 1)))
    elif not new.anti_affinity and draft.free[draft.nodes[0]] >= new.replicas and draft.chance(0.3):
        new.node_name = draft.nodes[0]  # It must fit, because a hollow kubelet admits every pod.
    return draft.finish(changed=new)


def _scale(seed: int, change: str) -> Scenario:
    """Change the replicas of a workload, or the parallelism of a Job."""
    draft = Draft(seed, change, ranked=0.6)
    rng = draft.rng
    draft.leave_free(*rng.one((0, 0), (0, 0), (0, 1), (1, 3)))
    movables = draft.add_movables()
    draft.add_bystanders()
    draft.add_pressure(movables[-1])
    _protect(draft, movables)
    scaled = _choose(draft, movables)
    replicas = max(0, scaled.replicas + rng.one(-2, -1, 1, 1, 2, 2, 3))
    if draft.chance(0.25):
        draft.add_quota(scaled, scaled.replicas + rng.randint(0, 2))
    elif not scaled.unplaced and draft.chance(0.15):
        draft.delete_class(scaled)
    return draft.finish(changed=replace(scaled, placement=[], unplaced=replicas))


def _set_strategy(draft: Draft, workload: Workload) -> bool:
    """Choose an update strategy. Return whether it starts each new pod before it deletes an old one."""
    rng = draft.rng
    if workload.kind == "Deployment" and draft.chance(0.25):
        workload.spec["strategy"] = {"type": "Recreate"}
        return False
    if workload.kind == "StatefulSet":
        rolling = rng.some(0.25, partition=rng.randrange(workload.replicas))
        if workload.spec["podManagementPolicy"] == "Parallel":
            rolling |= rng.some(0.4, maxUnavailable=2)
    else:
        limits = [(1, 0), (1, 0), (0, 1), (0, 2), (2, 0)]
        if workload.kind == "Deployment":
            limits += [(1, 1), ("25%", "25%"), ("50%", "50%")]
        rolling = dict(zip(("maxSurge", "maxUnavailable"), rng.choice(limits), strict=True))
    field = "strategy" if workload.kind == "Deployment" else "updateStrategy"
    workload.spec[field] = {"type": "RollingUpdate", "rollingUpdate": rolling}
    return rolling.get("maxUnavailable") == 0


def _rollout(seed: int, change: str) -> Scenario:
    """Change a template: only its image, or also its node or its request."""
    draft = Draft(seed, change, ranked=0.55, extra_node=True)
    rng = draft.rng
    draft.leave_free(*rng.one((0, 0), (0, 0), (0, 1)))
    movables = draft.add_movables([kind for kind in MOVABLE_KINDS if kind != "Job"])
    is_daemon_set = draft.chance(0.2)
    draft.add_bystanders(daemon_set=0 if is_daemon_set else 0.3)
    old = draft.add_daemon_set() if is_daemon_set else _choose(draft, movables)
    surges_first = _set_strategy(draft, old)
    # A slot that an old pod frees would race with the victim's slot, and old pending pods would race with new ones.
    needs_victim = surges_first and not old.anti_affinity and not is_daemon_set
    draft.add_pressure(movables[-1], victim=needs_victim, waiting=old is not movables[-1])
    _protect(draft, movables)
    if not is_daemon_set and draft.chance(0.3):
        draft.add_quota(old, old.replicas + rng.one(0, 0, 1))
    new = replace(old, image="example.com/app:2")
    if draft.chance(0.2):
        new.cpu = _OVERSIZED
    elif not is_daemon_set and draft.chance(0.35):
        # No old pod runs on the extra node, so the order of their deletion does not matter.
        new.eligible = draft.pool.nodes[-1:]
        draft.free[new.eligible[0]] = rng.randint(0, old.replicas)
    return draft.finish(changed=new)


def _priority(seed: int, change: str) -> Scenario:
    """Give a new PriorityClass to a new or a pending workload, whose only node is full.

    Most pods of each other workload run on the last node that the one above it may use, so that preemptions form a
    chain. Only the last node may have free slots.
    """
    draft = Draft(seed, change, ranked=1)
    rng, nodes = draft.rng, draft.nodes
    draft.free[nodes[-1]] = rng.one(0, 1, 2, 3, 4)
    movables = [draft.add_movable(rank, nodes[: rank + 1]) for rank in range(1, len(nodes))]
    for workload in movables:
        others = (rng.one(name, workload.eligible[-2]) for name in workload.placement[1:])
        workload.placement = [workload.eligible[-2], *others]
    draft.add_bystanders()
    draft.add_pressure(movables[-1])
    _protect(draft, movables)
    for workload in movables:
        if draft.chance(0.15):
            draft.add_quota(workload, workload.replicas)
    kind = rng.one(*MOVABLE_KINDS, "Pod")
    urgent = draft.add("urgent", kind, MOVABLE, nodes[:1], unplaced=1 if kind == "Pod" else rng.one(1, 1, 2, 3))
    new = replace(urgent)
    if kind == "Deployment" and draft.chance(0.6):
        urgent.priority = None
        _set_strategy(draft, urgent)
        draft.features.add("pending before")
    else:
        draft.workloads.remove(urgent)
    return draft.finish(changed=new)


def _evacuate(seed: int, change: str) -> Scenario:
    """Drain or delete a node."""
    draft = Draft(seed, change, ranked=0.65)
    rng = draft.rng
    movables = draft.add_movables()
    first = movables[0] if draft.ranked else rng.choice(movables)
    target = rng.choice(first.placement)
    if not draft.ranked:
        for workload in movables:
            if workload is not first:
                workload.placement = [name for name in workload.placement if name != target]
    displaced = sum(workload.placement.count(target) for workload in movables)
    has_room = draft.chance(0.7)
    draft.leave_free(*((displaced, displaced) if has_room else rng.one((0, 0), (0, 0), (0, 1))))
    draft.add_bystanders(fixed=0, daemon_set=0.4)
    if draft.chance(0.4):
        draft.add_fixed(rng.one(target, rng.choice(draft.nodes)))
    if change == DRAIN and draft.is_full and draft.chance(0.3):
        # Its replacement fits only on the drained node.
        draft.add("tolerant", "Deployment", LOWEST, draft.nodes, placement=[target], tolerates_all=True)
    else:
        draft.add_pressure(movables[-1])
    for workload in movables:
        if workload.replicas and draft.chance(0.5 if change == DRAIN else 0.2):
            # The eviction of a pod would race with the preemption of its siblings, unless the budget allows none.
            draft.add_budget(workload, rng.one(0, 1, 1, 1, 1, 1, 1, 2) if has_room or workload is first else 0)
            if draft.chance(0.08):
                draft.add_budget(workload, 1)  # The API server refuses to evict a pod with two budgets.
    if draft.chance(0.2):
        draft.add_quota(first, first.replicas)
    return draft.finish(target=target)


_GENERATORS: dict[str, Callable[[int, str], Scenario]] = {
    APPLY: _apply,
    SCALE: _scale,
    ROLLOUT: _rollout,
    DRAIN: _evacuate,
    NODE_LOSS: _evacuate,
    PRIORITY: _priority,
}
