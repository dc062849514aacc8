"""Client TLS contexts that follow the rotation of their CA and certificate files."""

from __future__ import annotations

import logging
import ssl
from pathlib import Path
from typing import NoReturn

__all__ = ["ClientTls", "verifying_context"]

log = logging.getLogger(__name__)


def verifying_context(authority: str | None) -> ssl.SSLContext:
    """Return a context that verifies servers as Go does, against a CA file or the system's CAs. Raises OSError."""
    context = ssl.create_default_context(cafile=authority)
    # Strict mode rejects certificates without key identifiers, which cluster CAs often omit.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an intermediate CA may be the trust anchor
    return context


class ClientTls:
    """The current TLS contexts for one server: `http1`, and `http2`, which offers both protocols.

    `authority` is a CA file, and `certificate` names the client's certificate and key files. `generation` counts the
    rotations. Raises OSError if the files are unusable at first.
    """

    def __init__(
        self, authority: str | None, certificate: tuple[str, str | None] | None = None, *, verify: bool = True
    ) -> None:
        self.certificate = certificate
        self.generation = -1
        self._authority = authority
        self._verify = verify
        self._last_error = ""
        self._contents: list[bytes] | None = None
        self.use_certificate(certificate)

    def use_certificate(self, certificate: tuple[str, str | None] | None) -> None:
        """Switch to these files, and rebuild the contexts if any content differs. Raises OSError, changing nothing."""
        contents = [Path(path).read_bytes() for path in (self._authority, *(certificate or ())) if path]
        if contents != self._contents:
            # A context cannot drop a CA, so rotation needs new contexts.
            self.http1, self.http2 = self._build(certificate), self._build(certificate)
            self.http2.set_alpn_protocols(["h2", "http/1.1"])
            self.generation += 1
        self.certificate, self._contents = certificate, contents

    def refresh(self) -> None:
        """Rebuild the contexts if a file has changed. A half-finished rotation leaves the old contexts in use."""
        try:
            self.use_certificate(self.certificate)
        except OSError as exc:
            if str(exc) != self._last_error:
                log.warning("Cannot reload certificates, the previous ones stay in use: %s", exc)
            self._last_error = str(exc)
        else:
            self._last_error = ""

    def _build(self, certificate: tuple[str, str | None] | None) -> ssl.SSLContext:
        context = verifying_context(self._authority)
        if certificate is not None:
            context.load_cert_chain(*certificate, password=_reject_encrypted_key)
        if not self._verify:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        return context


def _reject_encrypted_key() -> NoReturn:
    """Keep OpenSSL from prompting on the terminal, which would block the event loop."""
    raise OSError("the client key is encrypted")
