"""Annotations for plugins are saved, but secrets are not."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.api.kinds import Kind
from scheduler.simulate.snapshot.annotation_filter import AnnotationFilter
from scheduler.simulate.snapshot.custom import select_custom

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


@pytest.mark.parametrize(
    ("key", "value", "by_glob", "by_key"),
    [
        ("example.com/rack", "r1", True, True),
        ("example.com/token-budget", "5", False, True),
        ("example.com/checks", '{"password": "x"}', False, True),
        ("example.com/url", "postgres://user:x@db", False, True),
        ("example.com/backup", '{"env": [{"name": "A"}]}', False, False),
        ("objectset.rio.cattle.io/applied", "H4sI", False, False),
        (LAST_APPLIED, "{}", False, False),
    ],
)
def test_selection(key: str, value: str, by_glob: bool, by_key: bool) -> None:
    assert [AnnotationFilter([pattern])(key, value) for pattern in ("*", key, "other/*")] == [by_glob, by_key, False]


def test_custom_objects_lose_manifest_copies_and_environments() -> None:
    spec = {"env": "prod", "containers": [{"name": "c", "env": [{"value": "hunter2"}], "args": ["hunter2"]}]}
    metadata = {"name": "a", "annotations": {LAST_APPLIED: "hunter2", "rack": "r1"}}
    item: Any = Kind("example.com/v1", "App", "apps").stored({"metadata": metadata, "spec": spec})
    (saved,) = select_custom([item], anonymize=False).manifests
    assert saved["metadata"]["annotations"] == {"rack": "r1"}
    assert saved["spec"] == {"env": "prod", "containers": [{"name": "c"}]}
