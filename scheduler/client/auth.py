"""Finds the API server and the credentials for it, in kubeconfig files or a pod's service account."""

from __future__ import annotations

import logging
import os
import time
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

import msgspec
from yarl import URL

from scheduler.client.credentials import (
    AuthError,
    Credentials,
    FileToken,
    HeaderSource,
    OidcToken,
    bearer,
    impersonation,
)
from scheduler.client.exec_plugin import ExecPlugin
from scheduler.client.kubeconfig import Cluster, Kubeconfig, Selection, User, loaders
from scheduler.client.proxies import proxy_for
from scheduler.client.tls import ClientTls

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from ssl import SSLContext

__all__ = ["AuthError", "Authorize", "Connection", "connect", "in_cluster", "known_credentials", "no_credentials"]

log = logging.getLogger(__name__)

_SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


class Authorize(Protocol):
    """A source of authentication headers."""

    async def __call__(self, *, renew: bool = False) -> Mapping[str, str]:
        """Return the headers for the next request; ``renew`` after the server has rejected them."""


#: Sends no headers: the client is anonymous or authenticates with its certificate.
no_credentials: Authorize = HeaderSource({})


def known_credentials(authorize: Authorize) -> Callable[[], Mapping[str, str] | None]:
    """Return a function that returns the next request's headers, or None if they must be awaited."""
    found: Callable[[], Mapping[str, str] | None] = getattr(authorize, "known", _unknown)
    return found


def _unknown() -> None:
    return None


@dataclass(frozen=True, slots=True)
class Connection:
    """The address, TLS settings, credentials and proxy of an API server.

    Attributes:
        base_url: The server's URL, without a trailing slash.
        ssl: The TLS context, or None for plain HTTP.
        multiplexed: An equivalent context that offers HTTP/2, or None to disable HTTP/2.
        client_certificate: The certificate and key files that ``ssl`` presents.
        namespace: The default namespace, or "" if none is configured.
        tls: Follows certificate rotation. If it is set, the three TLS fields above hold only its initial state.
    """

    base_url: str
    ssl: SSLContext | None = None
    authorize: Authorize = no_credentials
    proxy: str | None = None
    server_hostname: str | None = None
    multiplexed: SSLContext | None = None
    client_certificate: tuple[str, str | None] | None = None
    namespace: str = ""
    tls: ClientTls | None = None

    async def current_certificate(self) -> tuple[str, str | None] | None:
        """Return the client certificate's files, after an exec plugin has renewed an expired one."""
        await self.authorize()
        return self.client_certificate if self.tls is None else self.tls.certificate


async def connect(
    kubeconfig: str | None = None,
    *,
    context: str | None = None,
    master: str = "",
    clock: Callable[[], float] = time.monotonic,
    prefer_in_cluster: bool = False,
) -> Connection:
    """Return the connection that kubectl would use. Raises AuthError.

    The source is `kubeconfig`, else $KUBECONFIG, else ~/.kube/config; in a pod, the service account if no context is
    selected. With `prefer_in_cluster`, as in kube-scheduler, only `kubeconfig` or `context` overrides the service
    account. `master` replaces the address. `clock` (seconds) times the reloading of files.
    """
    account_applies = not kubeconfig and not context and bool(os.environ.get("KUBERNETES_SERVICE_HOST"))
    if not (account_applies and prefer_in_cluster):
        paths = kubeconfig_paths(kubeconfig)
        try:
            config = Kubeconfig(paths)
            if config.current_context or not account_applies:
                log.debug("Using context %r of %s", context or config.current_context, paths)
                return await _from_kubeconfig(config.select(context), master, clock)
        except (AuthError, OSError, ValueError) as exc:
            raise AuthError(f"kubeconfig {paths}: {exc}") from exc
    return in_cluster(master=master, account=_SERVICE_ACCOUNT, clock=clock)


def kubeconfig_paths(given: str | None) -> str:
    """Return the kubeconfig files to read, in the format of $KUBECONFIG."""
    return given or os.environ.get("KUBECONFIG") or os.path.join("~", ".kube", "config")


def in_cluster(
    *, master: str = "", account: Path = _SERVICE_ACCOUNT, clock: Callable[[], float] = time.monotonic
) -> Connection:
    """Return a pod's connection, from its environment and its service account's files. Raises AuthError."""
    host, port = os.environ.get("KUBERNETES_SERVICE_HOST"), os.environ.get("KUBERNETES_SERVICE_PORT")
    token, namespace = account / "token", account / "namespace"
    try:
        if not host or not port:
            raise AuthError("$KUBERNETES_SERVICE_HOST and $KUBERNETES_SERVICE_PORT must be set")
        if not token.exists():
            raise AuthError(f"Service token file does not exist: {token}")
        base = _base_url(master or (f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"))
        selection = Selection(Cluster(), User(), namespace.read_text().strip() if namespace.exists() else "")
        if not base.startswith("https:"):
            return _connection(base, selection, None, no_credentials)
        tls = _tls(base, str(account / "ca.crt"), None)
        return _connection(base, selection, tls, Credentials(FileToken(token, clock), {}, tls, clock))
    except (AuthError, OSError, ValueError) as exc:
        raise AuthError(f"in-cluster configuration: {exc}") from exc


async def _from_kubeconfig(selection: Selection, master: str, clock: Callable[[], float]) -> Connection:
    user, base = selection.user, _base_url(master or selection.cluster.server)
    if not base.startswith("https:"):  # like kubectl, send no credentials in the clear
        return _connection(base, selection, None, HeaderSource(impersonation(user)))
    cluster = msgspec.structs.replace(selection.cluster, server=base)
    static = await _static_configuration(cluster, user)
    certificate = (static.cert_file, static.key_file) if static.cert_file else None
    tls = _tls(base, static.ssl_ca_cert, certificate, verify=static.verify_ssl)
    source: HeaderSource
    if user.token_file:
        source = FileToken(Path(user.token_file), clock, user.token)
    elif user.username:
        source = HeaderSource({"Authorization": static.api_key["BearerToken"]})
    elif user.auth_provider is not None and not user.token:
        source = OidcToken(user.auth_provider)
    elif user.exec is not None and not user.token and certificate is None:
        source = ExecPlugin(user.exec, cluster, tls, clock)
        await source.load()
    else:
        source = HeaderSource(bearer(user.token))
    return _connection(base, selection, tls, Credentials(source, impersonation(user), tls, clock))


async def _static_configuration(cluster: Cluster, user: User) -> Any:
    """Return kubernetes_asyncio's Configuration for the parts that it reads correctly: TLS files and basic auth."""
    fields = {name: value for name, value in msgspec.to_builtins(user).items() if name.startswith("client-")}
    document = {
        "contexts": [{"name": "selected", "context": {"cluster": "selected", "user": "selected"}}],
        "clusters": [{"name": "selected", "cluster": msgspec.to_builtins(cluster)}],
        "users": [{"name": "selected", "user": {**fields, "username": user.username, "password": user.password}}],
    }
    config, configuration = loaders()
    result = configuration()
    try:
        await config.load_kube_config_from_dict(document, "selected", result)
    except config.ConfigException as exc:
        raise AuthError(str(exc)) from exc
    except ValueError as exc:
        raise AuthError(f"a certificate's or key's -data field is not base64: {exc}") from exc
    return result


def _base_url(server: str) -> str:
    scheme, _, rest = server.rpartition("://")
    base = f"{scheme.lower() or 'http'}://{rest.rstrip('/')}"
    if not base.startswith(("http://", "https://")) or not URL(base).host:
        raise AuthError(f"the server must be a URL such as https://HOST:PORT, not {server!r}")
    return base


def _tls(base: str, authority: str | None, certificate: tuple[str, str] | None, *, verify: bool = True) -> ClientTls:
    try:
        return ClientTls(authority, certificate, verify=verify)
    except OSError as exc:
        raise AuthError(f"certificates for {base}: {exc}") from exc


def _connection(base: str, selection: Selection, tls: ClientTls | None, authorize: Authorize) -> Connection:
    return Connection(
        base,
        ssl=tls.http1 if tls else None,
        authorize=authorize,
        proxy=proxy_for(base, selection.cluster.proxy_url),
        server_hostname=selection.cluster.tls_server_name or None,
        multiplexed=tls.http2 if tls else None,
        client_certificate=tls.certificate if tls else None,
        namespace=selection.namespace,
        tls=tls,
    )
