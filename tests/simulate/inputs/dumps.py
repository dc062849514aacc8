"""One small cluster, as each tool dumps it."""

from __future__ import annotations

import io
import json
import tarfile
import zipfile
from typing import TYPE_CHECKING, Any

import yaml

if TYPE_CHECKING:
    from pathlib import Path

Json = dict[str, Any]
Files = dict[str, str]


def stored(kind: str, name: str, **fields: Any) -> Json:
    metadata = {"name": name, "uid": f"uid-{name}", "resourceVersion": "1", "creationTimestamp": "2025-01-01T00:00:00Z"}
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **fields}


def pod(name: str, **spec: Any) -> Json:
    containers = [{"name": "c", "resources": {"requests": {"cpu": "3"}}}]
    status = {"phase": "Running" if spec else "Pending"}
    return stored("Pod", name, spec={"containers": containers, **spec}, status=status)


NODES = [stored("Node", name, status={"allocatable": {"cpu": "4", "pods": "9"}}) for name in ("n1", "n2")]
PODS = [pod("running", nodeName="n1"), pod("waiting")]
"""The waiting pod fits only on n2."""
VERSION = json.dumps({"info": {"major": "1", "minor": "31"}, "string": "v1.31.0"})


def untyped(items: list[Json]) -> list[Json]:
    return [{key: value for key, value in item.items() if key not in ("apiVersion", "kind")} for item in items]


def listed(kind: str, items: list[Json]) -> Json:
    return {"kind": f"{kind}List", "apiVersion": "v1", "metadata": {}, "items": untyped(items)}


def logs(name: str, text: str) -> str:
    container = f"logs for container c of pod {name} ====\n"
    return f"==== START {container}{text}==== END {container}"


CLUSTER_INFO: Files = {
    "nodes.json": json.dumps(listed("Node", NODES)),
    "default/pods.json": json.dumps(listed("Pod", PODS)),
    "default/replication-controllers.json": json.dumps(listed("ReplicationController", [])),
    "default/services.json": json.dumps(listed("Service", [])),
    "default/running/logs.txt": logs("default/running", "started\n"),
}
SUPPORT_BUNDLE: Files = {
    "version.yaml": "apiVersion: troubleshoot.sh/v1beta2\nkind: SupportBundle\nspec: {versionNumber: 0.120.0}",
    "analysis.json": '[{"name": "nodes", "severity": "debug"}]',
    "cluster-info/cluster_version.json": VERSION,
    "cluster-resources/nodes.json": json.dumps(listed("Node", NODES)),
    "cluster-resources/pods/default.json": json.dumps(listed("Pod", PODS)),
    "cluster-resources/pods/empty.json": json.dumps(listed("Pod", [])),
    "cluster-resources/pods/logs/default/running/c.log": "started",
    "cluster-resources/events-errors.json": '["events is forbidden"]',
    "cluster-resources/resources.json": '[{"kind": "APIResourceList", "apiVersion": "v1", "resources": []}]',
    "cluster-resources/custom-resources/routes.route.openshift.io/default.yaml": (
        "- apiVersion: route.openshift.io/v1\n  kind: Route\n  spec:\n    host: ***HIDDEN***\n"
    ),
    "collectd/archive.tar": "",
    "http/response.json": "<html>Bad gateway</html>: {",
    "run/collector.json": json.dumps(untyped([pod("collector")])[0]),
}
OLD_SUPPORT_BUNDLE: Files = {
    "cluster-info/cluster_version.json": VERSION,
    "cluster-resources/nodes.json": json.dumps(untyped(NODES)),
    "cluster-resources/pods/default.json": json.dumps({"metadata": {}, "items": untyped(PODS)}),
    "cluster-resources/pvcs/default.json": "[]",
    "cluster-resources/storage-classes.json": "null",
    "cluster-resources/custom-resource-definitions.json": '[{"metadata": {"name": "a.b.c"}, "spec": {}}]',
}
MUST_GATHER: Files = {
    **{f"image/cluster-scoped-resources/core/nodes/n{i}.yaml": yaml.dump(node) for i, node in enumerate(NODES, 1)},
    "image/namespaces/default/core/pods.yaml": yaml.dump(listed("Pod", PODS)),
    "image/namespaces/default/apps/daemonsets.yaml": "apiVersion: apps/v1\nitems: null\nkind: DaemonSetList",
    "image/namespaces/default/pods/running/running.yaml": yaml.dump(PODS[0]),
    "image/namespaces/default/pods/waiting/waiting.yaml": yaml.dump(pod("waiting", nodeName="n1")),  # collected later
    "image/etcd_info/member_list.json": '{"header": {}, "members": []}',
    "timestamp": "2025-01-01",
}
VELERO: Files = {
    "metadata/version": "1.1.0",
    **{
        f"resources/{plural}/{version}{scope}/{item['metadata']['name']}.json": json.dumps(item)
        for plural, scope, items in (("nodes", "cluster", NODES), ("pods", "namespaces/default", PODS))
        for version in ("", "v1-preferredversion/")
        for item in items
    },
    "resources/pods/v1beta1/namespaces/default/other.json": json.dumps(pod("other")),
}


def write_directory(root: Path, files: Files) -> str:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return str(root)


def as_tar(files: Files) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, text in reversed(files.items()):
            member = tarfile.TarInfo(f"./dump/{name}")
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return out.getvalue()


def as_zip(files: Files, compression: int = zipfile.ZIP_DEFLATED) -> bytes:
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", compression) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
        archive.writestr("__MACOSX/._nodes.json", b"\x00\x05\x16\x07\xff")
    return out.getvalue()
