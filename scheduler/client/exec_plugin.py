"""Runs exec credential plugins (client.authentication.k8s.io) without blocking the event loop."""

from __future__ import annotations

import asyncio
import logging
import math
import os
import tempfile
import time
import weakref
from base64 import b64encode
from contextlib import suppress
from datetime import datetime  # noqa: TC003 - msgspec resolves annotations at run time
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Literal

import msgspec

from scheduler.client.credentials import AuthError, HeaderSource, bearer

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.client.kubeconfig import Cluster, Exec
    from scheduler.client.tls import ClientTls

__all__ = ["ExecPlugin"]

log = logging.getLogger(__name__)

_GROUP: Final = "client.authentication.k8s.io"
_VERSIONS: Final = (f"{_GROUP}/v1", f"{_GROUP}/v1beta1")
#: Seconds before the expiry at which renewal starts in the background, so that no lease renewal waits for a plugin.
_RENEW_AHEAD: Final = 60.0
#: Minimum seconds between two runs, unless the server rejects the credentials.
_RETRY_PERIOD: Final = 10.0
_RENEW_TIMEOUT: Final = 120.0


class _Status(msgspec.Struct, rename="camel"):
    token: str | None = None
    client_certificate_data: str | None = None
    client_key_data: str | None = None
    expiration_timestamp: datetime | None = None


class _ExecCredential(msgspec.Struct, rename="camel"):
    api_version: str
    status: _Status
    kind: Literal["ExecCredential"] = "ExecCredential"


class ExecPlugin(HeaderSource):
    """The token of a plugin. A certificate that it returns is installed in `tls`. Call `load` before use."""

    def __init__(self, config: Exec, cluster: Cluster, tls: ClientTls, clock: Callable[[], float]) -> None:
        super().__init__({})
        self._config = config
        self._cluster = cluster
        self._tls = tls
        self._clock = clock
        self._expiry = math.inf
        self._retry_at = -math.inf
        self._renewal: asyncio.Task[None] | None = None
        self._pem: Path | None = None

    async def load(self) -> None:
        """Run the plugin and adopt its credentials. Raises AuthError."""
        try:
            status = self._parse(await self._run())
            headers = bearer(status.token or "")
            self._install_certificate(status)
        except (OSError, ValueError, AuthError, msgspec.DecodeError) as exc:
            hint = self._config.install_hint if isinstance(exc, FileNotFoundError) else ""
            raise AuthError(f"exec plugin {self._config.command}: {exc}\n{hint}".rstrip()) from exc
        finally:
            self._retry_at = self._clock() + _RETRY_PERIOD
        self._headers = headers
        self._expiry = status.expiration_timestamp.timestamp() if status.expiration_timestamp else math.inf

    def _is_stale(self) -> bool:
        """Return whether the credentials have expired, and start their renewal if it is due."""
        remaining = self._expiry - time.time()
        if remaining > _RENEW_AHEAD or self._clock() < self._retry_at:
            return False
        self._start_renewal()
        return remaining <= 0

    async def _renew(self) -> None:
        await asyncio.shield(self._start_renewal())  # one request's deadline must not end the run that others await

    def _start_renewal(self) -> asyncio.Task[None]:
        if self._renewal is None or self._renewal.done():
            self._renewal = asyncio.create_task(self._reload(), name="exec plugin")
        return self._renewal

    async def _reload(self) -> None:
        try:
            async with asyncio.timeout(_RENEW_TIMEOUT):
                await self.load()
        except (AuthError, TimeoutError) as exc:
            log.warning("credentials can't be renewed: %s", str(exc) or "the exec plugin timed out")

    async def _run(self) -> bytes:
        """Return the plugin's output. It inherits stderr for its prompts."""
        config = self._config
        if not config.command or config.api_version not in _VERSIONS:
            raise AuthError(f"command must be set, and apiVersion must be {' or '.join(_VERSIONS)}")
        interactive = config.interactive_mode != "Never" and os.isatty(0)
        if config.interactive_mode == "Always" and not interactive:
            raise AuthError("interactiveMode is Always, but standard input is not a terminal")
        spec: dict[str, Any] = {"interactive": interactive}
        if config.provide_cluster_info:
            spec["cluster"] = _cluster_info(self._cluster)
        info = msgspec.json.encode({"apiVersion": config.api_version, "kind": "ExecCredential", "spec": spec})
        process = await asyncio.create_subprocess_exec(
            config.command,
            *config.args,
            env={**os.environ, **{item.name: item.value for item in config.env}, "KUBERNETES_EXEC_INFO": info.decode()},
            stdin=None if interactive else asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
        )
        try:
            output, _ = await process.communicate()
        except asyncio.CancelledError:
            with suppress(ProcessLookupError, TimeoutError):
                process.kill()
                await asyncio.wait_for(process.wait(), 1.0)  # a child of the plugin may hold the pipe open
            raise
        if process.returncode:
            raise AuthError(f"it failed with exit code {process.returncode}")
        return output

    def _parse(self, output: bytes) -> _Status:
        credential = msgspec.json.decode(output, type=_ExecCredential)
        status = credential.status
        if credential.api_version != self._config.api_version:
            raise AuthError(f"it returned {credential.api_version} instead of {self._config.api_version}")
        if bool(status.client_certificate_data) != bool(status.client_key_data):
            raise AuthError("it returned only one of clientCertificateData and clientKeyData")
        if not status.token and not status.client_certificate_data:
            raise AuthError("it returned neither a token nor a certificate")
        return status

    def _install_certificate(self, status: _Status) -> None:
        if not status.client_certificate_data:
            self._tls.use_certificate(None)
            return
        # The ssl module loads keys from files only. A cleaner of temporary files may have removed the last one.
        if self._pem is None or not self._pem.exists():
            descriptor, name = tempfile.mkstemp(prefix="berth-", suffix=".pem")
            os.close(descriptor)
            self._pem = Path(name)
            weakref.finalize(self._tls, self._pem.unlink, missing_ok=True)
        previous = self._pem.read_bytes()
        self._pem.write_text(f"{status.client_certificate_data}\n{status.client_key_data}", encoding="utf-8")
        try:
            self._tls.use_certificate((str(self._pem), None))
        except OSError:
            self._pem.write_bytes(previous)
            raise


def _cluster_info(cluster: Cluster) -> dict[str, Any]:
    """Return `spec.cluster` of an ExecCredential."""
    info: dict[str, Any] = msgspec.to_builtins(cluster)
    if path := info.pop("certificate-authority", ""):
        info["certificate-authority-data"] = b64encode(Path(path).read_bytes()).decode()
    extensions = {item["name"]: item["extension"] for item in info.pop("extensions", ())}
    return {**info, "config": extensions.get(f"{_GROUP}/exec")}
