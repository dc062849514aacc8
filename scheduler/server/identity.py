"""User identities, and the interfaces for authentication and authorization."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple, Protocol, runtime_checkable

if TYPE_CHECKING:
    from collections.abc import Mapping

ANONYMOUS_NAME = "system:anonymous"
AUTHENTICATED_GROUP = "system:authenticated"
UNAUTHENTICATED_GROUP = "system:unauthenticated"


@dataclass(frozen=True, slots=True)
class User:
    """A user as authentication.k8s.io/v1 UserInfo has it."""

    name: str
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Mapping[str, tuple[str, ...]] = field(default_factory=dict, hash=False)


ANONYMOUS = User(ANONYMOUS_NAME, (UNAUTHENTICATED_GROUP,))


class Decision(NamedTuple):
    """Whether a request may go on, and what the authorizer said about it."""

    allowed: bool
    reason: str = ""


class Resource(NamedTuple):
    """An API object, in the fields of a SubjectAccessReview's resourceAttributes."""

    resource: str
    name: str
    group: str = ""
    subresource: str = ""
    namespace: str = ""


class AuthenticationError(Exception):
    """The credentials are invalid or could not be checked; the response is 401."""


class AuthorizationError(Exception):
    """The authorization check itself failed; the response is 500."""


class TokenReviewer(Protocol):
    """Knows whom a bearer token stands for."""

    async def review_token(self, token: str) -> User | None:
        """Return the user of `token`, or None if it is invalid. Raises AuthenticationError if the review fails."""
        ...


class Authorizer(Protocol):
    """Knows who may do what."""

    async def authorize(self, user: User, verb: str, path: str) -> Decision:
        """Decide whether `user` may `verb` (get, post, …) `path`. Raises AuthorizationError if the review fails."""
        ...


@runtime_checkable
class ResourceAuthorizer(Authorizer, Protocol):
    """An authorizer that also decides on API objects, which impersonation needs."""

    async def authorize_resource(self, user: User, verb: str, resource: Resource) -> Decision:
        """Return whether `user` may `verb` `resource`. Raises AuthorizationError if the review fails."""
        ...
