"""Escaping of control characters and of characters that an encoding lacks."""

from __future__ import annotations

import io
import json
import logging
import sys
from contextlib import redirect_stdout

import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st

from scheduler.cli.logs import JsonFormatter, KlogFormatter
from scheduler.cli.streams import escaped_output
from scheduler.cli.structured import as_json, as_yaml
from scheduler.escaping import EscapingStream, escape_line
from scheduler.explain.text.grid import Grid, Styled, show
from tests.hostile_text import HOSTILE, controls_in


def test_every_control_character_is_escaped() -> None:
    plane = "".join(map(chr, range(0x10000)))
    assert len(controls_in(HOSTILE)) == 9
    assert not controls_in(escape_line(plane))
    assert escape_line("é日\\\t\n\x1b", "latin-1") == r"é\u65e5\\t\n\u001b"


@pytest.mark.parametrize("encoding", ["utf-8", "ascii", "latin-1", "shift_jis"])
@settings(max_examples=30, deadline=None)
@given(st.text())
@example(HOSTILE)
@example("a\u202eb")
def test_json_and_yaml_keep_their_values(encoding: str, text: str) -> None:
    for dump, load in ((as_json, json.loads), (as_yaml, yaml.safe_load)):
        raw = io.BytesIO()
        stream = io.TextIOWrapper(raw, encoding, write_through=True)
        with redirect_stdout(stream), escaped_output():
            sys.stdout.write(dump({text: [text, "1", 1]}))
        output = raw.getvalue().decode()
        assert load(output) == {text: [text, "1", 1]}
        assert not controls_in(output)


def test_binary_json_keeps_its_value() -> None:
    raw = io.BytesIO()
    stream = EscapingStream(io.TextIOWrapper(raw, "ascii"))
    stream.buffer.writelines([json.dumps(HOSTILE, ensure_ascii=False).encode()])
    assert json.loads(raw.getvalue()) == HOSTILE
    assert not controls_in(raw.getvalue().decode())


def test_tables_stay_aligned_and_gain_no_lines() -> None:
    out = io.StringIO()
    show(out, [Styled("\na\nb\n"), Grid(("A", "B"), [("x\ny", Styled("\x1b"))])])
    assert out.getvalue().splitlines() == ["", r"a\nb", "", "A      B", r"x\ny   \u001b"]


@pytest.mark.parametrize("formatter", [KlogFormatter(), JsonFormatter()])
def test_a_log_record_cannot_forge_another(formatter: logging.Formatter) -> None:
    record = logging.LogRecord("x", logging.ERROR, "x.py", 1, "%s", (HOSTILE,), (OSError, OSError(HOSTILE), None))
    text = formatter.format(record)
    assert not controls_in(text)
    assert all(line.startswith("\t") for line in text.splitlines()[1:])
    if isinstance(formatter, JsonFormatter):
        assert json.loads(text)["msg"] == HOSTILE
