"""Hashes pod templates, so that a manifest and the object that the API server stores for it get the same revision.

Source of the defaults: pkg/apis/core/v1/defaults.go.
"""

from __future__ import annotations

import hashlib
from typing import Any, Final

import msgspec

from scheduler.api.quantity import milli_value

TEMPLATE_HASH: Final = "pod-template-hash"
REVISION_HASH: Final = "controller-revision-hash"
TEMPLATE_GENERATION: Final = "pod-template-generation"
JOB_NAME_LABELS: Final = ("job-name", "batch.kubernetes.io/job-name")
JOB_UID_LABELS: Final = ("controller-uid", "batch.kubernetes.io/controller-uid")

_RESTARTED_AT: Final = "kubectl.kubernetes.io/restartedAt"
_IGNORED: Final = frozenset({TEMPLATE_HASH, *JOB_NAME_LABELS, *JOB_UID_LABELS})
_STRING_MAPS: Final = frozenset({"labels", "annotations", "nodeSelector", "matchLabels"})
_EMPTY_MATTERS: Final = frozenset({"labelSelector", "namespaceSelector", "storageClassName"})
_DEFAULTS: Final[dict[str, object]] = {
    "apiVersion": "v1",
    "defaultMode": 0o644,
    "divisor": 0,
    "dnsPolicy": "ClusterFirst",
    "expirationSeconds": 3600,
    "failureThreshold": 3,
    "hostPort": 0,
    "initialDelaySeconds": 0,
    "path": "/",
    "periodSeconds": 10,
    "protocol": "TCP",
    "schedulerName": "default-scheduler",
    "scheme": "HTTP",
    "successThreshold": 1,
    "terminationGracePeriodSeconds": 30,
    "terminationMessagePath": "/dev/termination-log",
    "terminationMessagePolicy": "File",
    "timeoutSeconds": 1,
    "volumeMode": "Filesystem",
    **dict.fromkeys(("hostIPC", "hostNetwork", "hostPID", "readOnly", "stdin", "stdinOnce", "tty"), False),
}
_VOLUME_DEFAULTS: Final[dict[str, dict[str, str]]] = {
    "azureDisk": {"cachingMode": "ReadWrite", "fsType": "ext4", "kind": "Shared"},
    "iscsi": {"iscsiInterface": "default"},
    "rbd": {"keyring": "/etc/ceph/keyring", "pool": "rbd", "user": "admin"},
}


def revision_of(template: dict[str, Any]) -> str:
    """Return ten characters that identify a whole pod template, including the fields that scheduling ignores."""
    return hashlib.sha256(msgspec.json.encode(_canonical(template), order="sorted")).hexdigest()[:10]


def without_restart(template: dict[str, Any]) -> dict[str, Any]:
    """Return a template without the annotation that `kubectl rollout restart` adds."""
    metadata = template.get("metadata") or {}
    annotations = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != _RESTARTED_AT}
    return {**template, "metadata": {**metadata, "annotations": annotations}}


def is_applied(manifest: dict[str, Any], live: dict[str, Any]) -> bool:
    """Return whether the live template has every value of the manifest's template."""
    return _is_subset(_canonical(manifest), _canonical(live))


def _is_subset(part: Any, whole: Any) -> bool:
    if isinstance(part, dict) and isinstance(whole, dict):
        return all(_is_subset(value, whole.get(key)) for key, value in part.items())
    if isinstance(part, list) and isinstance(whole, list):
        remaining = iter(whole)
        return all(any(_is_subset(item, other) for other in remaining) for item in part)
    return bool(part == whole)


def _canonical(value: Any, field: str = "") -> Any:
    """Return a JSON value without defaults and empty fields, and with quantities as numbers."""
    if isinstance(value, list):
        return [_canonical(item, field) for item in value]
    if not isinstance(value, dict):
        return _quantity(value) if field in ("sizeLimit", "divisor") else value
    if field in _STRING_MAPS:
        return {str(key): item for key, item in value.items() if key not in _IGNORED}
    if field in ("requests", "limits", "overhead"):
        return {str(key): _quantity(item) for key, item in value.items()}
    result = {}
    for key, raw in value.items():
        item = raw if isinstance(raw, str) and key not in ("sizeLimit", "divisor") else _canonical(raw, key)
        if item is not None and item != _DEFAULTS.get(key) and (item or item == 0 or key in _EMPTY_MATTERS):
            result[str(key)] = item
    _drop_derived_defaults(result, field)
    return result


def _drop_derived_defaults(fields: dict[str, Any], parent: str) -> None:
    for key, default in _VOLUME_DEFAULTS.get(parent, {}).items():
        if fields.get(key) == default:
            del fields[key]
    if parent == "spec":
        if fields.get("restartPolicy") == "Always":
            del fields["restartPolicy"]
        if account := fields.pop("serviceAccount", None):
            fields.setdefault("serviceAccountName", account)
    for policy, image in (("imagePullPolicy", "image"), ("pullPolicy", "reference")):
        if policy in fields and fields[policy] == _pull_policy(str(fields.get(image, ""))):
            del fields[policy]


def _pull_policy(image: str) -> str:
    name, _, digest = image.partition("@")
    tag = name.rpartition("/")[2].partition(":")[2]
    return "Always" if tag == "latest" or not (tag or digest) else "IfNotPresent"


def _quantity(value: Any) -> Any:
    try:
        return milli_value(str(value))
    except ValueError:
        return value
