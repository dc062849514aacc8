"""The marks of the field inventory agree with what Berth decodes and refuses."""

from __future__ import annotations

from typing import get_args

import msgspec
import pytest
from msgspec import inspect

from scheduler.api.field_inventory import IRRELEVANT, READ, UNSUPPORTED, Field, inventory, unknown_fields
from scheduler.api.objects import PersistentVolumeClaim, Pod
from scheduler.api.pod_groups import PodGroup
from scheduler.api.resources import KINDS
from scheduler.api.unsupported import Unsupported
from scheduler.devices.unsupported import FIELDS
from scheduler.simulate import workloads

DECODED_LATER = {"template": Pod, "volumeClaimTemplates": PersistentVolumeClaim}
"""The parts of a workload that it first holds as plain JSON."""


def struct_in(info):
    while not isinstance(info, inspect.StructType):
        inner = [getattr(info, name, None) for name in ("type", "value_type", "item_type")] + [
            *getattr(info, "types", ())
        ]
        if (info := next(filter(None, inner), None)) is None:
            return None
    return info.cls


def marks_in_code(types):
    """Return the mark that the structs and the table of device fields give to each field that they have."""
    marks, seen = {}, set()

    def walk(type_, struct):
        if struct is None or (type_, struct) in seen:
            return
        seen.add((type_, struct))
        for field in msgspec.structs.fields(struct):
            if (known := types[type_].get(field.encode_name)) is None:
                continue  # Several API types share the struct.
            marks[type_, field.encode_name] = UNSUPPORTED if Unsupported in get_args(field.type) else READ
            if known.type:
                walk(known.type, DECODED_LATER.get(field.encode_name) or struct_in(inspect.type_info(field.type)))

    for kind, version in inventory().kinds.items():
        walk(kind, workloads._Object if kind in workloads.API_VERSIONS else KINDS.get((version, kind), PodGroup))
        marks |= {(kind, "apiVersion"): READ, (kind, "kind"): READ}
    return marks | {(field.type, field.name): UNSUPPORTED for field in FIELDS}


def wrong_marks(types):
    code = marks_in_code(types)
    listed = {(type_, name): field.mark for type_, fields in types.items() for name, field in fields.items()}
    return {key for key in listed.keys() | code.keys() if listed.get(key) != code.get(key, IRRELEVANT)}


def test_each_mark_is_what_the_code_does():
    assert wrong_marks(inventory().types) == set()


@pytest.mark.parametrize(
    ("type_", "name", "mark"),
    [
        ("PodSpec", "hostname", READ),
        ("PodSpec", "dnsPolicy", UNSUPPORTED),
        ("PodSpec", "nodeName", IRRELEVANT),
        ("JobSpec", "scheduling", READ),
        ("Device", "nodeAllocatableResources", IRRELEVANT),
    ],
)
def test_a_wrong_mark_is_found(type_, name, mark):
    types = inventory().types
    assert wrong_marks({**types, type_: {**types[type_], name: Field(mark)}}) == {(type_, name)}


def test_every_type_is_a_kind_or_the_type_of_a_field():
    types, kinds = inventory()
    assert {field.type for fields in types.values() for field in fields.values()} - {""} | kinds.keys() == types.keys()


def test_unknown_fields_are_found_at_any_depth():
    container = {"name": "c", "env": [{"name": "A", "future": 1}], "securityContext": {"runAsUser": 1, "next": {}}}
    pod = {"apiVersion": "v1", "kind": "Pod", "spec": {"containers": [container], "unset": None}, "extra": 1}
    pod["metadata"] = {"labels": {"any": "key"}}
    assert list(unknown_fields(pod)) == [
        "spec.containers[0].env[0].future",
        "spec.containers[0].securityContext.next",
        "extra",
    ]
    assert list(unknown_fields({**pod, "apiVersion": "example.com/v1"})) == []


def test_the_keys_of_a_map_are_not_fields():
    spec = {"devices": [{"attributes": {"model": {"string": "a", "float": 1.5}}}]}
    found = unknown_fields({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceSlice", "spec": spec})
    assert list(found) == ["spec.devices[0].attributes.model.float"]
