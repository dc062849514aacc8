"""Generates scenarios. The steps depend on the seed and on the state that kube-scheduler reaches.

To keep the outcome independent of timing, a step has at most one write that can change a decision, and at most one
group or pod waits for room when room appears.
"""

from __future__ import annotations

import random
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from e2e.gangs.lane import pending
from e2e.gangs.manifests import HOST, ZONE

if TYPE_CHECKING:
    from collections.abc import Callable

    from e2e.gangs.lane import Write
    from e2e.gangs.observer import State

GATES = ("GenericWorkload", "TopologyAwareWorkloadScheduling")
UNREACHABLE = 99
"""A minCount that holds a group back."""
_ENOUGH_STEPS = 7
_MOST_STEPS = 14


@dataclass(frozen=True, kw_only=True)
class Theme:
    """What a scenario draws from. `fill` is the share of CPU that is taken at the start."""

    name: str
    fill: float = 0.3
    priorities: tuple[str, ...] = ("low",)
    rules: tuple[str, ...] = ("",)
    surplus: tuple[int, ...] = (0, 0, 1)
    flaws: tuple[str, ...] = ()
    topologies: tuple[str, ...] = ("",)
    budgets: bool = False
    plain_preemptor: bool = False

    @property
    def gates(self) -> tuple[str, ...]:
        """The scheduler's feature gates."""
        return GATES if any(self.topologies) else GATES[:1]


_RULES = ("apart", "together", "near", "spread", "scattered")
_FLAWS: dict[str, dict[str, Any]] = {
    "priority": {"priority": "middle"},
    "policy": {"priority": "patient"},
    "gated": {"gated": True},
    "foreign": {"rule": "foreign"},
    "nowhere": {"rule": "nowhere"},
}
THEMES = (
    Theme(name="capacity", fill=0.6),
    Theme(name="surplus", fill=0.5, surplus=(1, 2, 3)),
    Theme(name="affinity", rules=_RULES),
    Theme(name="invalid", flaws=tuple(_FLAWS)),
    Theme(name="preemption", fill=0.9, priorities=("middle", "high", "top"), rules=("", "", *_RULES)),
    Theme(name="budgets", fill=1.0, priorities=("high",), budgets=True),
    Theme(name="victims", fill=1.0, priorities=("high", "patient"), plain_preemptor=True),
    Theme(name="topology", topologies=(ZONE, ZONE, HOST, ""), surplus=(0, 1, 2)),
    Theme(name="topology-preemption", fill=0.9, topologies=(ZONE,), priorities=("high", "top")),
)


def theme(seed: int) -> Theme:
    """Return the theme of a seed. Themes take turns."""
    return THEMES[(seed - 1) % len(THEMES)]


class Scenario:
    """Plays one seed through `step`, which applies writes and returns the state at rest."""

    def __init__(self, seed: int, step: Callable[[list[Write]], State]) -> None:
        self._random, self._theme, self._apply = random.Random(seed), theme(seed), step
        self._turn = (seed - 1) // len(THEMES)
        self._ranks = self._random.sample(range(1, 16), 15)
        self._writes: list[Write] = []
        self._state: State = {}
        self._counts = dict.fromkeys(("n", "g", "p", "step"), 0)

    def play(self) -> None:
        """Fill a cluster, then submit groups until one stays pending or there are enough steps."""
        self._fill([self._node() for _ in range(self._random.randint(3, 4))])
        if self._theme.plain_preemptor:
            self._step()
            self._pod(cpu=self._random.randint(2, 3), priority="top")
            self._step()
            while self._finish_victim():
                pass
        while self._counts["step"] < _ENOUGH_STEPS and not pending(self._state):
            self._episode()

    def _step(self) -> None:
        writes, self._writes = self._writes, []
        self._state = self._apply(writes)
        self._counts["step"] += 1

    def _name(self, prefix: str) -> str:
        self._counts[prefix] += 1
        return f"{prefix}{self._counts[prefix]}"

    def _node(self) -> tuple[str, int]:
        name = self._name("n")
        number = self._counts["n"]
        # Equal sizes would make placements tie.
        cpu = (3, 4, 5, 7, 6, 8, 9)[(number - 1) % 7] if any(self._theme.topologies) else self._random.randint(3, 5)
        zone = None if number == 4 and self._random.random() < 0.3 else "abab"[number % 4] if number < 5 else "c"
        memory = {"memory": (8, 64, 12, 128, 24, 10, 40)[(number - 1) % 7]} if any(self._theme.topologies) else {}
        self._writes.append(("node", name, {"cpu": cpu, "zone": zone, "rank": self._ranks.pop(), **memory}))
        return name, cpu

    def _pod(self, **arguments: Any) -> str:
        name = self._name("p")
        self._writes.append(("pod", name, {key: value for key, value in arguments.items() if value}))
        return name

    def _fill(self, nodes: list[tuple[str, int]]) -> None:
        """Create running pods: plain ones, and members of a group of each disruption mode."""
        owners = {"": "low"}
        for mode in ("single", "all"):
            owners[mode] = self._random.choice(("low", "low", "middle"))
            self._writes.append(("group", mode, {"priority": owners[mode], "count": 1, "disruption": mode}))
        for node, size in nodes:
            room = min(size, round(size * self._theme.fill + self._random.uniform(-0.4, 0.4)))
            while room > 0:
                cpu, group = min(room, self._random.randint(1, 3)), self._random.choice(list(owners))
                self._pod(cpu=cpu, priority=owners[group], group=group, node=node)
                room -= cpu
        if self._theme.budgets:
            for app in self._random.sample(("plain", "single", "all"), 2):
                self._writes.append(("budget", app, {"app": app, "allowed": self._random.randint(0, 1)}))

    def _episode(self) -> None:
        """Submit a group, then help it until it is bound."""
        pick, drawn = self._random.choice, self._theme
        name, priority = self._name("g"), pick(drawn.priorities)
        turn = self._turn + self._counts["g"]
        count = pick((2, 2, 3, 3, 4, 0))
        group = {"priority": priority, "count": count, "disruption": pick(("single", "all"))}
        group["topology"] = pick(drawn.topologies)
        member = {"group": name, "priority": priority, "rule": drawn.rules[turn % len(drawn.rules)]}
        cpus = pick(((1,), (2,), (2,), (1, 2, 3)))
        members = [{**member, "cpu": pick(cpus)} for _ in range((count or 2) + pick(drawn.surplus))]
        flaw = drawn.flaws[turn % len(drawn.flaws)] if drawn.flaws else ""
        if flaw == "policy":
            for each in (group, *members):
                each["priority"] = "high"
        if flaw:
            members[-1] = {**members[-1], **_FLAWS[flaw]}
        last = self._submit(name, group, members)
        if flaw:
            self._writes.append(("ungate" if flaw == "gated" else "delete", last, {}))
            self._step()
        self._help(name, count, members[0])

    def _submit(self, name: str, group: dict[str, Any], members: list[dict[str, Any]]) -> str:
        """Create a group and its members in some order, and return the last member's name.

        kube-scheduler queues members one by one, and can try the group in between. A minCount that is too high or a
        scheduling gate therefore holds the group back until the last write.
        """
        group = {key: value for key, value in group.items() if value}
        count = group.get("count", 0)
        members_first = self._random.random() < 0.5
        if members_first and count:
            names = [self._pod(**each) for each in members]
            self._step()
            self._writes += [("group", name, {**group, "count": UNREACHABLE}), ("resize", name, {"count": count})]
        elif members_first:
            self._pod(**members[0])
            self._step()
            self._writes.append(("group", name, group))
            self._step()
            names = [self._pod(**members[-1])]
        elif len(members) == count:
            self._writes.append(("group", name, group))
            early = self._random.randrange(count)
            names = [self._pod(**each) for each in members[:early]]
            self._step()
            names += [self._pod(**each) for each in members[early:]]
        else:
            self._writes.append(("group", name, group))
            self._step()
            names = [self._pod(**members[0], gated=True), *(self._pod(**each) for each in members[1:])]
            self._writes.append(("ungate", names[0], {}))
        self._step()
        return names[-1]

    def _help(self, name: str, count: int, member: dict[str, Any]) -> None:
        while (waiting := list(pending(self._state))) and self._counts["step"] < _MOST_STEPS:
            if self._finish_victim():
                continue
            running = sorted(key[4:] for key, pod in self._state.items() if "node" in pod)
            remedy = self._random.choice(("node", "node", "room", "resize", "resize", "member", "withdraw"))
            if remedy == "resize" and count > 1:
                count -= 1
                self._writes.append(("resize", name, {"count": count}))
            elif remedy == "room" and running:
                self._writes.append(("delete", self._random.choice(running), {}))
            elif remedy == "member":
                self._pod(**{**member, "cpu": 1})
            elif remedy == "withdraw":
                self._writes.append(("delete", self._random.choice(waiting), {}))
            else:
                self._node()
            self._step()

    def _finish_victim(self) -> bool:
        """Remove one terminating pod in a step of its own. Return whether there was one."""
        victims = sorted(key[4:] for key, pod in self._state.items() if "terminating" in pod)
        if victims:
            self._writes.append(("delete", self._random.choice(victims), {}))
            self._step()
        return bool(victims)
