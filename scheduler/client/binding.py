"""Binds pods. If a response is lost, the pod is read back to determine the outcome."""

from __future__ import annotations

import asyncio
import itertools
import logging
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

import msgspec

from scheduler.client.backoff import Backoff
from scheduler.client.errors import (
    ApiError,
    BindAbortedError,
    BindConflictError,
    BindTimeoutError,
    ConnectError,
    NotLeadingError,
    PodGoneError,
    TransportError,
)
from scheduler.client.kinds import PODS
from scheduler.client.readback import read_pod

if TYPE_CHECKING:
    import random
    from collections.abc import Callable, Mapping

    from scheduler.client.transport.http1 import HttpResponse
    from scheduler.client.transport.session import Session

__all__ = ["BindSettings", "Binder", "binding_body"]

log = logging.getLogger(__name__)

_REDIRECT = 300
_CLIENT_ERROR = 400
_SERVER_ERROR = 500

_Failure = ApiError | TransportError | BindAbortedError


@dataclass(frozen=True, slots=True)
class BindSettings:
    """Timeouts and retries of a bind, in seconds.

    ``deadline`` covers all attempts. The default for ``attempts`` is kube-scheduler's.
    """

    request_timeout: float = 30.0
    deadline: float = 120.0
    attempts: int = 4
    backoff_base: float = 0.05
    backoff_cap: float = 5.0


def binding_body(namespace: str, name: str, uid: str, node: str, annotations: Mapping[str, str] | None = None) -> bytes:
    """Encode a Binding. Its UID is a precondition, so it cannot bind another pod of the same name."""
    meta: dict[str, object] = {"name": name, "namespace": namespace, "uid": uid}
    if annotations:
        meta["annotations"] = annotations
    target = {"kind": "Node", "name": node}
    return msgspec.json.encode({"apiVersion": "v1", "kind": "Binding", "metadata": meta, "target": target})


class Binder:
    """Sends bind requests and determines their outcome. Holds no state between binds.

    ``obstacle`` maps a pod's UID to the reason why its bind must not be sent now, or to "". It is called right before
    each request is written. ``annotations`` maps the UID to the annotations of the Binding.
    """

    def __init__(
        self,
        session: Session,
        settings: BindSettings | None = None,
        *,
        rng: random.Random | None = None,
        obstacle: Callable[[str], str] = lambda _uid: "",
        annotations: Callable[[str], Mapping[str, str] | None] = lambda _uid: None,
    ) -> None:
        self._annotations = annotations
        self._obstacle = obstacle
        self._session = session
        self._settings = settings or BindSettings()
        self._rng = rng

    def begin(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool | None], None]) -> bool:
        """Send one bind request without waiting. Return False if it cannot be sent immediately.

        ``told`` is called with True on success, False after a rejection or an obstacle, and None if the outcome is
        unknown. Call ``bind`` to continue in the last two cases.
        """
        reason = ""

        def obstacle() -> str:
            nonlocal reason
            reason = self._find_obstacle(uid)
            return reason

        def on_response(response: HttpResponse | None) -> None:
            if response is not None and response.status < _REDIRECT and _is_object(response.body):
                told(True)
            elif reason:
                told(False)
            else:
                told(False if response is not None and _CLIENT_ERROR <= response.status < _SERVER_ERROR else None)

        path = PODS.path(namespace, name, "binding")
        body = binding_body(namespace, name, uid, node, self._annotations(uid))
        within = self._settings.request_timeout
        return self._session.begin("POST", path, body=body, heard=on_response, within=within, obstacle=obstacle)

    async def bind(self, namespace: str, name: str, uid: str, node: str, *, lost: bool = False) -> None:
        """Return once the pod is bound to ``node``; see ``interface.Writer.bind`` for the errors.

        Set ``lost`` if an earlier attempt may have succeeded. While the outcome is unknown, the call continues even
        past the deadline, because failing would free resources that the pod may occupy. For the same reason it does not
        fail while an attempt may still be running in the server.
        """
        settings = self._settings
        clock = asyncio.get_running_loop().time
        deadline = clock() + settings.deadline
        backoff = Backoff(settings.backoff_base, settings.backoff_cap, rng=self._rng)
        body = binding_body(namespace, name, uid, node, self._annotations(uid))
        may_land_until = clock() + settings.request_timeout if lost else float("-inf")
        for attempt in itertools.count(1):
            error = await self._send(namespace, name, uid, body)
            if error is None:
                return
            log.info("bind of %s/%s to %s, attempt %d: %s", namespace, name, node, attempt, error)
            if _may_be_running(error):
                lost, may_land_until = True, clock() + settings.request_timeout
            rejected = isinstance(error, BindAbortedError)
            if isinstance(error, ApiError):
                lost = lost or error.outcome_unknown
                rejected = not (error.outcome_unknown or (lost and error.is_conflict))
            if rejected or attempt >= settings.attempts or clock() >= deadline:
                break
            if lost and await self._is_bound(namespace, name, uid, node, backoff):
                return
            await asyncio.sleep(backoff.next())
        if lost and await self._lands_by(may_land_until, namespace, name, uid, node, backoff):
            return
        if isinstance(error, ApiError | BindAbortedError):
            raise _bind_error(error)
        raise BindTimeoutError(f"pod {namespace}/{name} is not bound after {attempt} attempts: {error}")

    def _find_obstacle(self, uid: str) -> str:
        """Return the pod's obstacle. An exception counts as one, because it must not reach the shared connection."""
        try:
            return self._obstacle(uid)
        except Exception as exc:
            log.exception("the check before the bind of pod %s failed", uid)
            return f"the check before the bind failed: {type(exc).__name__}: {exc}"

    async def _send(self, namespace: str, name: str, uid: str, body: bytes) -> _Failure | None:
        """Send the bind once. Return its error, or None if the pod is bound. Raises NotLeadingError."""
        path = PODS.path(namespace, name, "binding")
        within, obstacle = self._settings.request_timeout, partial(self._find_obstacle, uid)
        try:
            response = await self._session.request("POST", path, body=body, within=within, obstacle=obstacle)
        except NotLeadingError:
            raise
        except (ApiError, TransportError, BindAbortedError) as exc:
            return exc
        return None if _is_object(response) else TransportError("the response is not from an API server")

    async def _lands_by(self, when: float, namespace: str, name: str, uid: str, node: str, backoff: Backoff) -> bool:
        """Poll the pod until it is bound to ``node``. Return False if it is still unbound after ``when``."""
        while True:
            left = when - asyncio.get_running_loop().time()
            if await self._is_bound(namespace, name, uid, node, backoff):
                return True
            if left <= 0:
                return False
            await asyncio.sleep(min(left, backoff.next()))

    async def _is_bound(self, namespace: str, name: str, uid: str, node: str, backoff: Backoff) -> bool:
        """Return True if the pod is bound to ``node`` and False if it is unbound, retrying the read indefinitely.

        Raises PodGoneError, or BindConflictError if the pod is bound to another node.
        """
        while True:
            try:
                pod = await read_pod(self._session, namespace, name, within=self._settings.request_timeout)
                break
            except ApiError as exc:
                if exc.reason == "NotFound":  # A 404 page from a proxy says nothing about the pod.
                    raise PodGoneError(f'pods "{name}" not found') from exc
                error: Exception = exc
            except TransportError as exc:
                error = exc
            log.warning("pod %s/%s may be bound to %s, reading it failed: %s", namespace, name, node, error)
            await asyncio.sleep(backoff.next())
        if pod.metadata.uid != uid:
            raise PodGoneError(f"pod {namespace}/{name} was replaced by another pod with the same name")
        if not pod.spec.node_name:
            return False
        if pod.spec.node_name != node:
            raise BindConflictError(f'pod {name} is already assigned to node "{pod.spec.node_name}"')
        return True


def _is_object(body: bytes) -> bool:
    """Return whether a response looks like a JSON object. A proxy's login page comes with status 200, too."""
    return body.lstrip().startswith(b"{")


def _may_be_running(error: _Failure) -> bool:
    """Return whether the server may still be working on a failed request. After a 500 its handler has returned."""
    if isinstance(error, ApiError):
        return error.status > _SERVER_ERROR
    return not isinstance(error, ConnectError | BindAbortedError)


def _bind_error(error: ApiError | BindAbortedError) -> Exception:
    """Convert the API server's rejection of a bind to the matching BindError, if there is one."""
    if isinstance(error, BindAbortedError):
        return error
    if error.is_not_found or error.is_replaced:
        return PodGoneError(str(error))
    return BindConflictError(str(error)) if error.is_conflict else error
