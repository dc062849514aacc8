"""Binding conditions."""

import pytest

from scheduler.plugins.dynamic_resources.conditions import has_failed, readiness
from tests.fakes.devices import DRIVER, allocated, claim


@pytest.mark.parametrize(
    ("true", "now", "ready", "failed"),
    [
        (["A", "B"], 99, True, False),
        (["A"], 9, False, False),
        (["A"], 11, False, True),
        (["A", "B", "Broken"], 0, False, True),
    ],
)
def test_a_claim_is_ready_failed_or_timed_out(true, now, ready, failed):
    status = allocated("n", "d", bindingConditions=["A", "B"], bindingFailureConditions=["Broken"])
    status["allocation"]["allocationTimestamp"] = "1970-01-01T00:00:00Z"
    conditions = [{"type": name, "status": "True"} for name in true]
    status["devices"] = [{"driver": DRIVER, "pool": "n", "device": "d", "conditions": conditions}]
    assert (readiness(claim("c", status=status))[0], has_failed(claim("c", status=status), 10, now)) == (ready, failed)
