"""Sends token and access reviews to the API server and caches the results.

Follows k8s.io/apiserver/plugin/pkg/authenticator/token/webhook and .../authorizer/webhook.
"""

from __future__ import annotations

import asyncio
import hashlib
import secrets
import time
from collections.abc import Awaitable, Callable, Hashable, Mapping
from typing import Any, Generic, TypeVar

import msgspec

from scheduler.server.identity import AuthenticationError, AuthorizationError, Decision, Resource, User
from scheduler.server.options import CONFIG_MAP_NAME, CONFIG_MAP_NAMESPACE

Post = Callable[[str, Mapping[str, Any]], Awaitable[Any]]
Get = Callable[[str], Awaitable[Any]]
Answer = TypeVar("Answer")

TOKEN_REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"
ACCESS_REVIEWS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
CONFIG_MAP = f"/api/v1/namespaces/{CONFIG_MAP_NAMESPACE}/configmaps/{CONFIG_MAP_NAME}"


class _UserInfo(msgspec.Struct):
    username: str = ""
    uid: str = ""
    groups: tuple[str, ...] | None = None
    extra: dict[str, tuple[str, ...]] | None = None


class _TokenStatus(msgspec.Struct):
    authenticated: bool = False
    user: _UserInfo = msgspec.field(default_factory=_UserInfo)
    error: str = ""


class _AccessStatus(msgspec.Struct):
    allowed: bool = False
    denied: bool = False
    reason: str = ""


class _TokenReview(msgspec.Struct):
    status: _TokenStatus = msgspec.field(default_factory=_TokenStatus)


class _AccessReview(msgspec.Struct):
    status: _AccessStatus = msgspec.field(default_factory=_AccessStatus)


class _ConfigMap(msgspec.Struct):
    data: dict[str, str] | None = None


class TtlCache(Generic[Answer]):
    """A cache of at most `size` expiring entries, which evicts the oldest first."""

    def __init__(self, *, size: int = 4096, clock: Callable[[], float] = time.monotonic) -> None:
        self._size = size
        self._clock = clock
        self._entries: dict[Hashable, tuple[float, Answer]] = {}

    def get(self, key: Hashable) -> Answer | None:
        """Return the entry for `key`, unless it is missing or expired."""
        entry = self._entries.get(key)
        if entry is None or entry[0] <= self._clock():
            self._entries.pop(key, None)
            return None
        return entry[1]

    def put(self, key: Hashable, answer: Answer, ttl: float) -> None:
        """Cache `answer` for `ttl` seconds."""
        if ttl <= 0:
            return
        self._entries.pop(key, None)
        if len(self._entries) >= self._size:
            del self._entries[next(iter(self._entries))]
        self._entries[key] = (self._clock() + ttl, answer)


class _Rejected:
    """What the cache holds for a token that is not valid."""


class KubernetesReviews:
    """A TokenReviewer and Authorizer backed by the API server.

    `post(path, body)` creates an object and returns the decoded JSON response. Any client that reaches the port can
    trigger a review, so at most `in_flight` run at a time.
    """

    def __init__(
        self,
        post: Post,
        *,
        token_ttl: float = 10.0,
        authorized_ttl: float = 10.0,
        unauthorized_ttl: float = 10.0,
        timeout: float = 10.0,
        in_flight: int = 8,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._post = post
        self._token_ttl = token_ttl
        self._decision_ttl = {True: authorized_ttl, False: unauthorized_ttl}
        self._timeout = timeout
        self._slots = asyncio.Semaphore(in_flight)
        self._token_key = secrets.token_bytes(32)
        self._users: TtlCache[User | _Rejected] = TtlCache(clock=clock)
        self._decisions: TtlCache[Decision] = TtlCache(clock=clock)

    async def review_token(self, token: str) -> User | None:
        """The user whom the API server takes `token` for; None if it does not know the token."""
        key = hashlib.blake2b(token.encode(errors="surrogateescape"), key=self._token_key).digest()
        known = self._users.get(key)
        if known is None:
            known = await self._ask_whose(token)
            self._users.put(key, known, self._token_ttl)
        return known if isinstance(known, User) else None

    async def authorize(self, user: User, verb: str, path: str) -> Decision:
        """Whether the API server lets `user` use `verb` on the non-resource `path`."""
        return await self._decide(user, "nonResourceAttributes", {"path": path, "verb": verb})

    async def authorize_resource(self, user: User, verb: str, resource: Resource) -> Decision:
        """Return whether the API server lets `user` use `verb` on `resource`."""
        return await self._decide(user, "resourceAttributes", {**resource._asdict(), "verb": verb})

    async def _decide(self, user: User, kind: str, attributes: Mapping[str, str]) -> Decision:
        extra = tuple(sorted((name, tuple(values)) for name, values in user.extra.items()))
        key = (user.name, user.uid, user.groups, extra, tuple(attributes.items()))
        decision = self._decisions.get(key)
        if decision is None:
            decision = await self._ask_whether(user, kind, attributes)
            self._decisions.put(key, decision, self._decision_ttl[decision.allowed])
        return decision

    async def _ask_whose(self, token: str) -> User | _Rejected:
        try:
            body = _review("authentication.k8s.io/v1", "TokenReview", {"token": token})
            status = msgspec.convert(await self._asked(TOKEN_REVIEWS, body), _TokenReview).status
        except Exception as error:
            raise AuthenticationError(f"token review failed: {_text(error)}") from error
        if not status.authenticated:
            return _Rejected()
        user = status.user
        return User(user.username, user.groups or (), user.uid, user.extra or {})

    async def _ask_whether(self, user: User, kind: str, attributes: Mapping[str, str]) -> Decision:
        spec: dict[str, Any] = {"user": user.name, kind: attributes}
        if user.groups:
            spec["groups"] = list(user.groups)
        if user.uid:
            spec["uid"] = user.uid
        if user.extra:
            spec["extra"] = {name: list(values) for name, values in user.extra.items()}
        try:
            body = _review("authorization.k8s.io/v1", "SubjectAccessReview", spec)
            status = msgspec.convert(await self._asked(ACCESS_REVIEWS, body), _AccessReview).status
        except Exception as error:
            raise AuthorizationError(f"access review failed: {_text(error)}") from error
        if status.allowed and status.denied:
            raise AuthorizationError("access review failed: both allowed and denied")
        return Decision(status.allowed, status.reason)

    async def _asked(self, path: str, body: Mapping[str, Any]) -> Any:
        async with asyncio.timeout(self._timeout), self._slots:
            return await self._post(path, body)


def client_ca_of_cluster(get: Get) -> Callable[[], Awaitable[str]]:
    """A reader of the certificates (PEM) that the API server takes client certificates from.

    They are published in the ConfigMap kube-system/extension-apiserver-authentication; `get(path)` gives an
    object decoded from JSON. The reader gives "" if the cluster has none, and raises what `get` raises.
    """

    async def read() -> str:
        config = msgspec.convert(await get(CONFIG_MAP), _ConfigMap)
        return (config.data or {}).get("client-ca-file", "")

    return read


def _review(version: str, kind: str, spec: Mapping[str, Any]) -> dict[str, Any]:
    return {"apiVersion": version, "kind": kind, "spec": spec}


def _text(error: Exception) -> str:
    return str(error) or type(error).__name__
