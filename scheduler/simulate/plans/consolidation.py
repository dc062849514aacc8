"""Finds the nodes that can be emptied with few moves, and an order in which the schedulers place every replacement."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework.explain.kubectl import shell_lines
from scheduler.simulate.findings import counted
from scheduler.simulate.plans.commands import cordons, drain
from scheduler.simulate.plans.plan import RUNS, Move, Plan, Step
from scheduler.simulate.plans.rules import node_obstacle
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    import random

    from scheduler.api.objects import Pod
    from scheduler.simulate.plans.rehearsal import Rehearsal
    from scheduler.simulate.plans.rules import PodRules
    from scheduler.simulate.progress import Progress


_ROUNDS: Final = 3
"""How often further nodes are tried. The verified order packs better than the search, which leaves room."""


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
        self._fragile: set[str] = set()
        """The nodes that failed a verification. They are not tried again."""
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
        for _ in range(_ROUNDS):
            order = [step.node for step in best]
            if not (more := await self._choose(order)):
                break
            # Large pods go first, while there is still room for them.
            steps = await self._verified(sorted([*order, *more], key=self._sizes.__getitem__, reverse=True))
            best = max(best, steps, key=len)
            self._stays |= {step.node: "emptying it would keep another node in use" for step in steps}
        rehearsal.undo(start)
        for step in best:
            del self._stays[step.node]
        return self._result(best)

    async def _verified(self, order: list[str]) -> list[Step]:
        """Drop nodes until the plan holds in `RUNS` consecutive simulations, and return its steps."""
        steps: list[Step] = []
        passed = 0
        while passed < RUNS:
            steps, failed = await self._run(order, passed)
            passed = 0 if failed else passed + 1
            # A node that stays also offers its room, which may be enough for the other failed ones.
            for name in sorted(failed, key=lambda each: -len(self._pods[each]))[: (len(failed) + 1) // 2]:
                order.remove(name)
                self._stays[name] = f"in some simulations of the plan, {failed[name]}"
                self._fragile.add(name)
        return steps

    async def _choose(self, order: list[str]) -> list[str]:
        """Return the further nodes that can be drained after those of `order`, trying those with fewer pods first."""
        rehearsal, chosen = self._rehearsal, []
        excluded = {*order, *self._fragile}
        names = [name for name in self._candidates if name not in excluded]
        names.sort(key=lambda name: (len(self._pods[name]), sum(self._sizes[name])))
        start = rehearsal.mark()
        rehearsal.cordon(order)
        for name in order:
            await rehearsal.move(self._pods[name])
        for done, name in enumerate(names):
            self._progress("trying nodes", done, len(names))
            mark = rehearsal.mark()
            rehearsal.cordon([name])
            if problem := await rehearsal.move(rehearsal.pods_on(name)):
                self._stays[name] = problem
                rehearsal.undo(mark)
            else:
                chosen.append(name)
        rehearsal.undo(start)
        return chosen

    async def _run(self, order: list[str], number: int) -> tuple[list[Step], dict[str, str]]:
        """Simulate a plan once. Return the steps that worked, and the problem of each other node."""
        rehearsal, steps, failed = self._rehearsal, [], {}
        start = rehearsal.mark()
        rehearsal.cordon(order)
        for done, name in enumerate(order):
            self._progress(f"verifying the plan ({number + 1} of {RUNS})", done, len(order))
            mark, pods = rehearsal.mark(), self._pods[name]
            if problem := await rehearsal.move(self._chance.sample(pods, len(pods))):
                failed[name] = problem
                rehearsal.undo(mark)
            else:
                steps.append(Step(name, tuple(map(self._move, pods))))
        rehearsal.undo(start)
        return steps, failed

    def _move(self, pod: Pod) -> Move:
        return Move("/".join(key_of(pod)), self._rehearsal.world.pods[key_of(pod)].spec.node_name)

    def _result(self, steps: list[Step]) -> Plan:
        world, empty, stays = self._rehearsal.world, tuple(self._empty), dict(sorted(self._stays.items()))
        used = counted(sum(map(bool, self._pods.values())), "node")
        if not steps:
            return Plan(
                summary=f"No plan was found that empties any of {used} in use.", already_empty=empty, stays=stays
            )
        commands, undo = cordons(world, [*(step.node for step in steps), *empty])
        commands += [one for step in steps for one in drain(world, step.node, self._pods[step.node])]
        moves = sum(len(step.moves) for step in steps)
        return Plan(
            summary=f"{len(steps):,} of {used} in use can be emptied by moving {counted(moves, 'pod')}.",
            moves=moves,
            steps=tuple(steps),
            runs=RUNS,
            already_empty=empty,
            stays=stays,
            commands=shell_lines(commands),
            undo=shell_lines(undo),
        )
