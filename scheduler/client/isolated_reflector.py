"""A reflector for resources that only some profiles need."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from scheduler.client.kinds import CRD_FIX, RBAC_FIX, T
from scheduler.client.reflector import Reflector

if TYPE_CHECKING:
    from scheduler.client.backoff import Backoff
    from scheduler.client.errors import ApiError

_FIXES: Final = {403: RBAC_FIX, 404: CRD_FIX}
_RETRY_CAP: Final = 10.0
_PATIENCE: Final = 5.0
"""Seconds until a list that has delivered nothing counts as failing, as when a conversion webhook hangs."""


class IsolatedReflector(Reflector[T]):
    """Reports a failing list or watch in `Informer.error`, so that it delays neither startup nor other profiles."""

    _closed = False
    _silent = False

    def close(self) -> None:
        """Release the callers of `relist`, because `run` is being cancelled."""
        self._closed = True
        self._listed.set()

    async def relist(self) -> None:
        """Return once a new list is applied or rejected, or the reflector is closed."""
        if self._silent:  # The error is reported already, and stays until a list is applied.
            self._request_relist()
        elif not self._closed:
            await super().relist()

    async def _attempt(self) -> float:
        if self._version:
            return await super()._attempt()
        timer = asyncio.get_running_loop().call_later(_PATIENCE, self._check_silence, self._received)
        try:
            return await super()._attempt()
        finally:
            timer.cancel()

    def _check_silence(self, received: int) -> None:
        """Report a list that has delivered nothing so far. It continues, and clears the error if it succeeds."""
        if not self._version and self._received == received and not self._silent:
            self._silent = True
            self._unavailable(f"the list request has returned nothing for {_PATIENCE:g} s")

    async def _end_list(self, version: str) -> None:
        self._silent = False
        await super()._end_list(version)

    def _delay_before_plain_list(self, error: Exception) -> float:  # noqa: ARG002
        """Return 0. The Retry-After of a watch cache that cannot start is up to 30 s, and a plain list bypasses it."""
        return 0.0

    async def _handle_api_error(self, error: ApiError) -> float:
        fix = _FIXES.get(error.status)
        if fix is None and (error.is_expired or (self._version and self.staleness < self._settings.stale_after)):
            return await super()._handle_api_error(error)
        self._unavailable(f"{error}; {fix}" if fix else str(error))
        if error.is_not_found:
            await self._remove(list(self._informer.keys()))
        return max(min(self._backoff.next(), _RETRY_CAP), error.retry_after or 0.0)

    def _failed(self, error: Exception, backoff: Backoff) -> float:
        if not self._version or self.staleness >= self._settings.stale_after:
            self._unavailable(str(error) or type(error).__name__)
        return super()._failed(error, backoff)

    def _unavailable(self, reason: str) -> None:
        self._informer.set_error(f"cannot watch {self._resource.plural} in {self._resource.api_version}: {reason}")
        self._version, self._last_error, self._absent = "", reason, True
        self._listed.set()
