"""The scheduler's port honours impersonation only as far as the API server permits it."""

import pytest

from scheduler.server.access import Authorization, ImpersonationError
from scheduler.server.identity import ANONYMOUS, Resource, User
from scheduler.server.impersonation import requested_impersonation
from scheduler.server.reviews import KubernetesReviews
from scheduler.server.secure import Access

HEADERS = [
    ("Impersonate-User", "tom"),
    ("impersonate-group", "a"),
    ("Impersonate-Group", "b"),
    ("Impersonate-Uid", "7"),
    ("Impersonate-Extra-a.io%2Fb", "x"),
]


def authorization(denied=""):
    async def post(path, body):
        attributes = body["spec"]["resourceAttributes"]
        assert (body["spec"]["user"], attributes["verb"]) == ("boss", "impersonate")
        return {"status": {"allowed": attributes["name"] != denied}}

    return Authorization((), (), KubernetesReviews(post))


async def test_nothing_of_the_caller_remains():
    user = await authorization().effective_user(User("boss", ("admins",), "1", {"k": ("v",)}), HEADERS)
    assert user == User("tom", ("a", "b", "system:authenticated"), "7", {"a.io/b": ("x",)})


@pytest.mark.parametrize("denied", [value for _, value in HEADERS])
async def test_each_part_needs_permission(denied):
    with pytest.raises(ImpersonationError, match=f"cannot impersonate .* '{denied}'"):
        await authorization(denied).effective_user(User("boss"), HEADERS)


@pytest.mark.parametrize("header", HEADERS[1:])
async def test_each_part_needs_a_user(header):
    with pytest.raises(ImpersonationError, match="needs Impersonate-User"):
        await authorization().effective_user(User("boss"), [header])


def test_service_accounts_and_the_anonymous_user_get_their_groups():
    user, required = requested_impersonation([("Impersonate-User", "system:serviceaccount:shop:robot")])
    assert user.groups == ("system:serviceaccounts", "system:serviceaccounts:shop")
    assert required == [Resource("serviceaccounts", "robot", namespace="shop")]
    assert requested_impersonation([("Impersonate-User", ANONYMOUS.name)]).user == ANONYMOUS


@pytest.mark.parametrize(
    ("token", "user", "status"), [("root", "prometheus", 200), ("root", "tom", 403), ("", "prometheus", 403)]
)
async def test_the_server_authorizes_the_impersonated_user(serve, reviewers, token, user, status):
    _, client = await serve(access=Access(tokens=reviewers, authorizer=reviewers))
    assert (await client.get("/metrics", token=token, **{"Impersonate-User": user}))[0] == status
