"""Template hashes."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.simulate.revision import revision_of
from tests.simulate.controllers.workloads import (
    template,
)


def revision(**container: Any) -> str:
    return revision_of(template(containers=[{"name": "c", "image": "app:1", **container}]))


def test_defaults_and_notation_do_not_count() -> None:
    assert revision_of(template(dnsPolicy="ClusterFirst", restartPolicy="Always", securityContext={})) == revision()
    assert revision(imagePullPolicy="IfNotPresent", resources={}, terminationMessagePolicy="File") == revision()
    assert revision(resources={"limits": {"cpu": 0.5}}) == revision(resources={"limits": {"cpu": "500m"}})


@pytest.mark.parametrize(
    "change",
    [
        {"env": [{"name": "A"}]},
        {"imagePullPolicy": "Always"},
        {"restartPolicy": "Always"},
        {"securityContext": {"runAsUser": 0}},
    ],
)
def test_every_other_field_counts(change: dict[str, Any]) -> None:
    assert revision(**change) != revision()
