"""The generator of self-signed certificates, in a child process and in this one."""

import ssl
from datetime import UTC, datetime

import pytest
from cryptography import x509

from scheduler.server.certificates import load_into, self_signed
from scheduler.server.options import ServerOptions
from scheduler.server.self_signing import generate
from scheduler.server.tls import ServingContext


def test_the_certificate_lasts_the_given_days():
    certificate, _ = generate("127.0.0.1", 7)
    left = x509.load_pem_x509_certificate(certificate).not_valid_after_utc - datetime.now(UTC)
    assert round(left.total_seconds() / 86400) == 7


@pytest.mark.parametrize("executable", [None, "", "/nonexistent/python", "false", "true"])
def test_a_failed_child_process_is_reported_and_replaced(executable, monkeypatch, caplog):
    if executable is not None:
        monkeypatch.setattr("sys.executable", executable)
    load_into(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), self_signed("127.0.0.1"))
    assert ("a child process failed" in caplog.text) == (executable is not None)


@pytest.mark.parametrize(("days", "renewed"), [(334, False), (336, True)])
def test_a_generated_certificate_is_renewed_a_month_before_it_expires(days, renewed, monkeypatch):
    context = ServingContext(ServerOptions(), "", asks_certificate=False)
    later = datetime.now(UTC).timestamp() + days * 86400
    monkeypatch.setattr("scheduler.server.tls.time.time", lambda: later)
    assert context.reload("") == renewed
