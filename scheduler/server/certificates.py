"""Loads the serving certificate from files or a directory, or generates a self-signed one."""

from __future__ import annotations

import contextlib
import logging
import os
import subprocess
import sys
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    import ssl
    from collections.abc import Iterator

_log = logging.getLogger(__name__)

LIFETIME = timedelta(days=365)
RENEW_BEFORE = timedelta(days=30)
_SCRIPT = Path(__file__).with_name("self_signing.py")
_TIMEOUT = 60.0


class KeyPair(NamedTuple):
    """A certificate chain and its private key, both PEM."""

    certificate: bytes
    key: bytes


def self_signed(bind_address: str) -> KeyPair:
    """Return a new certificate for this host's names and addresses, valid for a year.

    A child process generates it, because the cryptography package would keep 9 MiB in this one.
    """
    command = [sys.executable, "-P", str(_SCRIPT), bind_address, str(LIFETIME.days)]
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=_TIMEOUT, check=True)
        certificate, key = done.stdout.split(b"\n\n")
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        _log.warning("generating the serving certificate in this process, because a child process failed: %s", error)
        from scheduler.server.self_signing import generate

        return KeyPair(*generate(bind_address, LIFETIME.days))
    return KeyPair(certificate + b"\n", key)


def ends_soon(pair: KeyPair, *, within: timedelta = RENEW_BEFORE) -> bool:
    """Whether the certificate expires `within` that time."""
    from cryptography import x509

    return x509.load_pem_x509_certificate(pair.certificate).not_valid_after_utc < datetime.now(UTC) + within


def pair_in_directory(directory: str, name: str, bind_address: str) -> tuple[str, str]:
    """Paths of `name`.crt and `name`.key in `directory`; a self-signed pair is made if one is missing."""
    certificate, key = Path(directory, f"{name}.crt"), Path(directory, f"{name}.key")
    if not (certificate.exists() and key.exists()):
        pair = self_signed(bind_address)
        certificate.parent.mkdir(parents=True, exist_ok=True)
        certificate.write_bytes(pair.certificate)
        key.unlink(missing_ok=True)
        key.touch(mode=0o600)
        key.write_bytes(pair.key)
    return str(certificate), str(key)


def load_into(context: ssl.SSLContext, pair: KeyPair) -> None:
    """Give `context` a pair that is in memory. Raises ssl.SSLError if the two don't belong together."""
    # OpenSSL takes a chain from a file only: one without a name, or one that is removed at once.
    with _readable(pair.certificate + b"\n" + pair.key) as path:
        context.load_cert_chain(path)


@contextlib.contextmanager
def _readable(content: bytes) -> Iterator[str]:
    if hasattr(os, "memfd_create"):
        with os.fdopen(os.memfd_create("serving"), "wb") as file:
            file.write(content)
            file.flush()
            yield f"/proc/self/fd/{file.fileno()}"
    else:
        with tempfile.NamedTemporaryFile() as named:
            named.write(content)
            named.flush()
            yield named.name
