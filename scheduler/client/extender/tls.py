"""TLS settings for extenders (makeTransport in pkg/scheduler/extender.go, TLSConfigFor in client-go's transport)."""

from __future__ import annotations

import ssl
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from scheduler.config.types import ExtenderTLSConfig

if TYPE_CHECKING:
    from scheduler.config.types import Extender

__all__ = ["ExtenderTLSError", "tls_context"]


class ExtenderTLSError(ValueError):
    """The certificates configured for an extender can't be used."""


def tls_context(extender: Extender) -> ssl.SSLContext:
    """Return the TLS context for HTTPS connections to an extender. Raises ExtenderTLSError.

    As in kube-scheduler, `enableHTTPS` without a CA disables verification of the server's certificate. If neither is
    set, the system's CAs are used.
    """
    config = extender.tls_config or ExtenderTLSConfig()
    authority = bool(config.ca_data or config.ca_file)
    if config.insecure and authority:
        raise ExtenderTLSError("specifying a root certificates file with the insecure flag is not allowed")
    try:
        return _context(config, checked=authority or not (config.insecure or extender.enable_https))
    except (OSError, ValueError) as exc:
        raise ExtenderTLSError(_error_message(exc)) from exc


def _context(config: ExtenderTLSConfig, *, checked: bool) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if not checked:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    elif authority := _content(config.ca_data, config.ca_file):
        context.load_verify_locations(cadata=authority.decode())
    else:
        context.load_default_certs()
    certificate, key = _content(config.cert_data, config.cert_file), _content(config.key_data, config.key_file)
    if certificate and key:
        _load_client_certificate(context, certificate, key)
    return context


def _content(data: bytes, file: str) -> bytes:
    return data or (Path(file).read_bytes() if file else b"")


def _load_client_certificate(context: ssl.SSLContext, certificate: bytes, key: bytes) -> None:
    """Load a client certificate through a private temporary directory, because `ssl` reads only files."""
    with tempfile.TemporaryDirectory(prefix="berth-") as folder:
        files = Path(folder, "tls.crt"), Path(folder, "tls.key")
        for file, content in zip(files, (certificate, key), strict=True):
            file.write_bytes(content)
        context.load_cert_chain(*files)


def _error_message(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename and not isinstance(error, ssl.SSLError):
        return f"open {error.filename}: {(error.strerror or '').lower()}"
    return str(error) or type(error).__name__
