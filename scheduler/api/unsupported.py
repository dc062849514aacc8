"""Detects the fields of Pods, PodGroups and workloads that change scheduling, and that Berth does not implement.

`field_inventory.yaml` marks them as unsupported. Those of devices are in `scheduler.devices.unsupported`.
"""

from __future__ import annotations

from functools import cache
from typing import get_args

import msgspec

from scheduler.api.meta import Model


class Unsupported(Model, frozen=True):
    """The value of an unsupported field, or an item of it. Only its presence is decoded.

    An unsupported string has the type `Annotated[str, Unsupported]`.
    """


def unsupported_fields(spec: msgspec.Struct) -> str:
    """Return the paths of the unsupported fields that an object's `spec` sets, or ""."""
    return " and ".join(path for name, path in _declared(type(spec)) if getattr(spec, name))


def refusal(subject: str, fields: str) -> str:
    """Return the message that stops an object, or "" if there are no `fields`."""
    return fields and f"{subject} uses {fields}, which Berth does not support"


@cache
def _declared(spec: type[msgspec.Struct]) -> tuple[tuple[str, str], ...]:
    fields = msgspec.structs.fields(spec)
    return tuple((each.name, f"spec.{each.encode_name}") for each in fields if Unsupported in get_args(each.type))
