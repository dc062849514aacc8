"""Generates a self-signed certificate. As a script, it prints the certificate and the key, separated by a blank line.

    python -P self_signing.py BIND_ADDRESS DAYS

It imports nothing from Berth, so that the script starts quickly.
"""

import contextlib
import ipaddress
import socket
import sys
import time
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID


def generate(bind_address: str, days: int) -> tuple[bytes, bytes]:
    """Return a new certificate for this host's names and addresses, and its key, both PEM."""
    host = socket.gethostname() or "localhost"
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{host[:40]}@{int(time.time())}")])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(days=days))
        .add_extension(x509.SubjectAlternativeName(_names(host, bind_address)), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .sign(key, hashes.SHA256())
    )
    return (
        certificate.public_bytes(serialization.Encoding.PEM),
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()),
    )


def _names(host: str, bind_address: str) -> list[x509.GeneralName]:
    addresses = ["127.0.0.1", "::1"]
    with contextlib.suppress(ValueError):
        if not ipaddress.ip_address(bind_address).is_unspecified and bind_address not in addresses:
            addresses.append(bind_address)
    names: list[x509.GeneralName] = [x509.DNSName("localhost")]
    if host != "localhost" and host.isascii():
        names.append(x509.DNSName(host))
    return [*names, *(x509.IPAddress(ipaddress.ip_address(address)) for address in addresses)]


if __name__ == "__main__":
    sys.stdout.buffer.write(b"\n".join(generate(sys.argv[1], int(sys.argv[2]))))
