"""The proxy variables are read by Go's rules. No connection is made."""

import os
from unittest.mock import patch

import pytest

from scheduler.client.proxies import proxy_for


@pytest.mark.parametrize("variable", ["NO_PROXY", "no_proxy"])
@pytest.mark.parametrize(
    ("host", "direct", "proxied"),
    [
        ("api.corp.test", ["*", "corp.test", ".corp.test", "*.corp.test", "x, API.corp.test"], ["", "orp.test", "api"]),
        ("corp.test", ["corp.test:443"], [".corp.test", "*.corp.test", "corp.test:80", ":443"]),
        ("192.0.2.1:6443", ["192.0.2.9/24", "192.0.2.1", "192.0.2.1:6443"], ["192.0.2.1:443", "2.1", "::/0"]),
        ("[2001:db8::443]", ["2001:db8::/32", "2001:db8::443", "[2001:db8::443]:443"], ["[2001:db8::443]:80"]),
        ("localhost", [""], []),
        ("127.0.0.2", [""], []),
        ("[::1]", [""], []),
    ],
)
def test_no_proxy(variable, host, direct, proxied):
    for value in direct + proxied:
        with patch.dict(os.environ, {"HTTPS_PROXY": "proxy.test:3128", variable: value}, clear=True):
            assert proxy_for(f"https://{host}") == (None if value in direct else "http://proxy.test:3128"), value


@pytest.mark.parametrize("proxy", ["ftp://me:secret@proxy.test", "http://", "http://proxy.test:port"])
def test_a_bad_variable_is_named_without_its_value(proxy):
    with (
        patch.dict(os.environ, {"HTTPS_PROXY": proxy}, clear=True),
        pytest.raises(ValueError, match="HTTPS_") as raised,
    ):
        proxy_for("https://api.test")
    assert "secret" not in str(raised.value)
