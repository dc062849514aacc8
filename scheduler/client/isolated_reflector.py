"""A reflector for resources that only some profiles need."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.client.kinds import CRD_FIX, RBAC_FIX, T
from scheduler.client.reflector import Reflector

if TYPE_CHECKING:
    from scheduler.client.backoff import Backoff
    from scheduler.client.errors import ApiError

_FIXES: Final = {403: RBAC_FIX, 404: CRD_FIX}
_RETRY_CAP: Final = 10.0


class IsolatedReflector(Reflector[T]):
    """Reports a failing list or watch in `Informer.error`, so that it delays neither startup nor other profiles."""

    _closed = False

    def close(self) -> None:
        """Release the callers of `relist`, because `run` is being cancelled."""
        self._closed = True
        self._listed.set()

    async def relist(self) -> None:
        """Return once a new list is applied or rejected, or the reflector is closed."""
        if not self._closed:
            await super().relist()

    def _handle_api_error(self, error: ApiError) -> float:
        fix = _FIXES.get(error.status)
        if fix is None and (error.is_expired or (self._version and self.staleness < self._settings.stale_after)):
            return super()._handle_api_error(error)
        self._unavailable(f"{error}; {fix}" if fix else str(error))
        if error.is_not_found:
            for key in list(self._informer.keys()):
                self._informer.remove(key)
        return max(min(self._backoff.next(), _RETRY_CAP), error.retry_after or 0.0)

    def _failed(self, error: Exception, backoff: Backoff) -> float:
        if not self._version or self.staleness >= self._settings.stale_after:
            self._unavailable(str(error) or type(error).__name__)
        return super()._failed(error, backoff)

    def _unavailable(self, reason: str) -> None:
        self._informer.set_error(f"cannot watch {self._resource.plural} in {self._resource.api_version}: {reason}")
        self._version, self._last_error, self._absent = "", reason, True
        self._listed.set()
