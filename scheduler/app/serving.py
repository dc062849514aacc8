"""Sets up the scheduler's HTTPS server: endpoints, authentication and authorization."""

from __future__ import annotations

import logging
import os
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.app.transport import find_cluster
from scheduler.assembly.errors import StartError
from scheduler.client.auth import kubeconfig_paths
from scheduler.client.transport.session import Session
from scheduler.concurrency.state_lock import StateLock
from scheduler.config.render import to_json_value
from scheduler.metrics.exposition import render
from scheduler.server.endpoints import Endpoints
from scheduler.server.explain import ROOT, ExplainApi
from scheduler.server.health import PING
from scheduler.server.options import ServerOptions
from scheduler.server.page.handler import PATH as PAGE_PATH
from scheduler.server.page.handler import serve_page
from scheduler.server.reviews import KubernetesReviews, client_ca_of_cluster
from scheduler.server.secure import Access, SecureServer, ServerError
from scheduler.version import SCHEDULER_VERSIONS, __version__, release_text

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence
    from contextlib import AsyncExitStack

    from prometheus_client import CollectorRegistry

    from scheduler.assembly.settings import Settings
    from scheduler.config.options import Options
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.server.endpoints import Handler
    from scheduler.server.explain import Provider
    from scheduler.server.health import Check

log = logging.getLogger(__name__)


async def start_server(
    settings: Settings,
    stack: AsyncExitStack,
    *,
    registry: CollectorRegistry,
    resource_metrics: Callable[[], Iterable[bytes]],
    leads: Callable[[], bool],
    health: Sequence[Check],
    readiness: Sequence[Check],
    configuration: Callable[[], KubeSchedulerConfiguration] | None = None,
    decisions: Provider | None = None,
    liveness: Sequence[Check] = (),
    lock: StateLock | None = None,
) -> SecureServer | None:
    """Start the server, or return None if --secure-port is 0. Raises StartError (SettingsError for bad credentials).

    `configuration` returns the active configuration, if that can change. Without `decisions`, neither the decisions API
    nor the web UI is served. Requests to that API wait for `lock`.
    """
    if settings.options.secure_port == 0:
        return None
    endpoints = Endpoints(
        metrics=lambda: render(registry),
        resource_metrics=resource_metrics,
        leading=leads,
        configuration=lambda: to_json_value(settings.config if configuration is None else configuration()),
        flags=lambda: flag_values(settings.options),
        version=__version__,
        kubernetes_version=SCHEDULER_VERSIONS[settings.options.feature_gates.release],
        healthz=health,
        livez=[PING, *liveness],
        readyz=readiness,
        extra={} if decisions is None else _explaining(decisions, lock or StateLock()),
    )
    try:
        server = SecureServer(server_options(settings), endpoints, await _access(settings, stack))
        await server.start()
    except (ServerError, ValueError) as exc:
        raise StartError(str(exc)) from exc
    return server


def _explaining(decisions: Provider, lock: StateLock) -> Mapping[str, Handler]:
    """Return the handlers of the decisions API and the web UI, by path."""
    api = ExplainApi(decisions, version=__version__)
    return {f"{ROOT}/*": lambda request: lock.between_attempts(api.handle(request)), PAGE_PATH: serve_page}


def server_options(settings: Settings) -> ServerOptions:
    """Return the flags that concern the server."""
    common = set(ServerOptions.__dataclass_fields__) & set(settings.options.__struct_fields__)
    values: dict[str, Any] = {name: getattr(settings.options, name) for name in common}
    return ServerOptions(profiling=settings.config.enable_profiling, **values)


def flag_values(options: Options) -> Mapping[str, str]:
    """Return all flags with their values as texts, for /flagz."""
    values = {name: getattr(options, name) for name in options.__struct_fields__ if name != "ignored"}
    values["feature_gates"] = [f"{name}={str(on).lower()}" for name, on in options.feature_gates.explicit.items()]
    values["emulated_version"] = release_text(options.emulated_version)
    return {name.replace("_", "-"): _text(value) for name, value in values.items()}


def _text(value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return ",".join(map(str, value)) if isinstance(value, tuple | list) else str(value)


async def _access(settings: Settings, stack: AsyncExitStack) -> Access:
    """Delegate authentication and authorization to the API server, using the kubeconfigs or in-cluster credentials."""
    options = settings.options
    authentication = await _reviewer("authentication", options.authentication_kubeconfig, settings, stack)
    authorization = await _reviewer("authorization", options.authorization_kubeconfig, settings, stack)
    tokens = cluster_client_ca = authorizer = None
    if authentication is not None:
        tokens = KubernetesReviews(_poster(authentication), token_ttl=options.authentication_token_webhook_cache_ttl)
        cluster_client_ca = client_ca_of_cluster(_getter(authentication))
    if authorization is not None:
        authorizer = KubernetesReviews(
            _poster(authorization),
            authorized_ttl=options.authorization_webhook_cache_authorized_ttl,
            unauthorized_ttl=options.authorization_webhook_cache_unauthorized_ttl,
        )
    return Access(tokens=tokens, authorizer=authorizer, cluster_client_ca=cluster_client_ca)


async def _reviewer(what: str, kubeconfig: str, settings: Settings, stack: AsyncExitStack) -> Session | None:
    if not kubeconfig and not os.environ.get("KUBERNETES_SERVICE_HOST"):
        log.warning("--%s-kubeconfig is not set: only --authorization-always-allow-paths can be read", what)
        return None
    # If this is the scheduler's own kubeconfig, its current context may be another cluster than the scheduled one.
    own = kubeconfig_paths(settings.config.client_connection.kubeconfig)
    context = settings.context if kubeconfig and _files(kubeconfig) <= _files(own) else ""
    # Any client of the port can trigger a review, so reviews must not consume the other sessions' rate limit.
    return await stack.enter_async_context(Session(await find_cluster(kubeconfig, context=context), qps=0))


def _files(paths: str) -> set[str]:
    return {os.path.realpath(os.path.expanduser(path)) for path in paths.split(os.pathsep)}


def _poster(session: Session) -> Any:
    async def post(path: str, body: Mapping[str, Any]) -> Any:
        return msgspec.json.decode(await session.request("POST", path, body=msgspec.json.encode(body)))

    return post


def _getter(session: Session) -> Any:
    async def get(path: str) -> Any:
        return msgspec.json.decode(await session.request("GET", path, within=10.0))

    return get
