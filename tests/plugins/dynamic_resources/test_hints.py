"""Which changes of claims requeue a pod."""

import pytest

from scheduler.plugins.dynamic_resources.hints import DeviceHints
from tests.builders import info
from tests.fakes.devices import allocated, claim, cluster_with, user

USED = allocated("n", "gpu-0")


@pytest.mark.parametrize(
    ("old", "new", "queue"),
    [
        (None, claim("p"), True),
        (claim("p"), claim("p", status=USED), True),
        (claim("p"), claim("p", metadata={"finalizers": ["x"]}), False),
        (claim("p", status=USED), claim("p", status={**USED, "devices": [{}]}), True),
        (claim("p", status={"devices": [{}]}), claim("p", status={"devices": [{"data": {"a": 1}}]}), True),
        (None, claim("other"), False),
        (claim("other"), claim("other", status=USED), False),
        (claim("other", status=USED), claim("other"), True),
        (claim("other", status=USED), None, True),
        (claim("other"), None, False),
    ],
)
def test_claim_changes(old, new, queue):
    assert DeviceHints(cluster_with(claim("p")).objects).after_claim_change(info(user("p")), old, new) == queue
