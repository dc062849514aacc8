"""The headers that identify a client: tokens from their sources, and impersonation."""

from __future__ import annotations

import logging
import math
import time
from base64 import urlsafe_b64decode
from typing import TYPE_CHECKING, Final
from urllib.parse import quote

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from pathlib import Path

    from scheduler.client.kubeconfig import AuthProvider, User
    from scheduler.client.tls import ClientTls

__all__ = ["AuthError", "Credentials", "FileToken", "HeaderSource", "OidcToken", "bearer", "impersonation"]

log = logging.getLogger(__name__)

#: Seconds until token and certificate files are read again, as in client-go (transport/token_source.go).
_RELOAD_PERIOD: Final = 60.0
_USE_EXEC: Final = "use an exec credential plugin instead, such as kubelogin or your cloud provider's"


class AuthError(Exception):
    """No usable credentials. The message says which file or variable is wrong."""


def bearer(token: str) -> dict[str, str]:
    """Return the header for a token, or none for an empty token. Raises AuthError."""
    if not token.isprintable():
        raise AuthError("the token contains a line break or control character")
    return {"Authorization": f"Bearer {token}"} if token else {}


class HeaderSource:
    """Constant headers, and the base class of headers that are renewed."""

    def __init__(self, headers: Mapping[str, str]) -> None:
        self._headers = headers

    async def __call__(self, *, renew: bool = False) -> Mapping[str, str]:
        """Return the headers for the next request; `renew` after the server has rejected them."""
        if renew or self._is_stale():
            await self._renew()
        return self._headers

    def known(self) -> Mapping[str, str] | None:
        """Return the headers, or None if they must be awaited."""
        return None if self._is_stale() else self._headers

    def _is_stale(self) -> bool:
        return False

    async def _renew(self) -> None:
        """Replace the headers; on failure, log it and keep them."""


class FileToken(HeaderSource):
    """A token in a file that is rotated. Raises AuthError if the file is unusable and there is no `fallback` token."""

    def __init__(self, path: Path, clock: Callable[[], float], fallback: str = "") -> None:
        super().__init__(bearer(fallback))
        self._path = path
        self._clock = clock
        self._read()

    def _is_stale(self) -> bool:
        return self._clock() - self._read_at >= _RELOAD_PERIOD

    async def _renew(self) -> None:
        self._read()

    def _read(self) -> None:
        self._read_at = self._clock()
        try:
            token = self._path.read_text(encoding="utf-8").strip()
            if not token:
                raise AuthError("the file is empty")
            self._headers = bearer(token)
        except (OSError, UnicodeError, AuthError) as exc:
            if not self._headers:
                raise AuthError(f"token file {self._path} can't be read: {exc}") from exc
            log.warning("token file %s can't be read, the last token stays in use: %s", self._path, exc)


class _Claims(msgspec.Struct):
    exp: float = math.inf


class OidcToken(HeaderSource):
    """The id-token of `auth-provider: oidc`. Raises AuthError if it has expired, and for other providers.

    It is never refreshed: that can use up the refresh token, which would then have to be written to the kubeconfig.
    """

    def __init__(self, provider: AuthProvider) -> None:
        if provider.name != "oidc":
            raise AuthError(f"auth-provider {provider.name!r} is not supported; {_USE_EXEC}")
        token = provider.config.get("id-token", "")
        try:
            _, payload, _ = token.split(".")
            expiry = msgspec.json.decode(urlsafe_b64decode(payload + "=="), type=_Claims).exp
        except (ValueError, msgspec.DecodeError):
            expiry = 0
        if expiry <= time.time():
            raise AuthError(f"auth-provider oidc has no valid id-token, and Berth does not refresh it; {_USE_EXEC}")
        super().__init__(bearer(token))

    async def _renew(self) -> None:
        log.warning("The id-token of auth-provider oidc was rejected, and Berth does not refresh it; %s", _USE_EXEC)


class _RepeatedName(str):
    """A header name that equals only itself, so that a dict can hold it once per value.

    The API server does not split impersonation headers at commas: each group needs its own line.
    """

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return self is other

    def __hash__(self) -> int:
        return id(self)


def impersonation(user: User) -> dict[str, str]:
    """Return the Impersonate-* headers of a kubeconfig user. Raises AuthError."""
    single = {"Impersonate-User": user.as_user, "Impersonate-Uid": user.as_uid}
    headers = {name: value for name, value in single.items() if value}
    extra = {f"Impersonate-Extra-{quote(key, safe='')}": values for key, values in user.as_user_extra.items()}
    for name, values in {"Impersonate-Group": user.as_groups, **extra}.items():
        headers.update((_RepeatedName(name), value) for value in values)
    if not all(value.isprintable() for value in headers.values()):
        raise AuthError("an impersonated name contains a line break or control character")
    return headers


class Credentials:
    """The headers of `source` plus `extra`. Reloads the certificates of `tls` periodically and after a rejection."""

    def __init__(
        self, source: HeaderSource, extra: Mapping[str, str], tls: ClientTls, clock: Callable[[], float]
    ) -> None:
        self._source = source
        self._extra = extra
        self._tls = tls
        self._clock = clock
        self._reload_at = clock() + _RELOAD_PERIOD

    async def __call__(self, *, renew: bool = False) -> Mapping[str, str]:
        """Return the headers for the next request; `renew` after the server has rejected the credentials."""
        if renew or self._clock() >= self._reload_at:
            self._reload_at = self._clock() + _RELOAD_PERIOD
            self._tls.refresh()
        return {**await self._source(renew=renew), **self._extra}

    def known(self) -> Mapping[str, str] | None:
        """Return the headers, or None if they must be awaited."""
        headers = self._source.known()
        return None if headers is None or self._clock() >= self._reload_at else {**headers, **self._extra}
