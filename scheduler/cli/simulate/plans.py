"""`berth simulate --consolidate` and `--make-room`: checks the flags, runs the planner and prints the plan."""

from __future__ import annotations

import asyncio
import random
import sys
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.objects import PodDisruptionBudget
from scheduler.assembly.configuration import NAME
from scheduler.cli.simulate.decisions import print_changes
from scheduler.cli.simulate.findings import print_structured
from scheduler.cli.simulate.inputs import UsageError, compares, read_config
from scheduler.cli.simulate.output import STRUCTURED
from scheduler.cli.simulate.plans_goal import read_goal
from scheduler.cli.suggested_commands import lines_for_selected_cluster
from scheduler.config.types import DEFAULT_SCHEDULER_NAME
from scheduler.explain.text.grid import Grid, Part, Styled, show
from scheduler.simulate.controllers.removal import Owners
from scheduler.simulate.decisions import unlogged
from scheduler.simulate.findings import Finding, FindingKind, abbreviated, counted
from scheduler.simulate.inputs.manifests import Manifests
from scheduler.simulate.plans.consolidation import Consolidation
from scheduler.simulate.plans.plan import Plan
from scheduler.simulate.plans.rehearsal import Rehearsal
from scheduler.simulate.plans.room import RoomMaking
from scheduler.simulate.plans.rules import PodRules
from scheduler.simulate.rollout.budgets import Budgets
from scheduler.simulate.verdict import Verdict
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cli.simulate.checks import Checks
    from scheduler.cli.simulate.inputs import Given
    from scheduler.cli.simulate.variants import Setting
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import World

_MAX_STAYS_SHOWN: Final = 20


def check_plan(namespace: argparse.Namespace) -> None:
    """Raise UsageError if the flags of a plan conflict with others."""
    if not (namespace.consolidate or namespace.make_room):
        raise UsageError("--may-move requires --consolidate or --make-room")
    plan = "--consolidate" if namespace.consolidate else "--make-room"
    for given, flag in (
        (namespace.consolidate and namespace.make_room, "--make-room"),
        (compares(namespace), "a comparison"),
        (namespace.fill, "--fill"),
        (namespace.replay, "--replay"),
        (namespace.snapshot, "--snapshot"),
        (namespace.jsonl, "--jsonl"),
        (namespace.expect, "--expect"),
        (namespace.self_check, "--self-check"),
        (namespace.output == "html", "-o html"),
    ):
        if given:
            raise UsageError(f"{plan} cannot be combined with {flag}")


def run_plan(
    setting: Setting, checks: Checks, configs: list[Given], world: World, changes: list[str], progress: Progress
) -> tuple[Callable[[], None], Verdict]:
    """Schedule the pending pods, and then plan. Return a function that prints the plan, and the verdict."""
    namespace, given = setting.namespace, _with_default_profile(setting, configs[0])
    schedulers = {profile.scheduler_name for profile in given.config.profiles}
    schedulers |= {NAME} if given.takes_all else set()
    schedulers |= {namespace.volcano_scheduler_name} if given.volcano is not None else set()
    pending = {"/".join(key) for key, pod in world.pods.items() if not pod.spec.node_name}
    simulation = setting.of_world(world, given)

    async def run() -> Plan:
        checks.add(world, simulation, await simulation.run(partial(progress, "scheduling")))
        rehearsal = Rehearsal(simulation)
        rules = PodRules(rehearsal.world, schedulers, namespace.may_move)
        with unlogged():
            if namespace.consolidate:
                plan = await Consolidation(rehearsal, rules, random.Random(namespace.seed), progress).plan()
            else:
                plan = await _make_room(setting, simulation, rehearsal, rules, progress)
        doubts = [*_input_doubts(setting, world), *_move_doubts(plan, rehearsal.world, configs[0])]
        if unplaced := [move.pod for step in plan.steps for move in step.moves if move.pod in pending]:
            message = "not on a node yet, so the plan moves them from where the simulation placed them"
            doubts.append(Finding(FindingKind.NOT_SIMULATED, abbreviated(unplaced), message))
        checks.extend(list(dict.fromkeys(doubts)))
        return plan

    plan = asyncio.run(run())
    commands, undo = (lines_for_selected_cluster(lines, namespace) for lines in (plan.commands, plan.undo))
    plan = replace(plan, commands=commands, undo=undo)
    verdict = Verdict.of(checks.failures, checks.findings, checks.results(), ())
    if namespace.output in STRUCTURED:
        return partial(print_structured, namespace.output, plan, changes, checks.findings, verdict), verdict
    return partial(_print_table, plan, changes, wide=namespace.output == "wide"), verdict


async def _make_room(
    setting: Setting, simulation: Simulation, rehearsal: Rehearsal, rules: PodRules, progress: Progress
) -> Plan:
    goal = read_goal(setting, rehearsal.world)
    await rehearsal.settle()
    pods = [rehearsal.world.pods.get(key_of(pod), pod) for pod in goal.pods]
    if not (pending := [pod for pod in pods if not pod.spec.node_name]):
        nodes = abbreviated(sorted({pod.spec.node_name for pod in pods})) or "no node"
        return Plan(summary=f"{goal.title} needs no moves: it runs on {nodes} in the simulation.", proven_minimum=True)
    if simulation.foreign[name := pending[0].spec.scheduler_name]:
        raise UsageError(f"--make-room: no profile has the schedulerName {name}; pass it with --config")
    if goal.is_new:
        setting.manifests.notes.append(f"The plan assumes that {goal.title} is applied first, and does not preempt.")
    limits = simulation.room_limits(pending)
    planner = RoomMaking(rehearsal, rules, simulation.scheduler.profiles, pending, setting.manifests.objects, limits)
    return await planner.plan(goal.title, progress)


def _with_default_profile(setting: Setting, given: Given) -> Given:
    """Add kube-scheduler's default profile for the pods of default-scheduler, unless the configuration has one."""
    profiles = given.config.profiles
    if any(profile.scheduler_name == DEFAULT_SCHEDULER_NAME for profile in profiles):
        return given
    default = read_config("", Manifests(), (), setting.registry, setting.gates).config.profiles[0]
    first = profiles[0]
    if first.plugins.queue_sort != default.plugins.queue_sort or first.plugins.multi_point.disabled:
        return given  # Profiles must share their QueueSort plugin.
    return replace(given, config=replace(given.config, profiles=(*profiles, default)))


def _input_doubts(setting: Setting, world: World) -> Iterator[Finding]:
    """Yield the rules that the input does not show."""
    manifests, doubt = setting.manifests, partial(Finding, FindingKind.NOT_SIMULATED)
    if "poddisruptionbudgets" in manifests.left_out:
        yield doubt("the plan", "disruption budgets were not read, and may block its evictions")
    elif not (setting.namespace.from_cluster or manifests.snapshots or world.of(PodDisruptionBudget)):
        yield Finding(FindingKind.NOTE, "", "The input has no disruption budgets, so the plan assumes none.")
    for source, about in manifests.snapshots.items():
        if not about.includes_eviction_rules:
            yield doubt(source, "it lacks do-not-evict annotations and emptyDir and hostPath volumes; take it again")
        if about.anonymized:
            yield doubt(source, "it is anonymized, so the commands have pseudonyms, and Volcano's gangs are unknown")


def _move_doubts(plan: Plan, world: World, given: Given) -> Iterator[Finding]:
    """Yield the assumptions about the moved pods."""
    owners, doubt = Owners(world), partial(Finding, FindingKind.NOT_SIMULATED)
    configured = () if given.takes_all else [profile.scheduler_name for profile in given.config.profiles]
    unknown: dict[str, None] = {}
    for move in (move for step in plan.steps for move in step.moves):
        namespace, _, name = move.pod.partition("/")
        pod = world.pods[namespace, name]
        if owners.workload_of(pod) is None:
            unknown[owners.title_of(pod)] = None
        scheduler = pod.spec.scheduler_name
        if scheduler == NAME and scheduler not in configured:
            yield doubt(f"schedulerName {NAME}", "the default profile is assumed; pass its configuration with --config")
        for budget in world.index(Budgets).guarding(pod):
            yield from budget.doubts()
    if unknown:
        yield doubt(abbreviated(list(unknown)), "not in the input, so identical replacements are assumed")
    if plan.steps and not plan.commands:
        yield doubt("the plan", "it has no commands, because a name cannot be written safely")


def _print_table(plan: Plan, changes: Sequence[str], *, wide: bool) -> None:
    print_changes(changes, sys.stdout)
    parts: list[Part] = [Styled(plan.summary, "bold")]
    if plan.already_empty:
        parts.append(Styled(f"Already empty, and kept so: {abbreviated(list(plan.already_empty))}."))
    if plan.steps:
        parts.append(Styled(f"The plan held in {plan.runs} simulations. The schedulers choose the targets."))
        numbered = enumerate(plan.steps, 1)
        rows = [(str(number), step.node, move.pod, move.to) for number, step in numbered for move in step.moves]
        parts += [Styled(""), Grid(("STEP", "NODE", "POD", "LIKELY TARGET"), rows, frozenset((0,)))]
    if plan.stays:
        shown = list(plan.stays.items())[: None if wide else _MAX_STAYS_SHOWN]
        parts += [Styled(""), Grid(("STAYS", "REASON"), shown)]
        if more := len(plan.stays) - len(shown):
            parts.append(Styled(f"and {counted(more, 'more node')} (-o wide shows all)", "dim"))
    for heading, lines in (("Run these in order, and stop if one fails", plan.commands), ("To uncordon", plan.undo)):
        parts += [Styled(f"\n{heading}", "bold"), *(Styled(f"  {line}") for line in lines)] if lines else []
    show(sys.stdout, parts)
