"""Finds the nodes that can be emptied with few moves, and an order in which the schedulers place every replacement."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

from msgspec import UNSET

from scheduler.framework.explain.kubectl import shell_lines
from scheduler.simulate.findings import counted
from scheduler.simulate.plans.commands import cordons, drain
from scheduler.simulate.plans.plan import RUNS, Move, Plan, Step
from scheduler.simulate.plans.rules import node_obstacle
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    import random
    from collections.abc import Iterable

    from scheduler.api.objects import Pod
    from scheduler.framework.explain.kubectl import Command
    from scheduler.simulate.plans.rehearsal import Rehearsal
    from scheduler.simulate.plans.rules import PodRules
    from scheduler.simulate.progress import Progress

_ROUNDS: Final = 3
"""How often further nodes are tried. The verified order packs better than the search, which leaves room."""
_MAX_FAILURES: Final = 2
"""The number of failed simulations after which a node can be dropped. Before that, it is drained earlier."""
_EFFORT: Final = 20_000
"""The number of moves in simulations of whole plans after which no round starts, and a failure drops a node at once."""
_MAX_RUNS: Final = 20
_VERIFIED_MOVES: Final = 8_000
"""A plan must hold in as many consecutive simulations as make this many moves, from `RUNS` to `_MAX_RUNS`."""
_NEEDED: Final = "its room is needed for the pods of other nodes"


class Consolidation:
    """Plans which nodes to empty. All of them are cordoned first, so no pod moves twice."""

    def __init__(self, rehearsal: Rehearsal, rules: PodRules, chance: random.Random, progress: Progress) -> None:
        self._rehearsal, self._chance, self._progress = rehearsal, chance, progress
        self._pods = {name: rehearsal.pods_on(name) for _, name in rehearsal.world.nodes}
        self._stays: dict[str, str] = {}
        for (_, name), node in rehearsal.world.nodes.items():
            blocked = (f"{'/'.join(key_of(pod))} {why}" for pod in self._pods[name] if (why := rules.obstacle(pod)))
            if reason := node_obstacle(node) or next(blocked, ""):
                self._stays[name] = reason
        self._empty = [name for name, pods in self._pods.items() if not pods and name not in self._stays]
        self._candidates = [name for name, pods in self._pods.items() if pods and name not in self._stays]
        self._failures: Counter[str] = Counter()
        """The number of simulations of a whole plan in which each node could not be drained."""
        self._effort_left = _EFFORT
        self._dropped: set[str] = set()
        """The nodes that a verification removed from the plan. They are not tried again."""
        table = rehearsal.state.nodes
        largest = {name: int(table.allocatable[index].max(initial=0)) for name, index in table.resources.items()}
        self._sizes: dict[str, list[float]] = {}
        """The sizes of each node's pods, in falling order, as shares of the largest node."""
        for name, pods in self._pods.items():
            requests = (rehearsal.state.info(pod).usage.requests.items() for pod in pods)
            sizes = (sum(amount / (largest.get(key) or 1) for key, amount in each) for each in requests)
            self._sizes[name] = sorted(sizes, reverse=True)

    async def plan(self) -> Plan:
        """Return the plan. The rehearsal is left as it was."""
        rehearsal = self._rehearsal
        start = rehearsal.mark()
        rehearsal.cordon(self._empty)
        best: list[Step] = []
        runs = 0
        for _ in range(_ROUNDS):
            order = [step.node for step in best]
            if self._effort_left <= 0 or not (more := await self._choose(order)):
                break
            runs = runs or min(max(_VERIFIED_MOVES // self._count(more), RUNS), _MAX_RUNS)
            steps = await self._verified([*order, *more], runs)
            best = max(best, steps, key=lambda each: (len(each), -self._count(step.node for step in each)))
            self._stays |= {step.node: _NEEDED for step in steps}  # for those that `best` lacks in the end
        rehearsal.undo(start)
        for step in best:
            del self._stays[step.node]
        return self._result(best, runs)

    async def _choose(self, order: list[str]) -> list[str]:
        """Return the further nodes that can be drained after those of `order`.

        Nodes with fewer pods are tried first, and among those the fuller ones, whose pods need the most room.
        """
        rehearsal, chosen = self._rehearsal, []
        excluded = {*order, *self._dropped}
        names = [name for name in self._candidates if name not in excluded]
        names.sort(key=lambda name: (len(self._pods[name]), -sum(self._sizes[name])))
        start = rehearsal.mark()
        rehearsal.cordon(order)
        for name in order:
            await rehearsal.move(self._pods[name])
        for done, name in enumerate(names):
            self._progress("trying nodes", done, len(names))
            mark = rehearsal.mark()
            if problem := await self._try(name):
                self._stays[name] = problem
                rehearsal.undo(mark)
            else:
                chosen.append(name)
        rehearsal.undo(start)
        return chosen

    async def _try(self, name: str) -> str:
        """Move a node's own pods, and then those that the search put there. Return why that fails, or ""."""
        rehearsal = self._rehearsal
        rehearsal.cordon([name])
        if problem := await rehearsal.move(self._pods[name]):
            return problem
        received = rehearsal.pods_on(name)
        return _NEEDED if received and await rehearsal.move(received) else ""

    async def _verified(self, order: list[str], runs: int) -> list[Step]:
        """Reorder and drop nodes until the plan holds in `runs` consecutive simulations, and return its steps."""
        steps: list[Step] = []
        passed = 0
        while passed < runs:
            # The nodes that have failed and those with large pods go first, while there is still room.
            order.sort(key=lambda name: (self._failures[name], self._sizes[name]), reverse=True)
            steps, failed = await self._run(order, f"verifying the plan ({passed + 1} of {runs})")
            passed = 0 if failed else passed + 1
            self._failures.update(failed.keys())
            self._effort_left -= self._count(order)
            stuck = [name for name in failed if self._failures[name] >= _MAX_FAILURES or self._effort_left <= 0]
            # A node that stays also offers its room, which may be enough for the other half.
            for name in sorted(stuck, key=lambda each: -len(self._pods[each]))[: (len(stuck) + 1) // 2]:
                order.remove(name)
                self._stays[name] = f"in some simulations of the plan, {failed[name]}"
                self._dropped.add(name)
        return steps

    async def _run(self, order: list[str], title: str) -> tuple[list[Step], dict[str, str]]:
        """Simulate a plan once. Return the steps that worked, and the problem of each other node."""
        rehearsal, steps, failed = self._rehearsal, [], {}
        start = rehearsal.mark()
        rehearsal.cordon(order)
        for done, name in enumerate(order):
            self._progress(title, done, len(order))
            mark, pods = rehearsal.mark(), self._pods[name]
            if problem := await rehearsal.move(self._chance.sample(pods, len(pods))):
                failed[name] = problem
                rehearsal.undo(mark)
            else:
                steps.append(Step(name, tuple(map(self._move, pods))))
        rehearsal.undo(start)
        return steps, failed

    def _count(self, names: Iterable[str]) -> int:
        """Return the number of pods that the drains of these nodes move."""
        return sum(len(self._pods[name]) for name in names)

    def _move(self, pod: Pod) -> Move:
        return Move("/".join(key_of(pod)), self._rehearsal.world.pods[key_of(pod)].spec.node_name)

    def _result(self, steps: list[Step], runs: int) -> Plan:
        world, empty, stays = self._rehearsal.world, tuple(self._empty), dict(sorted(self._stays.items()))
        used = counted(sum(map(bool, self._pods.values())), "node")
        moves = self._count(step.node for step in steps)
        summary = f"No plan was found that empties any of {used} in use."
        commands: list[Command] = []
        undo: list[Command] = []
        if steps:
            summary = f"{len(steps):,} of {used} in use can be emptied by moving {counted(moves, 'pod')}."
            commands, undo = cordons(world, [*(step.node for step in steps), *empty])
            commands += [one for step in steps for one in drain(world, step.node, self._pods[step.node])]
        return Plan(
            summary=summary,
            moves=moves,
            proven_minimum=UNSET,
            steps=tuple(steps),
            runs=runs if steps else 0,
            already_empty=empty,
            stays=stays,
            commands=shell_lines(commands),
            undo=shell_lines(undo),
        )
