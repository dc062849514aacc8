"""The defaults and validation of CoschedulingArgs."""

import pytest

from scheduler.contrib.coscheduling import CoschedulingArgs
from scheduler.sdk import ConfigError
from tests.contrib.coscheduling.rig import config, load


def test_defaults():
    args = load(config()).profiles[0].args("Coscheduling")
    assert (args.permit_waiting_time_seconds, args.pod_group_backoff_seconds) == (60, 0)
    assert args.pod_group_reject_percentage == 10


def test_zero_and_type_fields_are_accepted():
    document = config(apiVersion="kubescheduler.config.k8s.io/v1", kind="CoschedulingArgs", permitWaitingTimeSeconds=0)
    assert load(document).profiles[0].args("Coscheduling") == CoschedulingArgs(permit_waiting_time_seconds=0)


@pytest.mark.parametrize(
    ("field", "value", "message"),
    [
        ("permitWaitingTimeSeconds", -1, "must be greater than 0"),
        ("podGroupBackoffSeconds", -5, "must be greater than 0"),
        ("podGroupRejectPercentage", -1, "must be between 0 and 100"),
        ("podGroupRejectPercentage", 101, "must be between 0 and 100"),
    ],
)
def test_invalid_values(field, value, message):
    with pytest.raises(ConfigError, match=f"{field}: Invalid value: {value}: {message}"):
        load(config(**{field: value}))
