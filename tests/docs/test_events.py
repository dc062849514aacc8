"""The manual's table of events has every reason that Berth records."""

from __future__ import annotations

import ast
import importlib
import re
from itertools import pairwise

import pytest

from tests.docs.reference.sources import ROOT, called_name, constant, modules

#: The position of the reason in calls that neither name it nor put it after the event's type.
POSITIONS = {"record_event": 1, "_warn": 1, "Notice": 0, "Problem": 1}
#: Expressions that pass on a reason which is found where it is written.
FORWARDED = {
    "scheduler/client/events.py: reason",
    "scheduler/contrib/capacity_scheduling/problems.py: reason",
    "scheduler/cycle/failure.py: reason",
    "scheduler/cycle/isolation.py: reason",
    "scheduler/cycle/reservations/reports.py: reason",
    "scheduler/framework/handle.py: reason",
    "scheduler/operator/controller.py: reason",
    "scheduler/operator/plugin_status/keeper.py: notice.reason",
    "scheduler/volcano/status/events.py: reason",
    "scheduler/volcano/status/groups.py: job.reason",
}


def reason_expressions(tree):
    for node in ast.walk(tree):
        items = node.args if isinstance(node, ast.Call) else node.elts if isinstance(node, ast.Tuple) else []
        for first, second in pairwise(items):
            if isinstance(first, ast.Constant) and first.value in ("Normal", "Warning"):
                yield second
        if isinstance(node, ast.Call):
            keywords = {one.arg: one.value for one in node.keywords}
            position = POSITIONS.get(called_name(node))
            if "reason" in keywords and ("note" in keywords or position is not None):
                yield keywords["reason"]
            elif position is not None and len(items) > position + 1:
                yield items[position]


def resolve(expression, path, tree):
    """Return the reason, or the place of an expression that is not a constant."""
    source = ast.unparse(expression)
    if re.fullmatch(r"(\w+\.)?[A-Z_]+", source):
        value = importlib.import_module(path.removesuffix(".py").replace("/", "."))
        for name in source.split("."):
            value = getattr(value, name)
        return value
    return constant(expression, tree) or f"{path}: {source}"


def recorded_reasons(root):
    words = ("record_event", '"Warning"', '"Normal"', "note=", "Notice(")
    found = {resolve(one, path, tree) for path, tree in modules(root, *words) for one in reason_expressions(tree)}
    return (found - FORWARDED) | skipped_job_reasons()


def skipped_job_reasons():
    """Return the reasons for which Volcano's cache skips an existing PodGroup."""
    tree = ast.parse((ROOT / "scheduler/volcano/cache.py").read_text(encoding="utf-8"))
    (function,) = (node for node in ast.walk(tree) if getattr(node, "name", "") == "_obstacle")
    results = [node.value for node in ast.walk(function) if isinstance(node, ast.Return)]
    # Without a PodGroup there is no object for the event.
    return {one.elts[0].value for one in results if isinstance(one, ast.Tuple)} - {"PodGroupNotFound"}


def documented_reasons():
    """Return the events in the second column of the tables under any heading that starts with "Events"."""
    manual = "\n".join(page.read_text(encoding="utf-8") for page in ROOT.glob("docs/*.md"))
    sections = re.findall(r"^#+ Events.*?(?=^##? |\Z)", manual, re.MULTILINE | re.DOTALL)
    cells = re.findall(r"^\|[^|]*\|([^|;]*)", "".join(sections), re.MULTILINE)
    return set(re.findall(r"\w+", " ".join(cells)))


def test_every_event_reason_is_documented():
    reasons = recorded_reasons(ROOT)
    assert {"Scheduled", "Preempted", "ProfileConflict", "MinAboveMax", "Synced", "QueueNotFound"} <= reasons
    assert reasons - documented_reasons() == set()


@pytest.mark.parametrize(
    ("source", "reported"),
    [
        ('handle.record_event(pod, "Novel", note)', "Novel"),
        ('handle.record_event(pod, reason="Novel", note=note)', "Novel"),
        ('why = "Novel"\nrecorder.record(pod, type=kind, reason=why, action="Scheduling", note=note)', "Novel"),
        ('events.record(pod, "Warning", "Novel", note)', "Novel"),
        ('handle.record_event(pod, f"Failed{step}", note)', "scheduler/new.py: f'Failed{step}'"),
    ],
)
def test_an_undocumented_or_computed_reason_is_reported(tmp_path, source, reported):
    (tmp_path / "scheduler").mkdir()
    (tmp_path / "scheduler/new.py").write_text(source)
    assert recorded_reasons(tmp_path) - documented_reasons() == {reported}
