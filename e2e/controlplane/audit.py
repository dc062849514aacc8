"""Records the writes of one user in kube-apiserver's audit log, and reads them back."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import parse_qs, urlsplit

if TYPE_CHECKING:
    from pathlib import Path

_READS = ["get", "list", "watch"]
_PRECONDITIONS = {"metadata.uid", "metadata.resourceVersion"}


class Write(NamedTuple):
    """One request, whether it succeeded or not."""

    verb: str
    resource: str
    """As "pods", "pods/status" or "queues.scheduling.volcano.sh/status"; the path if it names no resource."""
    fields: frozenset[str]
    """What a patch changes, to a depth of two, as "metadata.finalizers"."""
    has_timeout: bool
    code: int


class AuditLog:
    """Pass `arguments` as `Options.apiserver_arguments`. The policy and the log are kept in `directory`."""

    def __init__(self, directory: Path, user: str) -> None:
        self._log, policy = directory / "audit.log", directory / "audit-policy.json"
        rules = [{"level": "None", "verbs": _READS}, {"level": "Request", "users": [user]}]
        header = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy"}
        policy.write_text(json.dumps({**header, "omitStages": ["RequestReceived"], "rules": rules}))
        self.arguments = (f"--audit-policy-file={policy}", f"--audit-log-path={self._log}")

    def writes(self) -> list[Write]:
        """Return the writes so far. An entry can appear shortly after its response."""
        *lines, _unfinished = self._log.read_text().split("\n")
        return [_write(json.loads(line)) for line in lines]


def _write(entry: dict[str, Any]) -> Write:
    url, target = urlsplit(entry["requestURI"]), entry.get("objectRef", {})
    resource = f"{target.get('resource', url.path)}.{target.get('apiGroup', '')}".rstrip(".")
    return Write(
        entry["verb"],
        f"{resource}/{target.get('subresource', '')}".rstrip("/"),
        _patched_fields(entry.get("requestObject", {})) if entry["verb"] == "patch" else frozenset(),
        "timeout" in parse_qs(url.query),
        entry["responseStatus"]["code"],
    )


def _patched_fields(patch: dict[str, Any] | list[dict[str, Any]]) -> frozenset[str]:
    if isinstance(patch, list):
        return frozenset(".".join(step["path"].split("/")[1:3]) for step in patch if step["op"] != "test")
    fields = set()
    for name, value in patch.items():
        if isinstance(value, dict):  # A key with "$" is a directive of a strategic merge patch.
            fields |= {f"{name}.{key.rpartition('/')[2] if key.startswith('$') else key}" for key in value}
        else:
            fields.add(name)
    return frozenset(fields - _PRECONDITIONS)
