"""Patterns mean what they mean in RE2."""

import pytest
from cel_expr_python import cel

from scheduler.volcano.topology import patterns
from scheduler.volcano.topology.patterns import matching

NAMES = ["node-1", "node-12", "gpu-node-3.example", "a", "n-f", "10"]


@pytest.mark.parametrize(
    "pattern",
    [r"node-\d$", "^node-[0-9]{2,}", r"\Anode-1\z", "[[:digit:]]{2}", "^[^[:alpha:]]+$", r"(?i)^GPU|\.exam", r"\bnode",
     "(?P<x>n)-[[:xdigit:]]", "^[[:alnum:]-]+?$", r"a\\z",
     r"\pL-", "a{,3}", "^(a|10)$", r"^\w+-[0-9a-f]{1,2}", "[^n.-]$"],
)  # fmt: skip
def test_a_pattern_selects_what_re2_selects(pattern):
    program = cel.NewEnv(variables={"n": cel.Type.STRING, "p": cel.Type.STRING}).compile("n.matches(p)")
    expected = [name for name in NAMES if program.eval(data={"n": name, "p": pattern}).value() is True]
    assert matching(pattern, NAMES) == set(expected)


@pytest.mark.parametrize("names", [NAMES, []])
@pytest.mark.parametrize("pattern", ["(", "n(?=o)", r"(a)\1", "a*+", r"a\Z", "[z-a]"])
def test_an_invalid_pattern_is_refused(pattern, names):
    with pytest.raises(ValueError, match="INVALID_ARGUMENT"):
        matching(pattern, names)


@pytest.mark.parametrize("pattern", ["^([a-z0-9]+-?)+-gpu$", ".*" * 30 + "-gpu$"])
def test_a_pattern_on_which_backtracking_would_not_end(pattern):
    name = "gke-production0cluster0europe0west4-default0pool0with0a0long0name"
    assert matching(pattern, [name, f"{name}-gpu"]) == {f"{name}-gpu"}


def test_without_the_cel_library_only_simple_patterns_work(monkeypatch):
    monkeypatch.setattr(patterns, "cel_problem", lambda: "missing")
    assert matching("^node-[0-9]+$", NAMES) == {"node-1", "node-12"}
    with pytest.raises(ValueError, match="cel-expr-python"):
        matching("[[:digit:]]", NAMES)
