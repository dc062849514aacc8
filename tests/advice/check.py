"""Checks one generated case: every suggestion, applied to the input, must place its pod or gang."""

from __future__ import annotations

import copy
import json
import traceback
from collections import Counter
from dataclasses import astuple, dataclass, field
from random import Random
from typing import TYPE_CHECKING

from tests.advice.case import Step
from tests.advice.kubectl import perform
from tests.advice.suites import SUITES

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from tests.advice.case import Advice, Case, Json
    from tests.advice.suites import Suite

_ON_ANY_NODE = ("uncordon", "removeTaint", "labelNode")
"""The kinds whose sentences offer a choice of nodes."""


@dataclass
class Tally:
    """The results of cases. `cases` and `advised` count them by suite, and `kinds` counts the suggestions."""

    cases: Counter[str] = field(default_factory=Counter)
    advised: Counter[str] = field(default_factory=Counter)
    kinds: Counter[str] = field(default_factory=Counter)
    counts: Counter[str] = field(default_factory=Counter)
    failures: list[str] = field(default_factory=list)

    def __add__(self, other: Tally) -> Tally:
        return Tally(*(one + vars(other)[name] for name, one in vars(self).items()))


def generate(seed: int, number: int, suites: Sequence[Suite] = SUITES) -> tuple[Suite, Case]:
    """Return a case of a seed, and its suite. The suites take turns, as often as their weights say."""
    turns = [suite for suite in suites for _ in range(suite.weight)]
    suite = turns[number % len(turns)]
    return suite, suite.generate(Random(f"{seed}/{number}"))


def check(seed: int, number: int, flags: Sequence[str] = (), suites: Sequence[Suite] = SUITES) -> Tally:
    """Simulate a generated case with further `flags`, and then again for each way to follow each suggestion."""
    suite, case = generate(seed, number, suites)
    tally = Tally(cases=Counter([suite.name]))
    try:
        problems = list(problems_of(suite, case, tally, flags))
    except (AssertionError, LookupError, ValueError):
        problems = [traceback.format_exc()]
    tally.failures = [f"case {number} ({suite.name}): {problem}" for problem in problems]
    return tally


def problems_of(suite: Suite, case: Case, tally: Tally, flags: Sequence[str] = ()) -> Iterator[str]:
    """Yield what is wrong with the advice for a case, and count that advice."""
    outputs: dict[str, Json] = {}
    for advice in suite.advice(case, case.simulate("-o", "json", *flags)):
        helps = advice.explanation.get("helps", ())
        tally.counts.update({"explanations": 1, "explanations with suggestions": bool(helps)})
        yield from (text for text in advice.explanation.get("notTried", ()) if "failed" in text)
        sentences = Counter(one["sentence"] for one in helps)
        yield from (f"{advice.name} is told twice: {text}" for text, times in sentences.items() if times > 1)
        for one in helps:
            tally.advised[suite.name] = 1
            tally.counts.update({"suggestions": 1, "suggestions marked as simulated": one.get("simulated", False)})
            tally.kinds.update(one["kind"].split("+"))
            if _is_unsafe(case, advice, one):
                yield f"{advice.name} gets unsafe advice: {one['sentence']}"
            if unknown := set(one["kind"].split("+")) - suite.appliers.keys():
                yield f"there is no applier for {', '.join(sorted(unknown))}: {one['sentence']}"
                continue
            for changed in _ways(suite, case, advice, one):
                if (key := json.dumps(astuple(changed))) not in outputs:
                    outputs[key] = changed.simulate("-o", "compact-json", "--max-reruns=0")
                if not advice.is_placed(outputs[key]):
                    yield f"{advice.name} is not placed after: {one['sentence']}"
                    break
    tally.counts["simulations of changed inputs"] += len(outputs)


def _is_unsafe(case: Case, advice: Advice, suggestion: Json) -> bool:
    """Return whether a suggestion sets a label of a controller, or evicts a pod of a DaemonSet or the same workload."""
    protected = [*case.all("DaemonSet"), *filter(None, [case.workload_of(advice.name)])]
    for part in suggestion.get("parts") or [suggestion]:
        change = part.get("change", {})
        if part["kind"] == "labelNode" and any("/" in key for key in change):
            return True
        names = (key.rpartition("/")[2] for key in change.get("pods", "").split(","))
        if any(case.workload_of(name) in protected for name in names):
            return True
    return False


def _ways(suite: Suite, case: Case, advice: Advice, suggestion: Json) -> Iterator[Case]:
    """Yield the case after each way to follow a suggestion: on each node that it offers, and by its commands."""
    parts = suggestion.get("parts") or [suggestion]
    for node in _choices(suggestion):
        changed = copy.deepcopy(case)
        for part in parts:
            own = part["nodes"][0] if part is not suggestion and part.get("nodes") else node
            suite.appliers[part["kind"]](changed, Step(advice.name, part["kind"], part.get("change", {}), own))
        yield changed
    if "commands" in suggestion:
        changed = copy.deepcopy(case)
        for line in suggestion["commands"]:
            perform(changed, line)
        yield changed


def _choices(suggestion: Json) -> list[str]:
    if models := suggestion.get("change", {}).get("likeByZone"):
        return models.split(",")
    nodes = suggestion.get("nodes") if "addNode" not in suggestion["kind"] else None
    return (nodes or [""])[: None if suggestion["kind"] in _ON_ANY_NODE else 1]
