"""Finds the fewest moves after which pending pods fit, and verifies them in simulations."""

from __future__ import annotations

import hashlib
from functools import cache, partial
from itertools import islice
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt
from msgspec.structs import replace

from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.api.objects import Pod
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.api.type_names import KUBERNETES_GANGS
from scheduler.cache.amounts import amounts
from scheduler.framework import names
from scheduler.framework.explain.kubectl import command, shell_lines
from scheduler.framework.explain.survey import Survey
from scheduler.framework.vector.node_match import SelectorMatch
from scheduler.simulate.findings import abbreviated, counted
from scheduler.simulate.gang_kinds import groups_of
from scheduler.simulate.group_report import RoomLimits
from scheduler.simulate.plans.commands import cordons, drain
from scheduler.simulate.plans.plan import RUNS, Move, Plan, Step
from scheduler.simulate.plans.room_devices import DeviceTrials
from scheduler.simulate.plans.room_search import Item, RoomSearch
from scheduler.simulate.plans.rules import node_obstacle
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.api.meta import Model
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.explain.kubectl import Command
    from scheduler.framework.runtime.profile import Profile
    from scheduler.simulate.plans.rehearsal import Rehearsal
    from scheduler.simulate.plans.room_devices import Claims
    from scheduler.simulate.plans.room_search import Arrangement
    from scheduler.simulate.plans.rules import PodRules
    from scheduler.simulate.progress import Progress

_LABEL: Final = "berth.dev/move"
_MAX_MOVES: Final = 64
_MAX_TRIALS: Final = 30
"""The number of arrangements that are simulated for each number of moves."""
_MAX_CUT_SHORT: Final = 8
"""The number of searches that may give up."""
_FIXED_FILTERS: Final = (names.NODE_UNSCHEDULABLE, names.TAINT_TOLERATION, names.NODE_AFFINITY, names.VOLUME_ZONE)
"""The filters whose verdicts no move changes."""
_UNSEARCHED: Final = {
    names.NODE_PORTS: "host ports",
    names.INTER_POD_AFFINITY: "pod affinity or anti-affinity",
    names.POD_TOPOLOGY_SPREAD: "topology spread",
    names.VOLUME_RESTRICTIONS: "volume conflicts",
    names.NODE_VOLUME_LIMITS: "volume limits",
}
"""The filters whose verdicts a move can change, but for which the search chooses no pods."""
_UNLIMITED: Final = 1 << 40


class RoomMaking:
    """Plans the moves that place all of `goal`, which are pending pods of the rehearsal's world.

    `given` are the input's objects. Only its running pods move, because a command must name their real node.
    """

    def __init__(
        self,
        rehearsal: Rehearsal,
        rules: PodRules,
        profiles: Mapping[str, Profile],
        goal: Sequence[Pod],
        given: Iterable[Model],
        limits: RoomLimits | None = None,
    ) -> None:
        self._limits = limits or RoomLimits()
        self._rehearsal, self._profiles, self._goal = rehearsal, profiles, goal
        running = {(key_of(pod), pod.spec.node_name) for pod in given if isinstance(pod, Pod)}
        table = rehearsal.state.nodes
        self._names = {row: name for name, row in table.rows.items()}
        self._size = max(self._names, default=0) + 1
        self._movable: list[list[Item]] = [[] for _ in range(self._size)]
        self._stays: dict[str, str] = {}
        self._devices = DeviceTrials(rehearsal.state)
        for row, name in self._names.items():
            if reason := node_obstacle(table.node(row)):
                self._stays[name] = reason
            for pod in () if reason else rehearsal.pods_on(name):
                if why := rules.obstacle(pod) if (key_of(pod), name) in running else "is not running there yet":
                    self._stays.setdefault(name, f"{'/'.join(key_of(pod))} {why}")
                else:
                    self._movable[row].append(self._item(pod, row))
        resources = max(table.resources.values()) + 1
        free = [*(table.allocatable - table.requested)[:resources], table.allowed_pods - table.pod_count]
        self._free = np.array(free)[:, : self._size].T
        todo = (self._item(pod, -1) for pod in goal)
        self._todo = tuple(sorted(todo, key=lambda item: (-item.amounts).tolist()))
        claims = [item.claims for items in (self._todo, *self._movable) for item in items if item.claims]
        # Without a device plugin, a node serves such a resource from its DRA devices.
        for index in {table.resources[name] for each in claims for name in each.backed if name in table.resources}:
            self._free[table.allocatable[index, : self._size] == 0, index] = _UNLIMITED
        self._sees_all = not claims or self._devices.are_local

    async def plan(self, title: str, progress: Progress) -> Plan:
        """Return the plan. It is a proven minimum if no arrangement with fewer moves has enough resources."""
        proven, problem, cut_short = self._sees_all, "", 0
        domains = self._topology_domains()
        for moves in range(_MAX_MOVES + 1):
            progress(f"searching for plans with {counted(moves, 'move')}", 0, None)
            search = RoomSearch(self._free, self._movable, self._devices, domains)
            found = (each for each in search.arrangements(self._todo, moves) if len(each) == len(self._todo) + moves)
            for arrangement in (arrangements := list(islice(found, _MAX_TRIALS if moves else 1))):
                steps, problem = await self._verify(arrangement) if moves else ([], self._refusal())
                if not problem:
                    return self._result(title, arrangement, steps, proven=proven)
            proven &= search.is_complete and not arrangements
            cut_short += search.cut_short
            if cut_short >= _MAX_CUT_SHORT or not (search.limited or search.cut_short):
                break
        if proven and not search.limited:
            return Plan(summary=f"No allowed moves make room for {title}.", stays=self._stays)
        reason = problem or ("the search reached its limits" if self._sees_all else "")
        summary = f"No plan was found that makes room for {title}{f': {reason}' if reason else ''}."
        if unsearched := self._unsearched():
            summary += f" The search does not move pods because of {' or '.join(unsearched)}, so a plan may exist."
        return Plan(summary=summary, stays=self._stays)

    def _refusal(self) -> str:
        """Return why the goal is pending although some nodes have its resources."""
        survey = self._survey(self._goal[0])
        if survey.refusal is not None:
            return survey.refusal.message
        others = sorted(survey.codes.keys() - {*_FIXED_FILTERS, names.NODE_RESOURCES_FIT})
        return f"nodes are rejected by {abbreviated(others)}" if others else "moves do not supply what it lacks"

    def _unsearched(self) -> list[str]:
        """Return the goal's obstacles that a move could remove, but that the search ignores."""
        rejecting = {name for pod in self._goal for name in self._survey(pod).codes}
        found = [words for name, words in _UNSEARCHED.items() if name in rejecting]
        found += self._limits.unsearched
        return found if self._sees_all else [*found, "devices that several nodes can use"]

    def _topology_domains(self) -> list[str | None]:
        """Return each row's value of the goal's topology key, None if it lacks one, and "" if there is no key."""
        if (domains := self._limits.domains) is not None:
            return [domains.get(self._names.get(row, "")) for row in range(self._size)]
        world = self._rehearsal.world
        groups = {(key_of(pod)[0], groups_of(pod).get(KUBERNETES_GANGS, "")) for pod in self._goal}
        stored = world.of(POD_GROUPS.resource.type).get(groups.pop()) if len(groups) == 1 else None
        if stored is None or not (key := POD_GROUPS.read(stored).topology_key):
            return [""] * self._size
        values = {row: world.nodes["", name].metadata.labels.get(key) for row, name in self._names.items()}
        return [values.get(row) for row in range(self._size)]

    def _item(self, pod: Pod, row: int) -> Item:
        info = self._info(pod)
        claims, column = self._devices.claims_of(pod, info), amounts(self._rehearsal.state.nodes, [info.usage])[:, 0]
        return Item(key_of(pod), row, np.append(column[:-3], 1), cache(partial(self._allowed, pod, claims)), claims)

    def _info(self, pod: Pod) -> PodInfo:
        return self._rehearsal.state.info(replace(pod, metadata=replace(pod.metadata, namespace=key_of(pod)[0])))

    def _survey(self, pod: Pod) -> Survey:
        # The Volcano profile has the same filters as the others.
        profile = self._profiles.get(pod.spec.scheduler_name) or next(iter(self._profiles.values()))
        return Survey(self._rehearsal.state, profile, self._info(pod).on(""))

    def _allowed(self, pod: Pod, claims: Claims | None) -> npt.NDArray[np.bool_]:
        survey = self._survey(pod)
        allowed = survey.live.copy()
        for name in survey.codes.keys() & _FIXED_FILTERS:
            allowed &= survey.codes[name] == 0
        for claim in claims.kept if claims else ():
            if (allocation := claim.status.allocation) and allocation.node_selector is not None:
                allowed &= SelectorMatch(compile_node_selector(allocation.node_selector)).mask(survey.cycle.nodes)
        return allowed[: self._size]

    def _closed(self, arrangement: Arrangement) -> list[str]:
        """Return the nodes that stay cordoned until all moves are done: the sources, and those of the goal."""
        return sorted({self._names[row if item.row < 0 else item.row] for item, row in arrangement})

    def _moves(self, arrangement: Arrangement) -> list[tuple[Pod, list[str]]]:
        """Return the pods to evict in order, each with the closed node that is opened for its replacement, if any."""
        closed, pods = self._closed(arrangement), self._rehearsal.world.pods
        moved = ((item, self._names[row]) for item, row in reversed(arrangement) if item.row >= 0)
        return [(pods[item.key], [target] if target in closed else []) for item, target in moved]

    async def _verify(self, arrangement: Arrangement) -> tuple[list[Step], str]:
        steps: list[Step] = []
        problem = ""
        for _ in range(RUNS):
            mark = self._rehearsal.mark()
            steps, problem = await self._perform(arrangement)
            self._rehearsal.undo(mark)
            if problem:
                break
        return steps, problem

    async def _perform(self, arrangement: Arrangement) -> tuple[list[Step], str]:
        """Simulate the moves. The goal then competes with the other pending pods. Return the steps and any problem."""
        rehearsal, steps = self._rehearsal, list[Step]()
        pods = rehearsal.world.pods
        closed = [name for name in self._closed(arrangement) if not rehearsal.world.nodes["", name].spec.unschedulable]
        rehearsal.cordon(closed)
        for pod, opened in self._moves(arrangement):
            rehearsal.uncordon(opened)
            if problem := await rehearsal.move([pod]):
                return steps, problem
            rehearsal.cordon(opened)
            steps.append(Step(pod.spec.node_name, (Move("/".join(key_of(pod)), pods[key_of(pod)].spec.node_name),)))
        # Which of two pods of one priority a real queue tries first is unknown, so the others get the first turn.
        priority = min(pod.spec.priority or 0 for pod in self._goal)
        waiting = [pod for pod in pods.values() if not pod.spec.node_name]
        goal = set(map(key_of, self._goal))
        mark = rehearsal.withdraw(pod for pod in waiting if key_of(pod) in goal or (pod.spec.priority or 0) < priority)
        withdrawn = rehearsal.mark()
        rehearsal.uncordon(closed)
        await rehearsal.settle()
        rivals = ["/".join(key_of(pod)) for pod in waiting if key_of(pod) in pods and pods[key_of(pod)].spec.node_name]
        rehearsal.restore(mark, withdrawn)
        await rehearsal.settle()
        if rehearsal.preempted:
            return steps, "a pending pod would still preempt others"
        if all(key in pods and pods[key].spec.node_name for key in goal):
            return steps, ""
        return steps, f"{abbreviated(rivals)} could take the room" if rivals else "it would still not be scheduled"

    def _result(self, title: str, arrangement: Arrangement, steps: list[Step], *, proven: bool) -> Plan:
        world, moves = self._rehearsal.world, self._moves(arrangement)
        commands, undo = cordons(world, self._closed(arrangement))
        for pod, opened in moves:
            commands += [command("uncordon", name) for name in opened]
            commands += self._eviction(pod)
            commands += [command("cordon", name) for name in opened]
        claim = "No plan has fewer moves." if proven else "A plan with fewer moves may exist."
        return Plan(
            summary=f"{title} fits after {counted(len(moves), 'move')}. {claim}",
            moves=len(moves),
            proven_minimum=proven,
            steps=tuple(steps),
            runs=RUNS,
            commands=shell_lines([*commands, *undo]),
            undo=shell_lines(undo),
        )

    def _eviction(self, pod: Pod) -> list[Command]:
        """Return the commands that evict one pod. Only `kubectl drain` honours budgets, and it selects by label."""
        namespace, name = key_of(pod)
        label = f"{_LABEL}={hashlib.sha256(f'{namespace}/{name}'.encode()).hexdigest()[:10]}"
        mark = command("label", "pod", name, label, flags=(f"--namespace={namespace}", "--overwrite"))
        return [mark, *drain(self._rehearsal.world, pod.spec.node_name, [pod], selector=label)]
