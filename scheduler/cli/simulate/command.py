"""`berth simulate`: schedules the pending pods of manifests or a live cluster in memory."""

from __future__ import annotations

import asyncio
import gc
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import complain
from scheduler.cli.simulate.flags import add_flags as add_parser

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.cli.simulate.checks import Checks
    from scheduler.cli.simulate.inputs import Given
    from scheduler.cli.simulate.variants import Setting
    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.capacity import Filling
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.html_report import Report
    from scheduler.simulate.outcomes import WorkloadOutcome
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.verdict import CheckResult, Verdict
    from scheduler.simulate.world import World

__all__ = ["add_parser", "main"]

_GC_THRESHOLDS: Final = (100_000, 50, 100)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    from scheduler.cli.simulate.inputs import UsageError
    from scheduler.config.errors import ConfigError
    from scheduler.config.features import FeatureGateError
    from scheduler.simulate.admission import AdmissionError
    from scheduler.simulate.inputs.manifests import ManifestError
    from scheduler.simulate.world import ChangeError

    try:
        with _infrequent_gc():
            return _main(namespace)
    except (UsageError, ManifestError, AdmissionError, ChangeError, ConfigError, FeatureGateError, OSError) as exc:
        return complain(exc)
    except MemoryError:
        return complain(ManifestError("out of memory: the input is too large for this machine"))


@contextmanager
def _infrequent_gc() -> Iterator[None]:
    """Run the garbage collector less often. Most objects live until the end, so scanning them repeatedly is wasted."""
    before = gc.get_threshold()
    gc.set_threshold(*_GC_THRESHOLDS)
    try:
        yield
    finally:
        gc.set_threshold(*before)


def _main(namespace: argparse.Namespace) -> int:
    from scheduler.assembly.configuration import all_plugins
    from scheduler.cli.gates import read_gates
    from scheduler.cli.progress import progress_line
    from scheduler.cli.simulate.checks import Checks
    from scheduler.cli.simulate.conditions import exit_status
    from scheduler.cli.simulate.findings import print_findings, print_remarks
    from scheduler.cli.simulate.inputs import (
        changed_world,
        check_filling,
        check_usage,
        check_volcano,
        compares,
        read_declared,
        read_input,
    )
    from scheduler.cli.simulate.snapshot import save_snapshot
    from scheduler.cli.simulate.variants import Setting
    from scheduler.simulate.inputs.declared import extra_kinds

    if namespace.consolidate or namespace.make_room or namespace.may_move:
        from scheduler.cli.simulate import plans

        plans.check_plan(namespace)
    if namespace.replay:
        from scheduler.cli.simulate.replay import run_replay

        return run_replay(namespace)
    check_volcano(namespace)
    check_usage(namespace)
    check_filling(namespace)
    registry = all_plugins()
    if namespace.jsonl:
        from scheduler.cli.simulate.jsonl import run_cases

        return run_cases(registry, read_gates(namespace), namespace.fail_on, self_check=namespace.self_check)
    with progress_line() as progress:
        manifests = read_input(namespace, progress)
        gates = read_gates(namespace, manifests.release)
        setting = Setting(namespace, manifests, registry, gates)
        configs = setting.configs()
        kinds = extra_kinds([(one.config, one.source) for one in configs], registry, gates)
        if not namespace.from_cluster:
            manifests.require_objects()
        if namespace.volcano_confs:
            from scheduler.cli.simulate import volcano

            configs = volcano.with_confs(configs, namespace.volcano_confs)
            volcano.read_objects(namespace, manifests, kinds, configs)
            if namespace.snapshot:
                print_findings(manifests, manifests.findings)
                return volcano.save_trimmed(namespace, manifests, kinds, progress)
        else:
            read_declared(namespace, manifests, kinds)
            if namespace.snapshot:
                _note_ignored_groups(setting, manifests.objects)
                print_findings(manifests, manifests.findings)
                return save_snapshot(namespace, manifests, progress)
        world, changes = changed_world(namespace, manifests)
        _note_ignored_groups(setting, world.pods.values())
        run_mode = _run_comparison if compares(namespace) else _run_fill if namespace.fill else _run_placement
        if namespace.consolidate or namespace.make_room:
            run_mode = plans.run_plan
        checks = Checks(setting, configs[0])
        show, verdict = run_mode(setting, checks, configs, world, changes, progress)
    show()
    print_remarks(manifests, checks.findings, verdict)
    return exit_status(verdict.checks)


def _verdict(
    setting: Setting, checks: Checks, results: list[CheckResult], workloads: Sequence[WorkloadOutcome] = ()
) -> Verdict:
    """Return the verdict, given the results of all checks but `--self-check`, which also covers their simulations."""
    from scheduler.cli.simulate.conditions import self_check_result
    from scheduler.simulate.verdict import Verdict

    if setting.namespace.self_check:
        results = [*results, self_check_result(setting.self_check_failures)]
        setting.manifests.notes += setting.self_check_failures
    return Verdict.of(checks.failures, checks.findings, results, workloads)


def _run_placement(
    setting: Setting, checks: Checks, configs: list[Given], world: World, changes: list[str], progress: Progress
) -> tuple[Callable[[], None], Verdict]:
    """Schedule the pending pods. Return a function that prints the result, and the verdict."""
    from msgspec.structs import replace

    from scheduler.cli.simulate.conditions import expect_result
    from scheduler.cli.simulate.findings import input_notes
    from scheduler.cli.simulate.output import OUTPUTS, STRUCTURED, WITHOUT_SCORES, Outcome
    from scheduler.cli.suggested_commands import for_selected_cluster
    from scheduler.simulate.advice.strategies import strategy_notes
    from scheduler.simulate.devices.allocated import with_devices
    from scheduler.simulate.expectation import differences, read_expectation

    namespace = setting.namespace
    expected = read_expectation(namespace.expect) if namespace.expect else None
    report = _report(namespace.output)
    simulation = setting.of_world(
        world,
        configs[0],
        details=namespace.output not in WITHOUT_SCORES,
        observe=report.add if report is not None else None,
    )
    simulation.reruns = reruns = setting.reruns(world, configs[0])
    run = simulation.run(lambda done, total: progress("scheduling", done, total))
    decisions: Sequence[PodDecision] = [
        replace(decision, why_not=for_selected_cluster(decision.why_not, namespace)) for decision in asyncio.run(run)
    ]
    checks.add(world, simulation, decisions)
    checks.extend(list(strategy_notes(simulation.all_findings, reruns)))
    pod_groups, decisions = _explain_gangs(setting, configs[0], world, simulation, decisions)
    if namespace.output != "table":
        decisions = with_devices(simulation.cluster, decisions)
    workloads = simulation.workloads() if namespace.output in (*STRUCTURED, "html") else None
    results = checks.results()
    if expected is not None:
        unexpected = differences(expected, decisions)
        setting.manifests.notes += unexpected
        results.append(expect_result(unexpected))
    verdict = _verdict(setting, checks, results, workloads or ())
    html = b""
    if report is not None:
        from scheduler.simulate.report_summary import summarize

        # The version warning has its own banner.
        notes = [note for note in input_notes(setting.manifests) if not note.startswith("berth: warning: ")]
        summary = summarize(decisions, checks.findings, workloads or (), verdict=verdict, changes=changes, notes=notes)
        version = setting.manifests.cluster_version
        html = report.document(simulation, decisions, version=version, summary=summary, pod_groups=pod_groups).html
    outcome = Outcome(decisions, changes, html, simulation.volcano, checks.findings, workloads, verdict, pod_groups)
    return lambda: OUTPUTS[namespace.output](outcome), verdict


def _explain_gangs(
    setting: Setting, given: Given, world: World, simulation: Simulation, decisions: Sequence[PodDecision]
) -> tuple[Sequence[GroupExplanation], Sequence[PodDecision]]:
    """Return the explanations of the gangs that still wait, and the decisions with their groups."""
    if not simulation.scheduler.group_schedulers:
        return (), decisions
    from scheduler.cli.suggested_commands import for_selected_cluster
    from scheduler.simulate.findings import abbreviated
    from scheduler.simulate.pending_gangs import explain_gangs

    gangs = explain_gangs(simulation, decisions, world, lambda: setting.of_world(world, given))
    if gangs.skipped:
        names = abbreviated(gangs.skipped)
        setting.manifests.notes.append(f"Too many groups wait to explain {names}: use berth explain podgroup.")
    return for_selected_cluster(gangs.explanations, setting.namespace), gangs.decisions


def _run_comparison(
    setting: Setting, checks: Checks, configs: list[Given], world: World, changes: list[str], progress: Progress
) -> tuple[Callable[[], None], Verdict]:
    """Compare the pods' outcomes on two sides. Return a function that prints the result, and the verdict."""
    from scheduler.cli.simulate.comparisons import print_comparison
    from scheduler.cli.simulate.output import COMPACT_JSON
    from scheduler.simulate.compare import compare

    namespace = setting.namespace
    names, make = setting.sides(world, configs)
    comparison = asyncio.run(
        compare(
            names,
            make,
            lambda side, done, total: progress(f"scheduling ({side})", done, total),
            lambda side, simulation, decisions: checks.add(make[side].world, simulation, decisions),
            reasons=namespace.output != COMPACT_JSON,
        )
    )
    verdict = _verdict(setting, checks, checks.results(moved=len(comparison.moved)))
    return lambda: print_comparison(namespace.output, comparison, changes, checks.findings, verdict), verdict


def _report(output: str) -> Report | None:
    """Return the collector for a report, or None if the output format has no report."""
    if output != "html":
        return None
    from scheduler.simulate.html_report import Report

    return Report()


def _run_fill(
    setting: Setting, checks: Checks, configs: list[Given], world: World, changes: list[str], progress: Progress
) -> tuple[Callable[[], None], Verdict]:
    """Schedule the pending pods, then count the copies that fit. Return a print function and the verdict."""
    from scheduler.cli.simulate.capacity import print_filling
    from scheduler.cli.simulate.conditions import at_least_result
    from scheduler.cli.simulate.fill_input import read_fill
    from scheduler.simulate.inputs.manifests import ManifestError

    namespace = setting.namespace
    fill = read_fill(
        namespace.fill, setting.manifests, namespace.volcano_scheduler_name if namespace.volcano_confs else None
    )
    simulation = setting.of_world(world, configs[0])
    findings: list[Finding] = []

    async def run() -> Filling:
        checks.add(world, simulation, await simulation.run(lambda done, total: progress("scheduling", done, total)))
        limit, at_least = namespace.fill_limit, namespace.at_least
        return await fill(simulation, progress=progress, limit=limit, at_least=at_least, findings=findings)

    try:
        filling = asyncio.run(run())
    except ValueError as exc:
        raise ManifestError(f"{namespace.fill}: {exc}") from exc
    checks.extend(findings)
    results = checks.results()
    if namespace.at_least is not None:
        results.append(at_least_result(namespace.at_least, filling.copies, ended=filling.ended))
    verdict = _verdict(setting, checks, results)
    return lambda: print_filling(namespace.output, filling, changes, checks.findings, verdict), verdict


def _note_ignored_groups(setting: Setting, objects: Iterable[object]) -> None:
    from scheduler.simulate.findings import Finding, FindingKind
    from scheduler.simulate.inputs.ignored_groups import ignored_groups

    name = setting.namespace.volcano_scheduler_name if setting.namespace.volcano_confs else None
    if warning := ignored_groups(setting.manifests, objects, name):
        setting.manifests.findings.append(Finding(FindingKind.NOT_SIMULATED, "", warning))
