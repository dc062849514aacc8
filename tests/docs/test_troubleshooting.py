"""The messages that docs/troubleshooting.md quotes are in the source."""

import ast
import functools
import re

import pytest
from markdown_it import MarkdownIt

from tests.docs.console import ROOT

PAGE = (ROOT / "docs/troubleshooting.md").read_text(encoding="utf-8")
MESSAGES = [
    token.content
    for table in re.findall(r"^\| Message \|.*\n((?:\|.*\n)+)", PAGE, re.MULTILINE)
    for row in table.splitlines()
    for token in MarkdownIt().parseInline(row.split("|")[1])[0].children
    if token.type == "code_inline"
]


def strings(source):
    """Yield the string literals of a module, except docstrings, with `…` for each placeholder."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.JoinedStr):
            yield "".join(part.value if isinstance(part, ast.Constant) else "…" for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
            yield re.sub(r"%[sdg]", "…", node.value)


@functools.cache
def sources():
    return [file.read_text(encoding="utf-8") for file in ROOT.glob("scheduler/**/*.py")]


def is_in(message, modules):
    word = max(re.findall(r"\w+", message), key=len)
    return any(message in text for source in modules if word in source for text in strings(source))


@pytest.mark.parametrize("message", MESSAGES)
def test_quoted_message_is_in_the_source(message):
    assert is_in(message, sources())


def test_every_table_of_messages_is_read():
    assert {"waiting for scheduling gates", "leaderelection lost", "no Berth in namespace"} <= set(MESSAGES)


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ('log("lost %d pods", count)', True),
        ('text = ("lost " f"{count} pods")', True),
        ('log("lost %d nodes", count)', False),
        ('"""lost … pods"""  # lost … pods', False),
    ],
)
def test_checker_accepts_only_string_literals(source, found):
    assert is_in("lost … pods", [source]) is found
