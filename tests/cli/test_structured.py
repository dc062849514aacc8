"""JSON and YAML of structs."""

from __future__ import annotations

import json

import yaml

from scheduler.cli.structured import as_json, as_yaml
from tests.fakes.decisions import DECISION


def test_json_and_yaml_encode_the_same_value():
    text = as_json(DECISION)
    assert text.endswith("}\n")
    assert json.loads(text) == yaml.safe_load(as_yaml(DECISION))


def test_yaml_repeats_equal_values_without_anchors():
    same = ["a"]
    assert as_yaml({"one": same, "two": same}) == "one:\n- a\ntwo:\n- a\n"
