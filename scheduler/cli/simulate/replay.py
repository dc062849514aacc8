"""`berth simulate --replay`: runs a workload over time under one or more configurations."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.assembly.configuration import all_plugins
from scheduler.cli.gates import read_gates
from scheduler.cli.progress import progress_line
from scheduler.cli.simulate.conditions import exit_status, fail_on_results, self_check_result
from scheduler.cli.simulate.findings import input_notes, print_remarks
from scheduler.cli.simulate.inputs import (
    UsageError,
    base_world,
    changed_world,
    check_usage,
    check_volcano,
    read_declared,
    read_input,
)
from scheduler.cli.simulate.replay_output import print_replay
from scheduler.cli.simulate.variants import AS_IT_IS, CHANGED, Setting
from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.inputs.declared import extra_kinds
from scheduler.simulate.replay.player import Player
from scheduler.simulate.replay.reading import read_trace
from scheduler.simulate.replay.summary import Replayed
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.verdict import CheckResult, Verdict

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.cli.simulate.inputs import Given
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.replay.player import Result
    from scheduler.simulate.replay.trace import Trace
    from scheduler.simulate.world import Key, World

_EXCLUDED: Final = (
    "jsonl",
    "snapshot",
    "fill",
    "fill_limit",
    "at_least",
    "expect",
    "max_reruns",
    "consolidate",
    "make_room",
)


def run_replay(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status. Raises the errors that `berth simulate` reports."""
    _check_usage(namespace)
    with progress_line() as progress:
        manifests = read_input(namespace, progress)
        progress(f"reading {namespace.replay}", 0, None)
        trace, exported = read_trace(namespace.replay, manifests)
        setting = Setting(namespace, manifests, all_plugins(), read_gates(namespace, manifests.release))
        sides = _sides(setting)
        world, changes = changed_world(namespace, manifests)
        worlds = [base_world(manifests)[0], world] if namespace.compare else [world] * len(sides)
        runs = _Runs(setting, trace, progress)
        for (name, given), start in zip(sides, worlds, strict=True):
            _remove_exported(setting, start, exported)
            runs.add(name, given, start)
    findings, verdict = runs.findings(), runs.verdict()
    replayed = Replayed(trace.pods, round(trace.period, 3), runs.results)
    print_replay(namespace.output, replayed, changes, findings, verdict, input_notes(manifests))
    print_remarks(manifests, findings, verdict)
    return exit_status(verdict.checks)


def _check_usage(namespace: argparse.Namespace) -> None:
    for name in _EXCLUDED:
        if getattr(namespace, name, None):
            raise UsageError(f"--{name.replace('_', '-')} cannot be used with --replay")
    if not (namespace.filename or namespace.from_cluster):
        raise UsageError("--replay needs a cluster to run on: pass -f FILE or --from-cluster")
    if namespace.replay == "-" and "-" in namespace.filename:
        raise UsageError("standard input can be read only once: pass a file to -f or to --replay")
    for condition in {"moved", "new-pending"}.intersection(namespace.fail_on):
        raise UsageError(
            f"--fail-on {condition} cannot be used with --replay: use pending, preemption or not-simulated"
        )
    counts = len(namespace.configs), len(namespace.volcano_confs)
    if min(counts) > 1 and counts[0] != counts[1]:
        raise UsageError("pass as many --config as --volcano-conf, or only one of either")
    check_volcano(namespace)
    check_usage(namespace)


def _sides(setting: Setting) -> list[tuple[str, Given]]:
    """Return the name and configuration of each side, and read the objects that their plugins declare."""
    namespace, configs = setting.namespace, setting.configs()
    kinds = extra_kinds([(one.config, one.source) for one in configs], setting.registry, setting.gates)
    names = [given.source or "default profile" for given in configs]
    if paths := namespace.volcano_confs:
        from scheduler.cli.simulate import volcano

        count = max(len(configs), len(paths))
        pairs = [(configs[side % len(configs)], paths[side % len(paths)]) for side in range(count)]
        configs = [volcano.with_confs([given], [path])[0] for given, path in pairs]
        names = [f"{given.source} + {path}" if len(namespace.configs) > 1 else path for given, path in pairs]
        volcano.read_objects(namespace, setting.manifests, kinds, configs)
    else:
        read_declared(namespace, setting.manifests, kinds)
    return list(zip((AS_IT_IS, CHANGED) if namespace.compare else names, configs, strict=True))


def _remove_exported(setting: Setting, world: World, exported: set[Key]) -> None:
    """Remove the cluster's pods that the replay has too, so that they do not count twice."""
    if twice := [pod for key, pod in world.pods.items() if key in exported]:
        for pod in twice:
            delete_pod(world, pod)
        pods = counted(len(twice), "pod")
        setting.manifests.notes.append(f"Taken out of the cluster until their arrival in the replay: {pods}.")


class _Runs:
    """The replays of one command."""

    def __init__(self, setting: Setting, trace: Trace, progress: Progress) -> None:
        self._setting, self._trace, self._progress = setting, trace, progress
        self.results: list[Result] = []
        self._findings: list[Sequence[Finding]] = []
        self._failures: list[Failures] = []
        self._victim = ""

    def add(self, name: str, given: Given, world: World) -> None:
        setting, trace = self._setting, self._trace

        def show(started: int) -> None:
            self._progress(f"replaying ({name})", started, trace.pods)

        show(0)
        volcano = setting.namespace.volcano_scheduler_name if given.volcano is not None else ""
        simulation = setting.of_world(world, given)
        simulation.timeline = player = Player(trace, given.config, volcano=volcano, progress=show)
        decisions = asyncio.run(simulation.run())
        self.results.append(player.result(name, decisions))
        findings = [*setting.manifests.findings, *simulation.all_findings]
        message = "no profile has this name, so the cluster's pending pods stay without a node"
        findings += [
            Finding(FindingKind.NOT_SIMULATED, f"schedulerName {scheduler}", message, count)
            for scheduler, count in simulation.foreign.items()
        ]
        pending = dict.fromkeys((*player.unstarted, *Failures.of(decisions, ()).pods))
        self._findings.append(findings)
        self._failures.append(replace(Failures.of((), findings), pods=tuple(pending)))
        self._victim = self._victim or player.pods.first_victim

    def findings(self) -> list[Finding]:
        """Return all findings once. Those that some sides lack name their side."""
        common = set(self._findings[0]).intersection(*self._findings)
        labelled = (
            each if each in common else replace(each, message=f"{each.message} (with {result.name})")
            for result, side in zip(self.results, self._findings, strict=True)
            for each in side
        )
        return list(dict.fromkeys(labelled))

    def verdict(self) -> Verdict:
        setting, findings = self._setting, self.findings()
        checks = fail_on_results(
            setting.namespace.fail_on, failures=self._failures, new_failures=(), findings=findings, victims=(), moved=0
        )
        if count := sum(result.preemptions for result in self.results):  # Only the first victim's name is kept.
            reason = f"{counted(count, 'preemption')}, the first of {self._victim}"
            flag = "--fail-on preemption"
            checks = [CheckResult.of(flag, reason) if each.check == flag else each for each in checks]
        if setting.namespace.self_check:
            checks.append(self_check_result(setting.self_check_failures))
            setting.manifests.notes += setting.self_check_failures
        return Verdict.of(self._failures, findings, checks)
