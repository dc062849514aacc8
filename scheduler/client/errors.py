"""The exceptions raised by API requests, and the parsing of error responses."""

from __future__ import annotations

import msgspec

from scheduler.client.unstructured import generic_message

__all__ = [
    "ApiError",
    "BindAbortedError",
    "BindConflictError",
    "BindError",
    "BindTimeoutError",
    "ConnectError",
    "NotLeadingError",
    "PodGoneError",
    "StreamError",
    "TransportError",
]


class TransportError(Exception):
    """The request got no response, so the server may or may not have processed it."""


class ConnectError(TransportError):
    """The connection failed, so the request was not sent."""


class StreamError(Exception):
    """A list or watch failed and must be restarted from the last resource version."""


class ApiError(Exception):
    """An error response of the API server, built from its ``Status`` object.

    ``retry_after`` is the delay that the server requested, in seconds, or None.
    """

    def __init__(
        self,
        status: int,
        reason: str = "",
        message: str = "",
        *,
        causes: tuple[str, ...] = (),
        retry_after: float | None = None,
    ) -> None:
        super().__init__(message or f"the server responded with status {status} {reason}".rstrip())
        self.status = status
        self.reason = reason
        self.message = message
        self.causes = causes
        self.retry_after = retry_after

    @property
    def is_not_found(self) -> bool:
        """Whether the object or its resource does not exist."""
        return self.status == 404

    @property
    def is_conflict(self) -> bool:
        """Whether the write conflicts with the current state (409, except AlreadyExists)."""
        return self.status == 409 and self.reason != "AlreadyExists"

    @property
    def is_replaced(self) -> bool:
        """Whether the write's UID precondition failed because another object now has the name."""
        return self.is_conflict and "uid" in self.message.lower() and "precondition" in self.message.lower()

    @property
    def already_exists(self) -> bool:
        """Whether an object of this name already exists."""
        return self.status == 409 and self.reason == "AlreadyExists"

    @property
    def is_expired(self) -> bool:
        """Whether the resource version or continue token has expired, or is ahead of the server's state."""
        return (
            self.status == 410
            or self.reason in ("Expired", "Gone")
            or "ResourceVersionTooLarge" in self.causes
            or "Too large resource version" in self.message
        )

    @property
    def outcome_unknown(self) -> bool:
        """Whether the write may have taken effect: after a server error (5xx) or a proxy's redirect (3xx)."""
        return not 400 <= self.status < 500


class BindError(Exception):
    """A pod could not be bound. The subclasses say what is known about the pod."""


class NotLeadingError(BindError, ConnectError):
    """A write was not sent because this process does not lead. It is never retried."""

    def __init__(self) -> None:
        super().__init__("this process no longer holds the lease")


class PodGoneError(BindError):
    """The pod was deleted, or replaced by another pod of the same name."""


class BindConflictError(BindError):
    """The pod can't be bound in its present state: it is bound elsewhere, being deleted, or gated."""


class BindAbortedError(BindError):
    """The bind was not sent because of an obstacle, which the message describes. The pod is unbound."""


class BindTimeoutError(BindError):
    """The pod is still unbound after all attempts."""


class _Cause(msgspec.Struct):
    reason: str | None = ""
    message: str | None = ""


class _Details(msgspec.Struct, rename="camel"):
    retry_after_seconds: int | None = None
    causes: list[_Cause] | None = None


class _Status(msgspec.Struct):
    kind: str | None = ""
    code: int | None = 0
    reason: str | None = ""
    message: str | None = ""
    details: _Details | None = None


_decoder = msgspec.json.Decoder(_Status)


def error_from_status(
    body: bytes | msgspec.Raw, *, status: int = 0, retry_after: float | None = None, method: str = "", path: str = ""
) -> ApiError:
    """Return the ApiError for a ``Status`` body. Any other body, such as a proxy's page, gets a generic message.

    ``status`` is the HTTP status, or 0 if the body comes from a watch event.
    """
    try:
        parsed = _decoder.decode(body)
    except (msgspec.MsgspecError, RecursionError, UnicodeDecodeError):
        parsed = _Status()
    if parsed.kind != "Status":
        message = generic_message(status or 500, bytes(body), method, path)
        return ApiError(status or 500, "", message, retry_after=retry_after)
    details = parsed.details or _Details()
    if retry_after is None and details.retry_after_seconds:
        retry_after = float(details.retry_after_seconds)
    causes = tuple(text for cause in details.causes or () for text in (cause.reason, cause.message) if text)
    return ApiError(
        status or parsed.code or 500,
        parsed.reason or "",
        parsed.message or "",
        causes=causes,
        retry_after=retry_after,
    )
