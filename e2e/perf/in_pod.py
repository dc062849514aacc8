"""Runs `berth` with in-cluster credentials, as in the chart's pod, but outside a container.

    python -m e2e.perf.in_pod DIRECTORY SERVER TOKEN CA_FILE run --config ...

The service account's files are written to DIRECTORY. This module imports little, because its process is measured.
"""

import os
import sys
from pathlib import Path
from urllib.parse import urlsplit


def main(directory: str, server: str, token: str, authority: str, *arguments: str) -> int:
    """Set up the service account and run the command line. Return its exit code."""
    account, address = Path(directory), urlsplit(server)
    account.mkdir(parents=True, exist_ok=True)
    (account / "token").write_text(token)
    (account / "namespace").write_text("kube-system")
    (account / "ca.crt").write_bytes(Path(authority).read_bytes())
    os.environ.update(KUBERNETES_SERVICE_HOST=address.hostname or "", KUBERNETES_SERVICE_PORT=str(address.port))

    from scheduler.cli.main import main as berth
    from scheduler.client import auth

    auth._SERVICE_ACCOUNT = account
    return berth(arguments)


if __name__ == "__main__":
    raise SystemExit(main(*sys.argv[1:]))
