"""A table of kubeconfigs, each with the identity that a server must see.

tests/client/test_kubeconfig.py runs Berth on the table, and e2e/test_kubectl.py runs kubectl on it.
"""

from __future__ import annotations

import json
import os
from base64 import b64encode, urlsafe_b64encode
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from string import Template

import trustme
import yaml

from tests.fakes.network import CA, PROXIED_HOST, client_certificate, identity_server, proxy_server, server_context

V1 = "client.authentication.k8s.io/v1"
INTERMEDIATE = CA.create_child_ca()
CA_PEM = CA.cert_pem.bytes().decode()
CERTIFICATE, KEY = client_certificate("jane")
PLUGIN = '#!/bin/sh\nprintf %s "$KUBERNETES_EXEC_INFO" > "$HOME/exec-info"\nprintf %s "$OUTPUT"\nexit ${1:-0}\n'


@dataclass
class Case:
    """`files` are listed in $KUBECONFIG, each in its own directory. `expected` is an identity or Berth's error."""

    files: list
    expected: dict | str
    env: dict = field(default_factory=dict)
    context: str = ""


def encoded(text):
    return b64encode(text.encode()).decode()


def config(user=None, cluster=None, *, name="a", **top):
    """Return a kubeconfig with one context. Relative paths name the files that `prepared` puts beside it."""
    cluster = {"server": "$SERVER", "certificate-authority": "ca.crt"} | (cluster or {})
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "clusters": [{"name": name, "cluster": {key: value for key, value in cluster.items() if value is not None}}],
        "users": [{"name": name, "user": user or {"token": name}}],
    } | {key.replace("_", "-"): value for key, value in top.items()}


def plugin(status, returns=V1, **options):
    output = json.dumps({"apiVersion": returns, "kind": "ExecCredential", "status": status})
    section = {"apiVersion": V1, "command": "./plugin", "interactiveMode": "IfAvailable"}
    return {"exec": section | {"env": [{"name": "OUTPUT", "value": output}]} | options}


def jwt(expiry):
    return f"e30.{urlsafe_b64encode(json.dumps({'exp': expiry}).encode()).decode().rstrip('=')}.c2ln"


def oidc(id_token):
    options = {"idp-issuer-url": "$SERVER", "client-id": "i", "client-secret": "s", "refresh-token": "r"}
    return {"auth-provider": {"name": "oidc", "config": options | {"id-token": id_token}}}


def token(value="a", **more):
    return {"authorization": [f"Bearer {value}"], **more}


def for_user(user, expected):
    return Case([config(user)], expected)


def for_cluster(cluster, expected, **env):
    return Case([config(None, cluster)], expected, env)


A, B = config(), config(name="b")
JANE = {"certificate": "jane"}
FILES = {"client-certificate": "client.crt", "client-key": "client.key"}
SECOND_ONLY = FILES | {"client-key": "1.key", "tokenFile": "token"}
INLINE = {"client-certificate-data": encoded(CERTIFICATE), "client-key-data": encoded(KEY)}
PAIR = {"clientCertificateData": CERTIFICATE, "clientKeyData": KEY}
NO_CA = {"certificate-authority": None}
PROXIED = {"server": f"https://{PROXIED_HOST}"}
IMPERSONATING = {"as": "jürgen", "as-uid": "7", "as-groups": ["g", "h,i"], "as-user-extra": {"a.io/b": ["1", "2"]}}
IMPERSONATED = {
    "impersonate-user": ["jürgen"],
    "impersonate-uid": ["7"],
    "impersonate-group": ["g", "h,i"],
    "impersonate-extra-a.io%2fb": ["1", "2"],
}
BATCH = {"interactive": False}
EXTENDED = {
    **PROXIED,
    "tls-server-name": "localhost",
    "extensions": [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "x"}}],
}
CLUSTER_INFO = {
    **PROXIED,
    "tls-server-name": "localhost",
    "certificate-authority-data": encoded(CA_PEM),
    "config": {"audience": "x"},
}

CASES = {
    "first current-context wins": Case([A, config(None, {"server": "$PLAIN"}, name="b")], token()),
    "first user wins whole": Case([A, config({"token": "b", "as": "b"})], token()),
    "first cluster wins whole": Case([A, config(None, {"proxy-url": "$HTTP"})], token()),
    "empty files": Case(["", A, "# nothing\n"], token()),
    "missing file": Case([None, A], token()),
    "empty current-context first": Case([config(current_context=""), B], token("b")),
    "empty current-context last": Case([A, config(name="b", current_context="")], token()),
    "null lists": Case([config(clusters=None, users=None, contexts=None), A], token()),
    "paths in a second file": Case([config(users=[]), config(SECOND_ONLY)], token("file-1", **JANE)),
    "context flag": Case([A, B], token("b"), context="b"),
    "unknown context": Case([A], "context 'x' is not defined", context="x"),
    "duplicate name": Case([config(users=A["users"] * 2)], "defines 'a' twice"),
    "broken second file": Case([A, "["], "1/config, line 1 is not valid YAML"),
    "another kind": Case([config(kind="Pod")], "kind"),
    "json with tabs": Case([json.dumps(A, indent="\t")], token()),
    "bom and crlf": Case(["\ufeff" + yaml.safe_dump(A).replace("\n", "\r\n")], token()),
    "second document": Case([yaml.safe_dump_all([A, B])], token()),
    "date as a name": Case([yaml.safe_dump(config(name="2026-01-02")).replace("'", "")], token("2026-01-02")),
    "in a pod": Case([A, B], token("b"), {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}, context="b"),
    "number as a token": for_user({"token": 5}, "Expected `str`"),
    "line break in a token": for_user({"token": "a\nb"}, "line break"),
    "token file beats token": for_user({"token": "a", "tokenFile": "token"}, token("file-0")),
    "token beats a missing file": for_user({"token": "a", "tokenFile": "none"}, token()),
    "missing token file": for_user({"tokenFile": "none"}, "token file"),
    "password": for_user({"username": "a", "password": "b"}, {"authorization": ["Basic YTpi"]}),
    "password and token": for_user({"username": "a", "token": "b"}, "both set"),
    "inline certificate": for_user(INLINE, JANE),
    "empty inline fields": for_user(FILES | dict.fromkeys(INLINE, ""), JANE),
    "inline and file": for_user(INLINE | FILES, "both set"),
    "certificate without key": for_user({"client-certificate": "client.crt"}, "needs client-key"),
    "impersonation": for_user({"token": "a"} | IMPERSONATING, token() | IMPERSONATED),
    "groups without user": for_user({"token": "a", "as-groups": ["g"]}, "need `as`"),
    "valid oidc token": for_user(oidc(jwt(2**33)), token(jwt(2**33))),
    "expired oidc token, untrusted issuer": for_user(oidc(jwt(1)), "use an exec credential plugin"),
    "removed provider": for_user({"auth-provider": {"name": "gcp"}}, "use an exec credential plugin"),
    "exec null expiry": for_user(plugin({"token": "a", "expirationTimestamp": None}), token(spec=BATCH)),
    "exec v1beta1": for_user(plugin({"token": "a"}, f"{V1}beta1", apiVersion=f"{V1}beta1"), token(spec=BATCH)),
    "exec on PATH": for_user(plugin({"token": "a"}, command="sh", args=["0/plugin"]), token(spec=BATCH)),
    "exec certificate": for_user(plugin(PAIR), JANE | {"spec": BATCH}),
    "exec certificate and token": for_user(plugin(PAIR | {"token": "a"}), token(spec=BATCH, **JANE)),
    "exec cluster info": Case(
        [config(plugin({"token": "a"}, provideClusterInfo=True), EXTENDED)],
        token(spec=BATCH | {"cluster": CLUSTER_INFO}, proxy="http"),
        {"HTTPS_PROXY": "$HTTP"},
    ),
    "token beats exec": for_user(plugin({"token": "x"}) | {"token": "a"}, token()),
    "certificate beats exec": for_user(plugin({"token": "x"}) | FILES, JANE),
    "exec fails": for_user(plugin({"token": "a"}, args=["3"]), "exit code 3"),
    "exec is missing": for_user(plugin({}, command="./none", installHint="install it"), "install it"),
    "exec returns nothing": for_user(plugin({}), "neither a token nor a certificate"),
    "exec returns half a pair": for_user(plugin({"clientKeyData": KEY}), "only one of"),
    "exec returns a bad pair": for_user(plugin(dict.fromkeys(PAIR, "x")), "exec plugin"),
    "exec returns another version": for_user(plugin({"token": "a"}, f"{V1}beta1"), "instead of"),
    "exec needs a terminal": for_user(plugin({"token": "a"}, interactiveMode="Always"), "not a terminal"),
    "inline ca": for_cluster(NO_CA | {"certificate-authority-data": encoded(CA_PEM)}, token()),
    "bad base64": for_cluster(NO_CA | {"certificate-authority-data": "x"}, "not base64"),
    "intermediate ca": for_cluster({"certificate-authority": "intermediate.crt"}, token()),
    "wrong ca": for_cluster({"certificate-authority": "other.crt"}, "CERTIFICATE_VERIFY_FAILED"),
    "missing ca": for_cluster({"certificate-authority": "none"}, "0/none"),
    "system cas": for_cluster(NO_CA, "CERTIFICATE_VERIFY_FAILED"),
    "wrong server name": for_cluster({"tls-server-name": "other.invalid"}, "CERTIFICATE_VERIFY_FAILED"),
    "insecure": for_cluster(NO_CA | {"insecure-skip-tls-verify": True}, token()),
    "insecure with a ca": for_cluster({"insecure-skip-tls-verify": True}, "both set"),
    "plain http": Case([config({"token": "a", "as": "b"}, {"server": "$PLAIN"})], {"impersonate-user": ["b"]}),
    "plain http by proxy": for_cluster(
        {"server": f"http://{PROXIED_HOST}"}, {"target": f"http://{PROXIED_HOST}/identity"}, HTTP_PROXY="$PLAIN"
    ),
    "http proxy": for_cluster({"proxy-url": "$HTTP"}, token(proxy="http")),
    "https proxy": for_cluster({"proxy-url": "$HTTPS"}, token(proxy="https")),
    "socks5 proxy": for_cluster(PROXIED | {"proxy-url": "$SOCKS5"}, token(proxy="socks5")),
    "unknown proxy scheme": for_cluster({"proxy-url": "ftp://127.0.0.1"}, "proxy-url must be"),
    "HTTPS_PROXY first": for_cluster(PROXIED, token(proxy="http"), HTTPS_PROXY="$HTTP", https_proxy="$SOCKS5"),
    "https_proxy": for_cluster(PROXIED, token(proxy="socks5"), https_proxy="$SOCKS5"),
    "NO_PROXY misses": for_cluster(PROXIED, token(proxy="http"), HTTPS_PROXY="$HTTP", NO_PROXY=f".{PROXIED_HOST},lid"),
    "loopback is direct": for_cluster({}, token(), HTTPS_PROXY="$HTTP"),
    "proxy-url first": for_cluster({"proxy-url": "$SOCKS5"}, token(proxy="socks5"), HTTPS_PROXY="$HTTP", NO_PROXY="*"),
}

_BESIDE = {
    "ca.crt": CA_PEM,
    "intermediate.crt": INTERMEDIATE.cert_pem.bytes().decode(),
    "other.crt": trustme.CA().cert_pem.bytes().decode(),
    "client.crt": CERTIFICATE,
    "client.key": KEY,
    "plugin": PLUGIN,
}


def write_config(directory, content, **addresses):
    """Write a kubeconfig (a dict, text, or None for no file) and the files beside it, and return its path."""
    directory.mkdir(exist_ok=True)
    for name, text in (_BESIDE | {"token": f"file-{directory.name}\n", f"{directory.name}.key": KEY}).items():
        (directory / name).write_text(text)
    (directory / "plugin").chmod(0o700)
    if content is not None:
        text = content if isinstance(content, str) else yaml.safe_dump(content)
        (directory / "config").write_text(Template(text).substitute(addresses), encoding="utf-8")
    return str(directory / "config")


@asynccontextmanager
async def prepared(case, home):
    """Yield the environment for a client that runs in `home`; afterwards, assert what the servers saw."""
    async with AsyncExitStack() as stack:
        server = await stack.enter_async_context(identity_server(server_context(INTERMEDIATE)))
        plain = await stack.enter_async_context(identity_server(None))
        schemes = ("http", "https", "socks5")
        proxies = {scheme: await stack.enter_async_context(proxy_server(scheme, server.port)) for scheme in schemes}
        addresses = {name.upper(): end.url for name, end in (proxies | {"server": server, "plain": plain}).items()}
        paths = [write_config(home / str(index), file, **addresses) for index, file in enumerate(case.files)]
        env = {name: Template(value).substitute(addresses) for name, value in case.env.items()}
        yield env | {"KUBECONFIG": os.pathsep.join(paths), "HOME": str(home), "PATH": os.defpath}
    used = ",".join(scheme for scheme, proxy in proxies.items() if proxy.seen)
    route = {"proxy": used} if used else {}
    if (home / "exec-info").exists():
        route["spec"] = json.loads((home / "exec-info").read_text())["spec"]
    seen = [identity | route for identity in server.seen + plain.seen]
    assert seen[-1:] == ([] if isinstance(case.expected, str) else [case.expected]), f"the servers saw {seen}"
