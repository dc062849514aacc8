"""Generates the OpenAPI 3.1 description of the decisions API from its views."""

from __future__ import annotations

from functools import cache
from typing import Any, Final

import msgspec

from scheduler.explain import views

_INTRODUCTION: Final = """\
Berth's scheduling decisions and their reasons. Read-only. The API server authorizes by path: use a ClusterRole with
nonResourceURLs /explain/v1/* and the verb get, or /explain/v1/pods/NAMESPACE/* for the pods of one namespace and
/explain/v1/podgroups/NAMESPACE/* for its groups.

Fields may be added within a version; none is removed or changes its meaning. A field whose value is its default is left
out. Large responses are compressed for clients that accept gzip and carry an ETag. The header Berth-Leader says whether
the responding process is the leader; a standby knows the cluster, but only its own decisions."""

_PATHS: Final[tuple[tuple[str, str, type[msgspec.Struct]], ...]] = (
    ("/explain/v1/overview", "Scheduler overview", views.Overview),
    ("/explain/v1/decisions", "Attempts, newest first", views.SummaryPage),
    ("/explain/v1/decisions/{id}", "One attempt in full", views.Decision),
    ("/explain/v1/decisions/{id}/comparison", "The chosen node compared with another", views.NodeComparison),
    ("/explain/v1/pods/{namespace}/{name}", "A pod's state and queue history", views.PodView),
    ("/explain/v1/pods/{namespace}/{name}/evaluation", "A fresh evaluation of a pod", views.Evaluation),
    ("/explain/v1/pending", "Pending pods by cause and shape", views.Pending),
    ("/explain/v1/podgroups/{namespace}/{name}", "A fresh evaluation of a PodGroup", views.GroupExplanation),
    ("/explain/v1/queues", "Volcano queues with deserved, allocated and pending resources", views.QueueList),
    ("/explain/v1/nodes", "All nodes, in columnar form", views.NodesView),
    ("/explain/v1/nodes/{node}", "A node and the pods on it", views.NodePods),
    ("/explain/v1/search", "Search pods and nodes by name, best matches first", views.Found),
)
_QUERY: Final[tuple[tuple[str, str, dict[str, Any]], ...]] = (
    ("limit", "maximum number of results", {"type": "integer", "minimum": 1, "maximum": 1000, "default": 100}),
    ("before", "only attempts with a smaller id: the page's `before`", {"type": "integer", "minimum": 0}),
    ("pod", "filter by pod, as namespace/name", {"type": "string"}),
    ("node", "filter by chosen node", {"type": "string"}),
    ("namespace", "filter by namespace", {"type": "string"}),
    (
        "result",
        "filter by result",
        {"type": "string", "enum": ["Scheduled", "Unschedulable", "Error", "Gated"]},
    ),
)
_OTHER: Final = (("other", "the node to compare with (default: the runner-up)", {"type": "string"}),)
_SELECTOR: Final = (("labelSelector", "filter by pod labels, as in kubectl -l", {"type": "string"}),)
_API_GROUP: Final = (("apiGroup", "the kind of PodGroup, if several have this name", {"type": "string"}),)
_SEARCH: Final = (
    (
        "text",
        "part of a name, or NAMESPACE_SUFFIX/POD_NAME_PREFIX",
        {"type": "string", "minLength": 1, "maxLength": 317},
    ),
    (
        "limit",
        "maximum number of pods, and of nodes",
        {"type": "integer", "minimum": 1, "maximum": 100, "default": 20},
    ),
)
_NEEDED: Final = frozenset({"text"})
_REFUSALS: Final = {
    "400": "A parameter or a name is not valid",
    "404": "Not found, or no longer stored",
    "409": "PodGroups of several kinds have this name",
    "429": "Too many evaluations are running",
    "503": "The cluster has not been read yet",
    "504": "The evaluation took too long",
}


class Refusal(msgspec.Struct, frozen=True):
    """An error response that says what to do, with a machine-readable `code`."""

    error: str
    code: str


@cache
def description(version: str) -> bytes:
    """The document, as JSON."""
    shown = [view for _, _, view in _PATHS]
    _, schemas = msgspec.json.schema_components([*shown, Refusal], ref_template="#/components/schemas/{name}")
    paths = {path: {"get": _operation(path, summary, view)} for path, summary, view in _PATHS}
    document = {
        "openapi": "3.1.0",
        "info": {"title": "Berth decisions API", "version": "v1", "description": _INTRODUCTION},
        "x-berth-version": version,
        "paths": paths,
        "components": {
            "schemas": schemas,
            "securitySchemes": {
                "token": {"type": "http", "scheme": "bearer", "description": "a token that the API server knows"},
                "certificate": {"type": "mutualTLS", "description": "a client certificate that the cluster signed"},
            },
        },
        "security": [{"token": []}, {"certificate": []}],
    }
    return msgspec.json.encode(document)


def _operation(path: str, summary: str, view: type[msgspec.Struct]) -> dict[str, Any]:
    names = [part[1:-1] for part in path.split("/") if part.startswith("{")]
    parameters: list[dict[str, Any]] = [
        {"name": name, "in": "path", "required": True, "schema": {"type": "integer" if name == "id" else "string"}}
        for name in names
    ]
    queries = {
        views.Pending: _SELECTOR,
        views.SummaryPage: _QUERY,
        views.NodeComparison: _OTHER,
        views.Found: _SEARCH,
        views.GroupExplanation: _API_GROUP,
    }
    parameters += [
        {"name": name, "in": "query", "description": meaning, "schema": schema, "required": name in _NEEDED}
        for name, meaning, schema in queries.get(view, ())
    ]
    answers: dict[str, Any] = {
        "200": {
            "description": summary,
            "headers": {
                "Berth-Leader": {
                    "description": "whether the responding process is the leader",
                    "schema": {"type": "boolean"},
                },
                "ETag": {"description": "for If-None-Match", "schema": {"type": "string"}},
            },
            "content": {"application/json": {"schema": {"$ref": f"#/components/schemas/{view.__name__}"}}},
        },
        "304": {"description": "Not modified: the ETag matches If-None-Match"},
        **{status: _refusal(meaning) for status, meaning in _REFUSALS.items()},
        **{
            status: {"description": f"{meaning} (a metav1.Status, as the API server returns)"}
            for status, meaning in (
                ("401", "The credentials are not valid"),
                ("403", "The user may not read this path"),
            )
        },
    }
    operation: dict[str, Any] = {"summary": summary, "operationId": _identifier(view), "responses": answers}
    return {**operation, "parameters": parameters} if parameters else operation


def _refusal(meaning: str) -> dict[str, Any]:
    return {
        "description": meaning,
        "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Refusal"}}},
    }


def _identifier(view: type[msgspec.Struct]) -> str:
    return f"get{view.__name__}"
