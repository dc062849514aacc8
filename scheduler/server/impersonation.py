"""Reads Impersonate-* headers as k8s.io/apiserver does (pkg/endpoints/filters/impersonation)."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, NamedTuple
from urllib.parse import unquote

from scheduler.server.identity import ANONYMOUS_NAME, UNAUTHENTICATED_GROUP, Resource, User

if TYPE_CHECKING:
    from collections.abc import Iterable

_GROUP: Final = "authentication.k8s.io"
_EXTRA: Final = "impersonate-extra-"
_SERVICE_ACCOUNT: Final = re.compile(r"system:serviceaccount:([a-z0-9-]+):([a-z0-9.-]+)")


class Impersonation(NamedTuple):
    """The user that a caller wants to act as, and the resources on which the caller needs `impersonate` for that."""

    user: User
    required: list[Resource]


def requested_impersonation(headers: Iterable[tuple[str, str]]) -> Impersonation | None:
    """Return what the headers request, or None. Raises ValueError for groups, a uid or extras without a user."""
    values: dict[str, list[str]] = {}
    for header, value in headers:
        values.setdefault(header.lower(), []).append(value)
    name, uid = values.get("impersonate-user", [""])[0], values.get("impersonate-uid", [""])[0]
    groups = values.get("impersonate-group", [])
    extra = {unquote(key.removeprefix(_EXTRA)): tuple(items) for key, items in values.items() if key.startswith(_EXTRA)}
    if not name:
        if uid or groups or extra:
            raise ValueError("impersonating groups, a uid or extras needs Impersonate-User")
        return None

    account = _SERVICE_ACCOUNT.fullmatch(name)
    required = [Resource("serviceaccounts", account[2], namespace=account[1]) if account else Resource("users", name)]
    required += [Resource("groups", group) for group in groups]
    required += [Resource("userextras", item, _GROUP, key) for key, items in extra.items() for item in items]
    if uid:
        required.append(Resource("uids", uid, _GROUP))
    if account and not groups:
        groups = ["system:serviceaccounts", f"system:serviceaccounts:{account[1]}"]
    if name == ANONYMOUS_NAME and UNAUTHENTICATED_GROUP not in groups:
        groups.append(UNAUTHENTICATED_GROUP)
    return Impersonation(User(name, tuple(groups), uid, extra), required)
