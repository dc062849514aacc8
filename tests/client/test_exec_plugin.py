"""Prompts, renewal and hangs of exec plugins. The table in test_kubeconfig.py covers their input and output."""

import asyncio
import json
import os
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from scheduler.client import exec_plugin
from scheduler.client.auth import connect
from scheduler.client.transport.session import Session
from tests.fakes.kubeconfigs import PAIR, V1, config, write_config
from tests.fakes.network import client_certificate, identity_server, server_context

SCRIPT = """#!/bin/sh
cd "$(dirname "$0")"
echo $$ >> runs
echo "Enter the code:" >&2
if [ -t 0 ]; then read code; echo "got $code" >&2; fi
while [ -e hold ]; do sleep 0.02; done
cat output
"""
ONE, TWO = {"Authorization": "Bearer one"}, {"Authorization": "Bearer two"}


class Plugin:
    """A plugin that waits for as long as the file `hold` exists."""

    def __init__(self, directory):
        self.directory, self.hold, self.now = directory, directory / "hold", 0.0
        (directory / "login").write_text(SCRIPT)
        (directory / "login").chmod(0o700)
        self.returns(token="one")

    def returns(self, **status):
        (self.directory / "output").write_text(json.dumps({"apiVersion": V1, "status": status}))

    def kubeconfig(self, server="https://a.invalid"):
        return write_config(self.directory, config({"exec": {"apiVersion": V1, "command": "./login"}}), SERVER=server)

    async def connect(self, *server):
        return await connect(self.kubeconfig(*server), clock=lambda: self.now)

    def runs(self):
        return len((self.directory / "runs").read_text().split())


@pytest.fixture
def plugin(tmp_path):
    return Plugin(tmp_path)


def test_a_plugin_can_prompt_on_the_terminal_and_its_key_is_private_and_removed_at_exit(plugin):
    plugin.returns(**PAIR)
    code = (
        "import os, sys, uvloop; from scheduler.client.auth import connect;"
        "connection = uvloop.run(connect(sys.argv[1])); path = connection.client_certificate[0];"
        "print(path, oct(os.stat(path).st_mode))"
    )
    keyboard, terminal = os.openpty()
    with open(keyboard, "wb", buffering=0) as keys, open(terminal) as stdin:
        keys.write(b"1234\n")
        command = [sys.executable, "-c", code, plugin.kubeconfig()]
        result = subprocess.run(command, stdin=stdin, capture_output=True, text=True, check=True)
    assert result.stderr == "Enter the code:\ngot 1234\n"
    path, mode = result.stdout.split()
    assert (mode, Path(path).exists()) == ("0o100600", False)


async def test_requests_share_one_run_that_survives_their_deadlines(plugin):
    authorize = (await plugin.connect()).authorize
    plugin.hold.touch()
    plugin.returns(token="two")
    others = asyncio.gather(*(authorize(renew=True) for _ in range(5)))
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(authorize(renew=True), 0.1)
    plugin.hold.unlink()
    assert await others == [TWO] * 5
    assert plugin.runs() == 2


async def test_a_token_is_renewed_in_the_background_before_it_expires(plugin):
    plugin.returns(token="one", expirationTimestamp=(datetime.now(UTC) + timedelta(seconds=59)).isoformat())
    authorize = (await plugin.connect()).authorize
    plugin.returns(token="two")
    plugin.now = 11.0
    assert await authorize() == ONE
    await asyncio.gather(*(task for task in asyncio.all_tasks() if task.get_name() == "exec plugin"))
    assert await authorize() == TWO


async def test_a_hung_renewal_is_ended_and_the_next_one_works(plugin, monkeypatch, caplog):
    authorize = (await plugin.connect()).authorize
    plugin.hold.touch()
    with monkeypatch.context() as patch:
        patch.setattr(exec_plugin, "_RENEW_TIMEOUT", 0.3)
        assert await authorize(renew=True) == ONE
    assert "timed out" in caplog.text
    plugin.hold.unlink()
    plugin.returns(token="two")
    assert await authorize(renew=True) == TWO


async def test_a_rejected_certificate_is_replaced_by_the_plugins_next_one(plugin):
    plugin.returns(**PAIR)
    async with (
        identity_server(server_context(), accepts=lambda identity: identity["certificate"] == "next") as server,
        Session(await plugin.connect(server.url)) as session,
    ):
        plugin.returns(**dict(zip(PAIR, client_certificate("next"), strict=True)))
        await session.request("GET", "/")
    assert server.seen == [{"certificate": "jane"}, {"certificate": "next"}]
