"""Builds the configured extenders (buildExtenders in pkg/scheduler/scheduler.go)."""

from __future__ import annotations

import logging
import math
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.client.extender.tls import ExtenderTLSError
from scheduler.config.errors import ConfigError, plain
from scheduler.config.timeouts import STALL_TIMEOUT

if TYPE_CHECKING:
    from scheduler.client.extender.interface import Extender
    from scheduler.config.types import KubeSchedulerConfiguration

log = logging.getLogger(__name__)


def build_extenders(config: KubeSchedulerConfiguration, *, source: str) -> tuple[Extender, ...]:
    """Return the extenders in call order, with ignorable ones last.

    Raises ConfigError, which names `source`, for certificates that can't be used.
    """
    if not config.extenders:
        return ()
    # Imported late: reading a configuration or running a simulation does not otherwise need the HTTP client.
    from scheduler.client.extender.http import HttpExtender

    built = []
    problems = []
    for index, extender in enumerate(config.extenders):
        try:
            built.append(HttpExtender(extender))
        except ExtenderTLSError as exc:
            problems.append(plain(f"couldn't build extenders: {exc}", f"extenders[{index}].tlsConfig"))
    if problems:
        raise ConfigError(source, problems)
    return tuple(sorted(built, key=lambda extender: extender.ignorable))


def without_binding(config: KubeSchedulerConfiguration) -> KubeSchedulerConfiguration:
    """Return the configuration without the extenders' bind verbs, for runs that must not bind real pods."""
    extenders = tuple(replace(extender, bind_verb="") for extender in config.extenders)
    return replace(config, extenders=extenders)


def warn_of_slow_extenders(config: KubeSchedulerConfiguration, stall_timeout: float = STALL_TIMEOUT) -> None:
    """Log a warning if hung extenders can keep one attempt waiting until the scheduler counts as stuck."""
    # An attempt filters the nominated node, filters the other nodes, and then either scores or preempts.
    longest = sum(
        (extender.http_timeout.seconds if extender.http_timeout.seconds > 0 else math.inf) * calls
        for extender in config.extenders
        if (calls := 2 * bool(extender.filter_verb) + bool(extender.prioritize_verb or extender.preempt_verb))
    )
    if 0 < stall_timeout <= longest:
        log.warning(
            "Extenders can delay one attempt by %gs, and the scheduler exits after %gs: lower their httpTimeout or "
            "raise --stall-timeout",
            longest,
            stall_timeout,
        )
