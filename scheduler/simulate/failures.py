"""Collects the failures of a simulation, and subtracts those that existed before the change."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

import msgspec

from scheduler.simulate.decisions import DELETED, GATED

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding, FindingKind


class Failures(msgspec.Struct, frozen=True):
    """The pods that need a node and have none, and the findings that are failures."""

    pods: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()

    @classmethod
    def of(cls, decisions: Sequence[PodDecision], findings: Sequence[Finding]) -> Failures:
        """Return the failures of one simulation."""
        pods = tuple(each.pod for each in decisions if each.node is None and each.status not in (GATED, DELETED))
        return cls(pods, tuple(finding for finding in findings if finding.is_failure))

    @property
    def subjects(self) -> list[str]:
        """The names of the pods and the subjects of the findings."""
        return [*self.pods, *(finding.subject for finding in self.findings)]

    def since(self, before: Failures) -> Failures:
        """Return the failures that are new, or that affect more pods than before."""
        old_pods = set(before.pods)
        worse = _affected_pods(self.findings) - _affected_pods(before.findings)
        return Failures(
            tuple(pod for pod in self.pods if pod not in old_pods),
            tuple(finding for finding in self.findings if (finding.kind, finding.subject) in worse),
        )


def _affected_pods(findings: Sequence[Finding]) -> Counter[tuple[FindingKind, str]]:
    counts: Counter[tuple[FindingKind, str]] = Counter()
    for finding in findings:
        counts[finding.kind, finding.subject] += max(finding.pods, 1)
    return counts
