"""The field inventory has every field in the API server's own schema. `make test-next` repeats this on the next one."""

from __future__ import annotations

import copy

import pytest

from e2e.controlplane import ControlPlane, Options
from scheduler.api.field_inventory import UNSUPPORTED, inventory

GROUPS = "scheduling.k8s.io/v1beta1"


@pytest.fixture(scope="module")
def definitions():
    with ControlPlane(Options(feature_gates={"GenericWorkload": True}, runtime_config={GROUPS: "true"})) as cluster:
        return cluster.api.get("/openapi/v2")["definitions"]


def object_type(definitions, schema):
    """Return the name of the object type that a field holds ("" for a leaf), and whether a map holds it."""
    is_map = False
    while schema and "$ref" not in schema:
        is_map = is_map or "additionalProperties" in schema
        schema = schema.get("items") or schema.get("additionalProperties")
    name = schema["$ref"].rpartition("/")[2] if schema else ""
    return (name, is_map) if name and definitions[name].get("properties") else ("", False)


def unmarked(definitions):
    """Return the fields that the inventory lacks, or to which it gives another shape."""
    types, kinds = inventory()
    served = {
        (f"{each['group']}/{each['version']}".lstrip("/"), each["kind"]): name
        for name, definition in definitions.items()
        for each in definition.get("x-kubernetes-group-version-kind", ())
    }
    pending, seen, problems = [(kind, served[version, kind]) for kind, version in kinds.items()], set(), set()
    while pending:
        seen.add(pair := pending.pop())
        ours, theirs = pair
        for name, schema in definitions[theirs]["properties"].items():
            field, (inner, is_map) = types[ours].get(name), object_type(definitions, schema)
            if field is not None and field.mark == UNSUPPORTED:
                continue
            if field is None or (bool(field.type), field.is_map) != (bool(inner), is_map):
                problems.add(f"{ours}.{name}")
            elif inner and (field.type, inner) not in seen:
                pending.append((field.type, inner))
    return problems


def test_every_field_is_marked(definitions):
    assert unmarked(definitions) == set(), "mark these in scheduler/api/field_inventory.yaml"


@pytest.mark.parametrize(
    "name",
    ["core.v1.PodSpec", "core.v1.Capabilities", "batch.v1.JobSpec", "resource.v1.DeviceAttribute"],
)
def test_a_new_field_is_found_at_any_depth(definitions, name):
    changed = copy.deepcopy(definitions)
    changed[f"io.k8s.api.{name}"]["properties"]["future"] = {"type": "string"}
    assert unmarked(changed) == {f"{name.rpartition('.')[2]}.future"}
