"""Text from objects cannot control the terminal, in any command or encoding."""

from __future__ import annotations

import io
import json
import sys
from typing import TYPE_CHECKING

import pytest
import yaml

from scheduler.cli.main import main
from scheduler.cli.streams import escaped_output
from scheduler.explain.text.grid import Styled, show
from tests.builders import node, pod
from tests.hostile_text import HOSTILE, controls_in
from tests.simulate.snapshot.test_same_what_ifs import as_manifest

if TYPE_CHECKING:
    from pathlib import Path


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def test_styles_reach_a_terminal_but_escapes_in_text_do_not(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = Terminal()
    monkeypatch.setattr(sys, "stdout", terminal)
    monkeypatch.setenv("TERM", "xterm")
    with escaped_output():
        show(sys.stdout, [Styled("\x1b[2J", "bold")])
        sys.stdout.write("\x1b[2J\n")
    assert terminal.getvalue() == "\x1b[1m\\u001b[2J\x1b[0m\n\\u001b[2J\n"
    assert sys.stdout is terminal


@pytest.mark.parametrize("encoding", ["utf-8", "ascii"])
@pytest.mark.parametrize(
    "command",
    [
        *(f"simulate -f in.json -o {output}" for output in ("table", "wide", "json", "yaml")),
        *(f"simulate -f in.json --compare --cordon n1 -o {output}" for output in ("wide", "json", "yaml")),
        *(f"simulate -f in.json --fill pod.json -o {output}" for output in ("wide", "yaml")),
        *(f"config --config config.json -o {output}" for output in ("json", "yaml")),
        "demo in.json",
    ],
)
def test_commands_escape_text_from_objects(
    command: str, encoding: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    named = as_manifest(pod(HOSTILE).set("spec.schedulerName", "berth"))
    claiming = pod("p").set("spec.schedulerName", "berth").volume("v", persistentVolumeClaim={"claimName": HOSTILE})
    unknown = {"apiVersion": "example.com/v1", "kind": HOSTILE, "metadata": {"name": "x"}}
    config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    files = {
        "in.json": [as_manifest(node("n1").capacity(cpu="1", pods="3")), named, as_manifest(claiming), unknown],
        "pod.json": named,
        "config.json": {**config, "profiles": [{"schedulerName": HOSTILE}]},
    }
    for name, value in files.items():
        (tmp_path / name).write_text(json.dumps(value))
    monkeypatch.chdir(tmp_path)
    out, errors = io.BytesIO(), io.BytesIO()
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(out, encoding, write_through=True))
    monkeypatch.setattr(sys, "stderr", io.TextIOWrapper(errors, encoding, write_through=True))
    assert main(command.split()) == 0, errors.getvalue()
    text = (out.getvalue() + errors.getvalue()).decode()
    assert "FORGED" in text
    assert "\nFORGED" not in text
    assert not controls_in(text)
    if command.endswith(("-o json", "-o yaml")):
        value = (json.loads if command.endswith("json") else yaml.safe_load)(out.getvalue())
        assert json.dumps(HOSTILE)[1:-1] in json.dumps(value)
