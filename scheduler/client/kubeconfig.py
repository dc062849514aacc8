"""Reads and merges kubeconfig files, and selects a context, by kubectl's rules (client-go's tools/clientcmd)."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any, Literal, TypeVar

import msgspec
import yaml

from scheduler.client.deferred_models import defer_models
from scheduler.config.encoding import to_utf8

__all__ = ["Cluster", "Exec", "Kubeconfig", "KubeconfigError", "Selection", "User", "loaders"]


class KubeconfigError(ValueError):
    """A kubeconfig cannot be used."""


class _Extension(msgspec.Struct):
    name: str = ""
    extension: Any = None


class Cluster(msgspec.Struct, rename="kebab", omit_defaults=True):
    """A `cluster` entry."""

    server: str = ""
    tls_server_name: str = ""
    insecure_skip_tls_verify: bool = False
    certificate_authority: str = ""
    certificate_authority_data: str = ""
    proxy_url: str = ""
    disable_compression: bool = False
    extensions: list[_Extension] = []


class _Variable(msgspec.Struct):
    name: str = ""
    value: str = ""


class Exec(msgspec.Struct, rename="camel"):
    """A user's `exec` section."""

    command: str = ""
    api_version: str = ""
    args: list[str] = []
    env: list[_Variable] = []
    install_hint: str = ""
    provide_cluster_info: bool = False
    interactive_mode: Literal["", "Never", "IfAvailable", "Always"] = ""


class AuthProvider(msgspec.Struct):
    """A user's `auth-provider` section."""

    name: str = ""
    config: dict[str, str] = {}


class User(msgspec.Struct, rename="kebab", omit_defaults=True):
    """A `user` entry."""

    client_certificate: str = ""
    client_certificate_data: str = ""
    client_key: str = ""
    client_key_data: str = ""
    token: str = ""
    token_file: str = msgspec.field(default="", name="tokenFile")
    username: str = ""
    password: str = ""
    as_user: str = msgspec.field(default="", name="as")
    as_uid: str = ""
    as_groups: list[str] = []
    as_user_extra: dict[str, list[str]] = {}
    auth_provider: AuthProvider | None = None
    exec: Exec | None = None


class _Context(msgspec.Struct):
    cluster: str = ""
    user: str = ""
    namespace: str = ""


class _Entry(msgspec.Struct):
    """An item of one of the three lists."""

    name: str = ""
    cluster: Cluster = msgspec.field(default_factory=Cluster)
    user: User = msgspec.field(default_factory=User)
    context: _Context = msgspec.field(default_factory=_Context)


class _File(msgspec.Struct, rename="kebab"):
    kind: Literal["", "Config"] = ""
    current_context: str = ""
    clusters: list[_Entry] = []
    users: list[_Entry] = []
    contexts: list[_Entry] = []


class Selection(msgspec.Struct, frozen=True):
    """The cluster, user and namespace of a context. File paths are absolute."""

    cluster: Cluster
    user: User
    namespace: str


class Kubeconfig:
    """The merged files of a path list such as $KUBECONFIG. Raises KubeconfigError.

    Missing files are skipped. The first file that sets `current-context`, or defines a name, wins.
    """

    def __init__(self, paths: str) -> None:
        names = [paths] if os.path.exists(paths) else [os.path.expanduser(name) for name in paths.split(os.pathsep)]
        self._files = [_read(name) for name in names if os.path.exists(name)]
        self.current_context = next((file.current_context for file in self._files if file.current_context), "")

    def select(self, name: str | None) -> Selection:
        """Return the named context, or the current one. Raises KubeconfigError."""
        if not self._files:
            raise KubeconfigError("there is no such file; name one with --kubeconfig or in $KUBECONFIG")
        name = name or self.current_context
        if not name:
            raise KubeconfigError("current-context is not set; choose one with `kubectl config use-context`")
        files = self._files[::-1]
        context = _named("context", name, {item.name: item.context for file in files for item in file.contexts})
        clusters = {item.name: item.cluster for file in files for item in file.clusters}
        users = {item.name: item.user for file in files for item in file.users}
        cluster, user = _named("cluster", context.cluster, clusters), users.get(context.user, User())
        _validate(cluster, user, name)
        return Selection(cluster, user, context.namespace)


T = TypeVar("T")


def _named(kind: str, name: str, entries: dict[str, T]) -> T:
    if name not in entries:
        raise KubeconfigError(f"{kind} {name!r} is not defined (defined: {', '.join(sorted(entries)) or 'none'})")
    return entries[name]


class _Loader(yaml.SafeLoader):
    """Leaves timestamps as text, as kubectl does."""


_Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)


def _read(path: str) -> _File:
    try:
        file = msgspec.convert(_without_nulls(_parse(to_utf8(Path(path).read_bytes())) or {}), _File)
    except yaml.MarkedYAMLError as exc:  # its own text would quote the line, which may hold a secret
        line = f", line {exc.problem_mark.line + 1}" if exc.problem_mark else ""
        raise KubeconfigError(f"{path}{line} is not valid YAML: {exc.problem}") from None
    except (OSError, ValueError, RecursionError, yaml.YAMLError, msgspec.ValidationError) as exc:
        raise KubeconfigError(f"cannot read {path}: {exc}") from exc
    for entries in (file.clusters, file.users, file.contexts):
        names = [entry.name for entry in entries]
        if len(set(names)) < len(names):
            raise KubeconfigError(f"{path} defines {max(names, key=names.count)!r} twice")
        for entry in entries:
            _resolve_paths(entry.cluster, entry.user, os.path.dirname(path))
    return file


def _parse(content: bytes) -> Any:
    try:
        return msgspec.json.decode(content)  # PyYAML rejects JSON that is indented with tabs
    except msgspec.DecodeError:
        return next(yaml.load_all(content, _Loader), None)


def _without_nulls(value: Any) -> Any:
    """Drop null fields, which kubectl writes for empty lists. Extensions are opaque and stay as they are."""
    if isinstance(value, list):
        return [_without_nulls(item) for item in value]
    if isinstance(value, dict):
        return {k: item if k == "extension" else _without_nulls(item) for k, item in value.items() if item is not None}
    return value


def _resolve_paths(cluster: Cluster, user: User, directory: str) -> None:
    def resolve(path: str) -> str:
        return path and os.path.abspath(os.path.join(directory, path))

    cluster.certificate_authority = resolve(cluster.certificate_authority)
    user.client_certificate = resolve(user.client_certificate)
    user.client_key = resolve(user.client_key)
    user.token_file = resolve(user.token_file)
    if user.exec is not None and os.sep in user.exec.command:  # a bare name is looked up in $PATH
        user.exec.command = resolve(user.exec.command)


def _validate(cluster: Cluster, user: User, context: str) -> None:
    authority = cluster.certificate_authority or cluster.certificate_authority_data
    certificate = user.client_certificate or user.client_certificate_data
    conflicts = {
        "certificate-authority and its -data": cluster.certificate_authority and cluster.certificate_authority_data,
        "client-certificate and its -data": user.client_certificate and user.client_certificate_data,
        "client-key and its -data": certificate and user.client_key and user.client_key_data,
        "a certificate authority and insecure-skip-tls-verify": authority and cluster.insecure_skip_tls_verify,
        "a token and a username": (user.token or user.token_file) and (user.username or user.password),
        "exec and auth-provider": user.exec and user.auth_provider,
    }
    errors = [f"{fields} are both set" for fields, found in conflicts.items() if found]
    if certificate and not (user.client_key or user.client_key_data):
        errors.append("a client certificate needs client-key or client-key-data")
    if (user.as_uid or user.as_groups or user.as_user_extra) and not user.as_user:
        errors.append("as-uid, as-groups and as-user-extra need `as`")
    if errors:
        raise KubeconfigError(f"context {context!r}: {'; '.join(errors)}")


def loaders() -> tuple[Any, Any]:
    """Return `kubernetes_asyncio.config` and its `Configuration` class. The import is slow, so it is deferred."""
    defer_models()
    from kubernetes_asyncio import client, config

    return config, client.Configuration
