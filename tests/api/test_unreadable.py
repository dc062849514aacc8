"""Partial copies of objects that cannot be decoded."""

from __future__ import annotations

import msgspec
import pytest

from scheduler.api.decode import DecodeError
from scheduler.api.objects import Pod
from scheduler.api.resources import RESOURCES
from scheduler.api.unreadable import decode_partial, require_complete


def test_the_fields_beside_a_wrong_one_are_kept():
    raw = b'{"metadata":{"name":"p","labels":{"a":"b"},"generation":"x"},"spec":{"nodeName":"n","containers":3}}'
    partial = decode_partial(Pod, msgspec.Raw(raw), "why")
    assert (partial.metadata.labels, partial.spec.node_name, partial.spec.containers) == ({"a": "b"}, "n", ())


@pytest.mark.parametrize("resource", RESOURCES, ids=lambda resource: resource.kind)
def test_a_partial_object_carries_its_error(resource):
    partial = decode_partial(resource.type, msgspec.Raw(b'{"metadata":{"name":"p"},"spec":1}'), "why")
    require_complete(resource.type().metadata)
    with pytest.raises(DecodeError, match="why"):
        require_complete(partial.metadata)


@pytest.mark.parametrize("raw", [b"3", b"null", b"{", b'{"metadata":[]}', b'{"metadata":{"name":3}}'])
def test_there_is_no_partial_object_without_a_name(raw):
    assert decode_partial(Pod, msgspec.Raw(raw), "why") is None
