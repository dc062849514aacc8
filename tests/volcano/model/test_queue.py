"""Queues are validated when they are read."""

import pytest

from scheduler.api.volcano import Queue, QueueSpec
from scheduler.volcano.model.queue import QueueInfo


def test_an_empty_capability_is_no_limit() -> None:
    assert QueueInfo(Queue()).capability is None


@pytest.mark.parametrize("spec", [QueueSpec(weight=-1), QueueSpec(deserved={"cpu": "-1"})])
def test_negative_values_are_rejected(spec: QueueSpec) -> None:
    with pytest.raises(ValueError, match="negative"):
        QueueInfo(Queue(spec=spec))
