"""Applies a changed scheduler.conf to a running Volcano profile."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING

from scheduler.config.volcano.load import parse_conf
from scheduler.operator.active_config import FILE

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.operator.active_config import ActiveConfiguration

log = logging.getLogger(__name__)


class ConfReload:
    """Passes each valid, changed conf to `apply`, which may raise ValueError. `running` counts the outcomes."""

    def __init__(
        self, path: str, conf: VolcanoConf, apply: Callable[[VolcanoConf], None], running: ActiveConfiguration
    ) -> None:
        self._path = path
        self._last: VolcanoConf | None = conf
        self._apply = apply
        self._running = running

    def reload(self, content: bytes) -> None:
        """Activate the file's content, or log why it was rejected."""
        try:
            conf = parse_conf(content, self._path)
            if self._last is not None and (conf, conf.warnings) == (self._last, self._last.warnings):
                return
            self._apply(conf)
        except ValueError as exc:
            self._last = None  # so that restoring the file is logged too
            self._running.count_rejection(FILE)
            log.error("%s is rejected, the last good Volcano conf stays active:\n%s", self._path, exc)
            return
        self._last = conf
        self._running.count_reload(FILE)
        for warning in conf.warnings:
            log.warning("%s", warning)
        log.info("%s is active; actions: %s", self._path, ", ".join(conf.actions))
