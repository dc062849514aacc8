"""Describes the HTTP routes, the keys of their JSON responses and the chart's values as lines of text."""

import json
from pathlib import Path

import yaml

import scheduler
from scheduler.server import endpoints, openapi
from scheduler.server.page import handler

CHART = Path(scheduler.__file__).resolve().parents[1] / "charts/berth"


def routes():
    """Yield each path that the server answers, and each query parameter of the decisions API."""
    yield from endpoints.handlers(endpoints.Endpoints(metrics=bytes), "berth", profiling=True)
    yield handler.PATH
    for path, methods in json.loads(openapi.description(""))["paths"].items():
        yield path
        yield from (f"{path}?{one['name']}" for one in methods["get"].get("parameters", ()) if one["in"] == "query")


def api_keys():
    """Yield each key and enumerated value in the responses of the decisions API, and the schema of each response."""
    document = json.loads(openapi.description(""))
    for path, methods in document["paths"].items():
        yield from _schema_keys(methods["get"]["responses"]["200"]["content"]["application/json"]["schema"], path)
    for name, schema in document["components"]["schemas"].items():
        yield from _schema_keys(schema, name)


def chart_values():
    """Yield each value that the chart's schema allows or values.yaml sets, and each of its choices."""
    yield from _schema_keys(json.loads((CHART / "values.schema.json").read_text(encoding="utf-8")), "")
    yield from _paths(yaml.safe_load((CHART / "values.yaml").read_text(encoding="utf-8")), "")


def _schema_keys(schema, path):
    if not isinstance(schema, dict):
        return
    if "$ref" in schema:
        yield f"{path}: {schema['$ref'].rpartition('/')[2]}"
    yield from (f"{path} = {json.dumps(choice)}" for choice in schema.get("enum", ()))
    for key, child in schema.get("properties", {}).items():
        yield f"{path}.{key}"
        yield from _schema_keys(child, f"{path}.{key}")
    for child in (*schema.get("anyOf", ()), *schema.get("oneOf", ()), *schema.get("allOf", ())):
        yield from _schema_keys(child, path)
    yield from _schema_keys(schema.get("items"), f"{path}[]")
    yield from _schema_keys(schema.get("additionalProperties"), f"{path}.*")


def _paths(value, path):
    if isinstance(value, dict):
        for key, child in value.items():
            yield f"{path}.{key}"
            yield from _paths(child, f"{path}.{key}")
