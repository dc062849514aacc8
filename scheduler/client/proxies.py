"""Chooses the proxy for a server by Go's rules (golang.org/x/net/http/httpproxy), which differ from urllib's."""

from __future__ import annotations

import os
from contextlib import suppress
from ipaddress import ip_address, ip_network

from yarl import URL

__all__ = ["proxy_for"]


def proxy_for(server: str, configured: str = "") -> str | None:
    """Return a kubeconfig's `configured` proxy, else the environment's, else None. Raises ValueError for a bad URL."""
    if configured:
        return _validated(configured, "proxy-url")
    url = URL(server)
    name = f"{url.scheme.upper()}_PROXY"
    proxy = _variable(name)
    exempt = ["127.0.0.0/8", "::1", *_variable("NO_PROXY").lower().split(",")]
    if not proxy or url.host == "localhost" or any(_matches(entry.strip(), url) for entry in exempt):
        return None
    return _validated(proxy if "://" in proxy else f"http://{proxy}", f"${name}")


def _variable(name: str) -> str:
    return os.environ.get(name) or os.environ.get(name.lower(), "")


def _validated(proxy: str, source: str) -> str:
    with suppress(ValueError):
        url = URL(proxy)
        if url.scheme in ("http", "https", "socks5", "socks5h") and url.host:
            return proxy
    raise ValueError(f"{source} must be an http://, https:// or socks5:// URL")  # the value may hold a password


def _matches(entry: str, url: URL) -> bool:
    """Return whether a NO_PROXY entry (*, a network, or an address or domain with an optional port) covers a URL."""
    if entry == "*":
        return True
    if entry.count(":") == 1 or entry.startswith("["):
        entry = entry.removesuffix(f":{url.port}").strip("[]")
    host = url.raw_host or ""
    try:
        address = ip_address(host)
    except ValueError:
        if entry.startswith((".", "*.")):
            return host.endswith(entry.removeprefix("*"))
        return bool(entry) and f".{host}".endswith(f".{entry}")
    try:
        return address in ip_network(entry, strict=False)
    except ValueError:
        return False
