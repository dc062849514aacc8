"""Patterns mean what they mean in RE2, or are refused."""

import pytest
from cel_expr_python import cel

from scheduler.volcano.topology.patterns import compile_pattern

NAMES = ["node-1", "node-12", "gpu-node-3.example", "a", "n-f", "10"]


@pytest.mark.parametrize(
    "pattern",
    [r"node-\d$", "^node-[0-9]{2,}", r"\Anode-1\z", "[[:digit:]]{2}", "^[^[:alpha:]]+$", r"(?i)^GPU|\.exam", r"\bnode",
     "(?P<x>n)-[[:xdigit:]]", "^[[:alnum:]-]+?$", r"a\\z"],
)  # fmt: skip
def test_a_pattern_selects_what_re2_selects(pattern):
    program = cel.NewEnv(variables={"n": cel.Type.STRING, "p": cel.Type.STRING}).compile("n.matches(p)")
    expected = [name for name in NAMES if program.eval(data={"n": name, "p": pattern}).value() is True]
    assert list(filter(compile_pattern(pattern).search, NAMES)) == expected


@pytest.mark.parametrize(
    "pattern", ["(", "n(?=o)", r"(a)\1", "a{,3}", "a*+", r"\pL", "[[:^digit:]]", r"a\Z", "(?U)a", r"\Qa", "(?<x>a)"]
)
def test_an_invalid_pattern_or_one_with_another_meaning_is_refused(pattern):
    with pytest.raises(ValueError, match=r"not supported|at position"):
        compile_pattern(pattern)
