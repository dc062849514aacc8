"""Polls the configuration file and reloads it while the scheduler runs."""

from __future__ import annotations

import asyncio
import logging
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NoReturn

from scheduler.assembly.configuration import parse_config
from scheduler.config.errors import ConfigError
from scheduler.operator.active_config import FILE

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.operator.active_config import ActiveConfiguration, Change

log = logging.getLogger(__name__)

PERIOD: Final = 2.0
"""Seconds between polls. A mounted ConfigMap itself takes about a minute to update."""

_Mark = tuple[int, int, int, int]


class ConfigFile:
    """Detects changes to a file that is rewritten, replaced by a rename, or swapped through a symbolic link."""

    def __init__(self, path: str) -> None:
        self.path = path
        self._seen: _Mark | None = None
        self._read: _Mark | None = None
        self._missing = False

    def poll(self) -> bytes | None:
        """Return the content if it may have changed since it was last returned, otherwise None.

        To avoid partial writes, the file is read only after two polls see the same metadata. An unreadable file is
        logged once and polled until it is readable again.
        """
        try:
            mark = _mark(self.path)
            if mark != self._seen:
                self._seen = mark
                return None
            if mark == self._read:
                return None
            content = Path(self.path).read_bytes()
        except OSError as exc:
            if not self._missing:
                self._missing = True
                log.warning("%s can't be read, the last good configuration stays active: %s", self.path, exc)
            return None
        self._missing = False
        self._read = mark
        return content


class FileReload:
    """Applies a configuration file if its parsed content has changed."""

    def __init__(
        self, path: str, running: ActiveConfiguration, document: Any, changed: Callable[[], object] | None = None
    ) -> None:
        self._path = path
        self._changed = changed
        self._running = running
        self._document = document

    def reload(self, content: bytes) -> None:
        """Activate the file's content, or log why it was rejected."""
        try:
            given = parse_config(content, source=self._path)
            if given == self._document:
                return
            self._document = given
            change = self._running.use_file(given)
        except ConfigError as exc:
            self._document = None  # so that the next content is always applied and logged
            self._running.count_rejection(FILE)
            log.error("%s is rejected, the last good configuration stays active:\n%s", self._path, exc)
            return
        self._running.count_reload(FILE)
        _log_change(self._path, change)
        if self._changed is not None:
            self._changed()


async def follow(
    path: str,
    running: ActiveConfiguration,
    document: Any,
    *,
    changed: Callable[[], object] | None = None,
    period: float = PERIOD,
) -> NoReturn:
    """Reload the file on each change, until cancelled.

    `document` is its content at startup. `changed` is called after each successful reload.
    """
    await poll_file(path, FileReload(path, running, document, changed).reload, period=period)


async def poll_file(path: str, reload: Callable[[bytes], None], *, period: float = PERIOD) -> NoReturn:
    """Call `reload` with the file's content whenever it may have changed, until cancelled."""
    file = ConfigFile(path)
    while True:
        content = file.poll()
        if content is not None:
            reload(content)
        await asyncio.sleep(period)


def _mark(path: str) -> _Mark:
    found = Path(path).stat()
    return found.st_dev, found.st_ino, found.st_size, found.st_mtime_ns


def _log_change(path: str, change: Change) -> None:
    changed = f"changed profiles: {', '.join(change.profiles)}" if change.profiles else "no profile changes"
    log.info("%s is active; %s", path, changed)
    if change.restart:
        log.warning("%s: takes effect only after a restart: %s", path, ", ".join(change.restart))
