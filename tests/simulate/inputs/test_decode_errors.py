"""Decoding errors name their field."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.objects import Pod
from scheduler.simulate.inputs.decode_errors import explained

QUOTES = "; put it in quotes if it is a string"


def told(value: dict[str, Any]) -> str:
    """Return the error message for a pod that does not decode."""
    with pytest.raises(DecodeError) as caught:
        decode_as(Pod, value)
    return explained(caught.value, value)


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (
            {"metadata": {"labels": {"a": "b", "ssd": True}}},
            f"metadata.labels[ssd]: Expected `str`, got `bool`{QUOTES}",
        ),
        (
            {"spec": {"containers": [{}, {"resources": {"limits": {"cpu": "1", "memory": False}}}]}},
            f"spec.containers[1].resources.limits[memory]: Expected `str`, got `bool`{QUOTES}",
        ),
        ({"metadata": {"name": 5}}, f"metadata.name: Expected `str`, got `int`{QUOTES}"),
        ({"spec": {"priority": "high"}}, "spec.priority: Expected `int | null`, got `str`"),
        ({"metadata": {"labels": {"a": []}}}, "metadata.labels[...]: Expected `str`, got `array`"),
        ({"spec": []}, "spec: Expected `object`, got `array`"),
    ],
)
def test_error_names_the_field_and_map_key(value: dict[str, Any], text: str) -> None:
    assert told(value) == text


def test_an_object_level_error_has_no_field() -> None:
    assert explained(DecodeError("nested too deeply"), {}) == "nested too deeply"
