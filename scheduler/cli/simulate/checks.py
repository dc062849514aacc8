"""Collects the findings of a command's simulations, and evaluates `--fail-on`."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.assembly.configuration import NAME
from scheduler.cli.errors import FAILED, OK
from scheduler.cli.simulate.inputs import base_world, compares, read_config
from scheduler.config.types import DEFAULT_SCHEDULER_NAME
from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cli.simulate.inputs import Given
    from scheduler.cli.simulate.variants import Setting
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import World


class Checks:
    """The results of one simulation, or of both sides of a comparison. `first` is the first side's configuration."""

    def __init__(self, setting: Setting, first: Given) -> None:
        self._setting = setting
        self._first = first
        self._sides: list[list[Finding]] = []
        self._failures: list[Failures] = []
        self._preempted = False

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
        findings = [*self._setting.manifests.findings, *_findings(world, simulation), *self._foreign(simulation)]
        if self._first.takes_all:
            findings += self._adopted(world)
        self._sides.append(findings)
        self._failures.append(Failures.of(decisions, findings))
        groups = simulation.volcano
        self._preempted |= any(decision.victims for decision in decisions) or bool(groups and groups.evictions)

    def extend(self, findings: Sequence[Finding]) -> None:
        """Add findings on the copies of `--fill`, which do not count as pending."""
        self._sides[-1] += findings

    def status(self, *, moved: bool = False) -> int:
        """Return the exit status that `--fail-on` requires."""
        fail_on = self._setting.namespace.fail_on
        pending = any(failures.subjects for failures in self._failures)
        happened = {
            "pending": pending,
            "new-pending": pending and "new-pending" in fail_on and self._has_new_failures(),
            "not-simulated": any(finding.kind is FindingKind.NOT_SIMULATED for finding in self.findings),
            "preemption": self._preempted,
            "moved": moved,
        }
        return FAILED if any(happened[name] for name in fail_on) else OK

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
        """Report the pending pods that no profile schedules. Those that a what-if change added are failures."""
        foreign, manifests = simulation.foreign, self._setting.manifests
        if not foreign:
            return []
        counts = ", ".join(f"{count} of {name}" for name, count in sorted(foreign.items()))
        message = f"Skipped because they name other schedulers: {counts}."
        findings = [manifests.noted("pending pods", message)]
        if self._setting.namespace.changes:
            before = _pending_by_scheduler(base_world(manifests)[0])
            for name, count in (foreign - before).items():
                message = f"no profile has this name, so {count:,} of the displaced or added pods stay without a node"
                findings.append(Finding(FindingKind.NO_SCHEDULER, f"schedulerName {name}", message, count))
        return findings

    def _has_new_failures(self) -> bool:
        before = self._baseline()
        sides = self._failures[-1:] if self._setting.namespace.compare else self._failures
        new = list(dict.fromkeys(subject for failures in sides for subject in failures.since(before).subjects))
        notes = self._setting.manifests.notes
        if new:
            notes.append(f"Pending or blocked only after the change: {abbreviated(new)}.")
        elif before.subjects:
            notes.append(f"Ignored because they were pending before the change: {abbreviated(before.subjects)}.")
        return bool(new)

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
        failures = Failures.of(decisions, _findings(world, simulation))
        if failures.subjects and (assumed := [each.title for each in manifests.workloads.values() if not each.stored]):
            setting.manifests.notes.append(
                f"Assumed to exist before the change: {abbreviated(assumed)}. Pass new manifests in their own -f."
            )
        return failures


def _pending_by_scheduler(world: World) -> Counter[str]:
    pods = world.pods.values()
    return Counter(pod.spec.scheduler_name for pod in pods if not pod.spec.node_name and not is_terminal(pod))


def _findings(world: World, simulation: Simulation) -> list[Finding]:
    return list(dict.fromkeys([*world.findings, *simulation.findings]))
