"""Imports that do not block the event loop."""

import asyncio
import sys
import threading

import pytest

from scheduler.concurrency.imports import import_in_thread


@pytest.fixture
def write_module(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    yield (tmp_path / "late_module.py").write_text
    sys.modules.pop("late_module", None)


async def test_the_loop_runs_while_an_import_computes(write_module, monkeypatch):
    started, release = threading.Event(), threading.Event()
    monkeypatch.setattr(sys, "late_events", (started, release), raising=False)
    write_module(
        "import sys, time\n"
        "started, release = sys.late_events\n"
        "started.set()\n"
        "end = time.monotonic() + 60\n"
        "while not release.is_set() and time.monotonic() < end: pass\n"
        "RELEASED = release.is_set()\n"
    )
    importing = asyncio.create_task(import_in_thread("late_module"))
    await asyncio.to_thread(started.wait)
    release.set()
    await importing
    assert sys.modules["late_module"].RELEASED


@pytest.mark.parametrize(("source", "cause"), [("import absent_module", "ModuleNotFoundError"), ("1 / 0", "ZeroDiv")])
async def test_every_failure_is_an_import_error_that_names_the_cause(write_module, source, cause):
    write_module(source)
    with pytest.raises(ImportError, match=f"cannot import late_module: {cause}"):
        await import_in_thread("late_module")
