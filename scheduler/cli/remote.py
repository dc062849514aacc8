"""Flags and connection setup for commands that query a running scheduler."""

from __future__ import annotations

from contextlib import asynccontextmanager, suppress
from typing import TYPE_CHECKING

from scheduler.cli.errors import note, warn
from scheduler.cli.parsers import port

if TYPE_CHECKING:
    import argparse
    from collections.abc import AsyncIterator
    from contextlib import AbstractAsyncContextManager

    from scheduler.client.auth import Connection
    from scheduler.remote.api_client import DecisionsClient
    from scheduler.remote.leader import ReachError, Requests

PERMISSIONS = """\
RBAC permissions: those of your kubeconfig. The command finds Berth's pod by its Lease and connects by port forwarding,
with your token or client certificate. The chart creates the roles: see docs/explain.md in Berth's source repository.
"""


def add_flags(parser: argparse.ArgumentParser) -> None:
    """Add the flags that select the cluster and locate the scheduler in it."""
    cluster = parser.add_argument_group("cluster")
    cluster.add_argument("--kubeconfig", default="", metavar="FILE", help="default: $KUBECONFIG or ~/.kube/config")
    cluster.add_argument("--context", default="", metavar="NAME", help="kubeconfig context")
    where = parser.add_argument_group("connecting to the scheduler")
    where.add_argument(
        "--scheduler-namespace", default="kube-system", metavar="NAME", help="scheduler namespace (default kube-system)"
    )
    where.add_argument("--lease-name", default="berth", metavar="NAME", help="leader election Lease (default berth)")
    where.add_argument(
        "--scheduler-port", type=port, default=0, metavar="PORT", help="default: the pod's port called https, or 10259"
    )
    where.add_argument("--server", default="", metavar="URL", help="connect directly to https://HOST:PORT")
    where.add_argument("--certificate-authority", default="", metavar="FILE", help="CA that verifies --server")
    where.add_argument(
        "--insecure-skip-tls-verify",
        action="store_true",
        help="skip certificate verification; only for a local --server",
    )


async def connection_of(namespace: argparse.Namespace) -> Connection:
    """Return the API server connection and credentials from the kubeconfig.

    Raises AuthError if they cannot be loaded, or if a TLS flag is given without --server.
    """
    from scheduler.client.auth import AuthError, connect

    tls_flags = {
        "--certificate-authority": namespace.certificate_authority,
        "--insecure-skip-tls-verify": namespace.insecure_skip_tls_verify,
    }
    given_flags = [flag for flag, given in tls_flags.items() if given]
    if given_flags and not namespace.server:
        raise AuthError(f"{given_flags[0]} applies to the certificate of --server: add --server or omit this flag")
    return await connect(namespace.kubeconfig or None, context=namespace.context or None)


def namespace_and_name(namespace: argparse.Namespace, connection: Connection | None) -> tuple[str, str]:
    """Return the namespace and name of the object that NAME, -n and the kubeconfig context select."""
    prefix, slash, name = namespace.name.rpartition("/")
    return (prefix if slash else namespace.namespace or (connection.namespace if connection else "") or "default"), name


def way_of(namespace: argparse.Namespace, connection: Connection) -> AbstractAsyncContextManager[Requests]:
    """Return a context manager that connects to the scheduler that the flags select. Entering may raise ReachError."""
    from scheduler.remote.direct import at_address
    from scheduler.remote.leader import Place, through_api_server

    if namespace.server:
        return at_address(
            connection,
            namespace.server,
            authority=namespace.certificate_authority,
            unverified=namespace.insecure_skip_tls_verify,
        )
    place = Place(namespace=namespace.scheduler_namespace, lease=namespace.lease_name, port=namespace.scheduler_port)
    return through_api_server(connection, place)


@asynccontextmanager
async def asking(namespace: argparse.Namespace, connection: Connection) -> AsyncIterator[DecisionsClient]:
    """Yield a client for the scheduler that the flags select, then warn if it is too old. Raises ReachError."""
    from scheduler.remote.api_client import DecisionsClient
    from scheduler.remote.leader import ReachError
    from scheduler.remote.reconnect import FAILOVER_TIMEOUT, Reconnecting

    requests = Reconnecting(
        lambda: way_of(namespace, connection),
        timeout=FAILOVER_TIMEOUT,
        on_wait=lambda: note(f"Waiting up to {FAILOVER_TIMEOUT:g} s for a leader."),
        same_leader=True,
    )
    try:
        client = DecisionsClient(requests)
        yield client
        with suppress(ReachError):  # The command has its answer, and the user may lack access to the overview.
            if (overview := await client.overview()).version_unsupported:
                warn(overview.version_warning)
    finally:
        await requests.close()


def may_go_without(namespace: argparse.Namespace, problem: ReachError) -> bool:
    """Return whether the cluster's objects may stand in for a scheduler that is unreachable or denies access.

    They do not if --server named the scheduler, or if it failed to answer a request that it accepted.
    """
    from scheduler.remote.api_client import ForbiddenError, RefusedError

    return isinstance(problem, ForbiddenError) or not (namespace.server or isinstance(problem, RefusedError))


def warn_not_evaluated(problem: object) -> None:
    """Print why a local evaluation is impossible."""
    for line in str(problem).splitlines():
        warn(f"not evaluated locally: {line}")
