"""Berth presents the identity that kubectl presents for each kubeconfig of the table."""

import os
import re
from contextlib import nullcontext
from unittest.mock import patch

import pytest

from scheduler.client.auth import AuthError, connect
from scheduler.client.errors import ConnectError
from scheduler.client.transport.session import Session
from tests.fakes.kubeconfigs import CASES, A, Case, config, prepared, token, write_config


async def run(case, home):
    fails = isinstance(case.expected, str)
    outcome = pytest.raises((AuthError, ConnectError), match=re.escape(case.expected)) if fails else nullcontext()
    async with prepared(case, home) as env:
        with patch.dict(os.environ, env, clear=True), outcome:
            async with Session(await connect(context=case.context)) as session:
                await session.request("GET", "/identity")


@pytest.mark.parametrize("name", CASES)
async def test_table(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    await run(CASES[name], tmp_path)


async def test_the_table_detects_a_wrong_identity(tmp_path):
    with pytest.raises(AssertionError, match="the servers saw"):
        await run(Case([A], token("b")), tmp_path)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (config(current_context=""), "current-context is not set"),
        (config(clusters=[]), "cluster 'a' is not defined"),
        (config(), "the server must be a URL"),
        ("users: &a [*a]", "cannot read"),
        ("token: hunter2: x", "line 1 is not valid YAML"),
    ],
    ids=["no context", "no cluster", "no server", "cycle", "syntax"],
)
async def test_an_unusable_file_is_rejected_without_quoting_secrets(tmp_path, content, message):
    with pytest.raises(AuthError, match=message) as raised:
        await connect(write_config(tmp_path, content, SERVER=""))
    assert "hunter2" not in str(raised.value)


async def test_a_tilde_is_expanded(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    write_config(tmp_path, A, SERVER="https://a.invalid")
    assert (await connect("~/config")).base_url == "https://a.invalid"
