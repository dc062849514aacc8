"""The feature gates are kube-scheduler's: the same names, stages and defaults, and none of its own is left out."""

from __future__ import annotations

import re
import subprocess

import pytest

from e2e import tools
from scheduler.config.features import SCHEDULER_GATES, known_gates
from scheduler.version import BASE_RELEASE, Release

ELSEWHERE = {
    "MatchLabelKeysInPodAffinity",
    "MatchLabelKeysInPodTopologySpreadSelectorMerge",
    "MutableCSINodeAllocatableCount",
    "PodReadyToStartContainersCondition",
    "PodSchedulingReadiness",
    "WorkloadWithJob",
}
"""What the oracle lists besides: gates of other components, or that nothing depends on any more."""
_HELP = re.compile(r"kube:(\w+)=true\|false \((ALPHA|BETA) - default=(true|false)\)")
_LISTED = re.compile(r"^  (\w+) +(GA|BETA|ALPHA|DEPRECATED)( locked)?$", re.MULTILINE)


def printed(program: str, flag: str) -> str:
    return subprocess.run([tools.binary(program), flag], stdout=subprocess.PIPE, check=True, text=True).stdout


def gates_in_help(program: str) -> dict[str, tuple[str, bool]]:
    return {name: (stage, default == "true") for name, stage, default in _HELP.findall(printed(program, "--help"))}


def switchable_gates(release: Release) -> dict[str, tuple[str, bool]]:
    gates = known_gates(release).values()
    return {gate.name: (gate.stage, gate.default) for gate in gates if gate.stage in ("ALPHA", "BETA")}


@pytest.mark.usefixtures("with_help")
def test_those_that_its_help_lists_are_the_same() -> None:
    theirs = gates_in_help("kube-scheduler")
    assert len(theirs) > 100
    assert switchable_gates(BASE_RELEASE) == theirs


@pytest.mark.usefixtures("oracle")
def test_so_are_all_that_its_code_asks_about() -> None:
    on, off = printed("oracle", "-features").split("off by default:")
    known = known_gates()
    listed = {
        (name, stage, default, bool(locked))
        for text, default in ((on, True), (off, False))
        for name, stage, locked in _LISTED.findall(text)
    }
    assert {(name, known[name].stage, known[name].default, known[name].locked) for name, *_ in listed} == listed
    assert {name for name, *_ in listed} - SCHEDULER_GATES == ELSEWHERE
    assert len(listed) > 30
