"""A SIGTERM during the imports. e2e/test_pid_one.py sends it to a real PID 1."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from scheduler import startup
from scheduler.cli.main import main

ROOT = Path(__file__).parents[1]
SCRIPT = str(Path(sys.executable).with_name("berth"))
MODULE = ("-m", "scheduler")
_HOOK = """\
import os, signal, sys

def terminate(event, arguments):
    if event == "import" and arguments[0] == {module!r}:
        print("pid", os.getpid(), flush=True)
        os.kill(os.getpid(), signal.SIGTERM)

sys.addaudithook(terminate)
"""


def terminated_at(module: str, directory: Path) -> dict[str, str]:
    """Return an environment in which Python prints its PID and gets SIGTERM when it imports `module`."""
    (directory / "sitecustomize.py").write_text(_HOOK.format(module=module))
    return {**os.environ, "PYTHONPATH": os.pathsep.join(map(str, (directory, ROOT))), "KUBECONFIG": os.devnull}


@pytest.mark.parametrize(
    ("arguments", "module", "code"),
    [
        ((*MODULE, "run"), "scheduler.compat.finder", 0),
        ((SCRIPT, "run"), "scheduler.compat.finder", 0),
        ((SCRIPT, "--context", "x", "run"), "scheduler.config.flags", 0),
        (("-c", "from scheduler.cli.main import main; main(['run'])"), "scheduler.config.flags", 0),
        ((*MODULE, "help", "run"), "scheduler.config.flags", -signal.SIGTERM),
        ((SCRIPT, "version"), "scheduler.compat.finder", -signal.SIGTERM),
        (("-c", "import scheduler.cli.main", "run"), "scheduler.cli.errors", -signal.SIGTERM),
    ],
)
def test_only_berth_run_handles_sigterm_during_its_imports(arguments, module, code, tmp_path):
    done = subprocess.run([sys.executable, *arguments], env=terminated_at(module, tmp_path), capture_output=True)
    assert done.stdout.startswith(b"pid")
    assert (done.returncode, done.stderr) == (code, b"")


@pytest.mark.parametrize("handler", [signal.SIG_DFL, signal.default_int_handler])
def test_a_caller_of_main_keeps_its_handler(handler, tmp_path):
    before = signal.signal(signal.SIGTERM, handler)
    try:
        assert main(["run", f"--write-config-to={tmp_path / 'config.yaml'}"]) == 0
        assert signal.getsignal(signal.SIGTERM) is handler
    finally:
        signal.signal(signal.SIGTERM, before)


def test_another_thread_installs_nothing():
    before = signal.getsignal(signal.SIGTERM)
    with ThreadPoolExecutor() as pool:
        pool.submit(startup.exit_on_sigterm).result()
    assert signal.getsignal(signal.SIGTERM) is before
