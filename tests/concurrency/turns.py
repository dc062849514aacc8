"""Tells in which iteration of the event loop something happens, so that a test of yielding needs no clock."""

import asyncio
from collections import Counter


class Turns:
    """Counts the calls of `note` in each iteration of the running loop."""

    def __init__(self):
        self._counts, self._turn = Counter(), 0

    def note(self, *_args, **_options):
        if not self._counts[self._turn]:
            asyncio.get_running_loop().call_soon(self._advance)
        self._counts[self._turn] += 1

    def _advance(self):
        self._turn += 1

    @property
    def total(self):
        return self._counts.total()

    @property
    def most(self):
        """The most calls without a yield between them."""
        return max(self._counts.values())

    def watch(self, monkeypatch, owner, name):
        """Note each call of a method."""
        method = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *args, **options: self.note() or method(*args, **options))
        return self


def yield_at_every_checkpoint(monkeypatch):
    monkeypatch.setattr("scheduler.concurrency.suspension._CHECKPOINT_INTERVAL", 0)
