"""Collects the findings of a command's simulations, and evaluates `--fail-on`."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import Pod
from scheduler.assembly.configuration import NAME
from scheduler.cli.simulate.conditions import exit_status, fail_on_results
from scheduler.cli.simulate.inputs import base_world, compares, read_config
from scheduler.config.types import DEFAULT_SCHEDULER_NAME
from scheduler.simulate.admission.apply import is_stored
from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cli.simulate.inputs import Given
    from scheduler.cli.simulate.variants import Setting
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.verdict import CheckResult
    from scheduler.simulate.world import World


class Checks:
    """The results of one simulation, or of both sides of a comparison. `first` is the first side's configuration."""

    def __init__(self, setting: Setting, first: Given) -> None:
        self._setting = setting
        self._first = first
        self._sides: list[list[Finding]] = []
        self.failures: list[Failures] = []
        """The failures of each side."""
        self._victims: list[str] = []

    @property
    def findings(self) -> list[Finding]:
        """All findings, without duplicates. In a comparison, a finding on only one side names that side."""
        common = set(self._sides[0]).intersection(self._sides[-1])
        labelled = (
            finding if finding in common else replace(finding, message=f"{finding.message} (only in {label})")
            for label, side in zip("AB", self._sides, strict=False)
            for finding in side
        )
        return list(dict.fromkeys(labelled))

    def add(self, world: World, simulation: Simulation, decisions: Sequence[PodDecision]) -> None:
        """Record a finished simulation of `world`."""
        findings = [*self._setting.manifests.findings, *simulation.all_findings, *self._foreign(simulation)]
        if self._first.takes_all:
            findings += self._adopted(world)
        self._sides.append(findings)
        self.failures.append(Failures.of(decisions, findings))
        groups = simulation.volcano
        self._victims += [victim for decision in decisions for victim in decision.victims]
        self._victims += [each.pod for each in groups.evictions] if groups else []

    def extend(self, findings: Sequence[Finding]) -> None:
        """Add findings that do not count as pending, such as those on the copies of `--fill`."""
        self._sides[-1] += findings

    def status(self, *, moved: bool = False) -> int:
        """Return the exit status that `--fail-on` requires."""
        return exit_status(self.results(moved=int(moved)))

    def results(self, *, moved: int = 0) -> list[CheckResult]:
        """Evaluate each `--fail-on`. `moved` is the number of pods that differ in a comparison."""
        fail_on = self._setting.namespace.fail_on
        needs_baseline = "new-pending" in fail_on and any(failures.subjects for failures in self.failures)
        return fail_on_results(
            fail_on,
            failures=self.failures,
            new_failures=self._new_failures() if needs_baseline else (),
            findings=self.findings,
            victims=list(dict.fromkeys(self._victims)),
            moved=moved,
        )

    def _adopted(self, world: World) -> list[Finding]:
        """Report the unknown or misspelt scheduler names whose pods the default profile scheduled."""
        known = (DEFAULT_SCHEDULER_NAME, NAME, self._setting.namespace.volcano_scheduler_name)
        message = "its pods were scheduled with the default profile; pass its configuration with --config"
        return [
            Finding(FindingKind.NOT_SIMULATED, f"schedulerName {name}", message, count)
            for name, count in _pending_by_scheduler(world).items()
            if name and name not in known
        ]

    def _foreign(self, simulation: Simulation) -> list[Finding]:
        """Report the pending pods that no profile schedules. New and displaced ones are failures."""
        foreign, manifests = simulation.foreign, self._setting.manifests
        if not foreign:
            return []
        counts = ", ".join(f"{count} of {name}" for name, count in sorted(foreign.items()))
        message = f"Skipped because they name other schedulers: {counts}."
        findings = [manifests.noted("pending pods", message)]
        before = _pending_by_scheduler(base_world(manifests)[0]) if self._setting.namespace.changes else foreign
        findings += _skipped_new_pods(foreign & before, manifests)
        for name, count in (foreign - before).items():
            message = f"no profile has this name, so {count:,} of the displaced or added pods stay without a node"
            findings.append(Finding(FindingKind.NO_SCHEDULER, f"schedulerName {name}", message, count))
        return findings

    def _new_failures(self) -> list[Failures]:
        before = self._baseline()
        sides = self.failures[-1:] if self._setting.namespace.compare else self.failures
        new = [failures.since(before) for failures in sides]
        if before.subjects and not any(failures.subjects for failures in new):
            notes = self._setting.manifests.notes
            notes.append(f"Ignored because they were pending before the change: {abbreviated(before.subjects)}.")
        return new

    def _baseline(self) -> Failures:
        """Simulate the state before the change, under the first configuration without `--set`."""
        setting, flags = self._setting, self._setting.namespace
        given = self._first
        if flags.settings:
            unset = read_config(next(iter(flags.configs), ""), setting.manifests, [], setting.registry, setting.gates)
            given = replace(unset, volcano=given.volcano)
        manifests = setting.manifests.baseline(has_change=bool(flags.changes or flags.settings or compares(flags)))
        world, _ = base_world(manifests)
        simulation = replace(setting, manifests=manifests).of_world(world, given)
        decisions = asyncio.run(simulation.run())
        skipped = _skipped_new_pods(simulation.foreign, manifests)
        failures = Failures.of(decisions, [*manifests.findings, *skipped, *simulation.all_findings])
        assumed = [each.title for each in manifests.workloads.values() if not each.stored]
        assumed += [finding.subject for finding in manifests.findings if finding.hides_pods]
        if failures.subjects and assumed:
            setting.manifests.notes.append(
                f"Assumed to exist before the change: {abbreviated(assumed)}. Pass new manifests in their own -f."
            )
        return failures


def _skipped_new_pods(foreign: Counter[str], manifests: Manifests) -> list[Finding]:
    """Return a failure for each scheduler name in `foreign` that has more pending pods than the cluster has stored."""
    stored = _count_pending(item for item in manifests.objects if isinstance(item, Pod) and is_stored(item))
    message = "no profile has this name, so its new pods are not simulated; add its profile to the configuration"
    return [
        Finding(FindingKind.NOT_SIMULATED, f"schedulerName {name}", message, count, hides_pods=True)
        for name, count in (foreign - stored).items()
    ]


def _pending_by_scheduler(world: World) -> Counter[str]:
    return _count_pending(world.pods.values())


def _count_pending(pods: Iterable[Pod]) -> Counter[str]:
    return Counter(pod.spec.scheduler_name for pod in pods if not pod.spec.node_name and not is_terminal(pod))
