"""`berth page`: opens the running scheduler's web UI in a local browser."""

from __future__ import annotations

import asyncio
import os
import sys
import webbrowser
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import FAILED, OK, complain
from scheduler.cli.parsers import add_command, port

if TYPE_CHECKING:
    import argparse

    from scheduler.cli.parsers import SubParsers

_EPILOG: Final = """\
examples:
  berth page                          open the web UI, using your kubeconfig
  berth page --no-browser             only print the URL
  berth page --port 8080              use a fixed port on 127.0.0.1, for example for an SSH tunnel
  berth page --server https://host:10259 --certificate-authority ca.crt

The web UI is served on 127.0.0.1 under a secret path and queries the scheduler with your permissions, so treat its
URL like a password. Press Ctrl-C to stop.

Exit status: 0 when stopped, 1 if the scheduler cannot be queried, 2 for invalid flags.
"""
_PAGE_TIMEOUT = 5.0
"""Seconds that a request waits for a leader. The page then shows the error, and keeps polling."""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    from scheduler.cli.remote import PERMISSIONS, add_flags

    parser = add_command(
        subparsers,
        "page",
        help="open the web UI: queue, decisions and cluster",
        description="Open the running scheduler's web UI in a local browser.",
        epilog=_EPILOG + "\n" + PERMISSIONS,
    )
    parser.add_argument("--no-browser", action="store_true", help="print the URL without opening a browser")
    parser.add_argument(
        "--port", type=port, default=0, metavar="PORT", help="port on 127.0.0.1 (default: any free port)"
    )
    add_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    from scheduler.client.auth import AuthError
    from scheduler.remote.leader import ReachError

    try:
        asyncio.run(_serve(namespace))
    except KeyboardInterrupt:
        return OK
    except AuthError as exc:
        return complain(exc)
    except ReachError as exc:
        return complain(exc, code=FAILED)
    except OSError as exc:
        return complain(f"--port {namespace.port}: {exc.strerror or exc}", code=FAILED)
    return OK


async def _serve(namespace: argparse.Namespace) -> None:
    from scheduler.cli.remote import asking, connection_of, way_of
    from scheduler.remote.reconnect import Reconnecting
    from scheduler.remote.ui_proxy import PageProxy

    connection = await connection_of(namespace)
    async with asking(namespace, connection) as scheduler:
        await scheduler.overview()  # report missing permissions here, not in the browser
    requests = Reconnecting(lambda: way_of(namespace, connection), timeout=_PAGE_TIMEOUT)
    try:
        proxy = PageProxy(requests)
        async with proxy.serving(namespace.port):
            print(proxy.address, flush=True)
            print("Anyone with this URL can query the scheduler with your permissions. Ctrl-C stops.", file=sys.stderr)
            if not namespace.no_browser and _has_display():
                await _open(proxy.address_once)
            await asyncio.Event().wait()
    finally:
        await requests.close()


def _has_display() -> bool:
    """Return whether a graphical browser can open. A text browser would take over the terminal."""
    return sys.platform in ("darwin", "win32") or bool(os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY"))


async def _open(address: str) -> None:
    if not await asyncio.to_thread(webbrowser.open, address):
        print("Cannot start a browser: open the URL above yourself.", file=sys.stderr)
