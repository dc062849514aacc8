"""Anonymized resource lists keep their meaning."""

from __future__ import annotations

import pytest

from scheduler.simulate.snapshot.pseudonyms import Collected
from scheduler.simulate.snapshot.values import allowed_value


@pytest.mark.parametrize(
    ("name", "written"),
    [
        ("limits.cpu", "limits.cpu"),
        ("hugepages-2Mi", "hugepages-2Mi"),
        ("acme.com/fpga", "example.com/resource-1"),
        ("requests.acme.com/fpga", "requests.example.com/resource-1"),
        ("attachable-volumes-acme", "kubernetes.io/resource-1"),
        ("acme", "resource-1"),
        (
            "gold.storageclass.storage.k8s.io/requests.storage",
            "storageclass-1.storageclass.storage.k8s.io/requests.storage",
        ),
    ],
)
def test_resources_keep_their_class_and_amount(name: str, written: str) -> None:
    names = Collected()
    allowed_value(names, {name: "1.5Gi"}, amounts=True)
    assert allowed_value(names.pseudonyms(), {name: "1.5Gi"}, amounts=True) == {written: "1.5Gi"}
