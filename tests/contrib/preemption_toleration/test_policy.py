"""The annotations of a PriorityClass."""

import pytest

from scheduler.contrib.preemption_toleration.policy import MINIMUM_PRIORITY, SECONDS, Policy, policy_of
from scheduler.sdk import ObjectMeta
from tests.builders import info, pod

BOUND = {"type": "PodScheduled", "status": "True", "lastTransitionTime": "1970-01-01T00:01:00Z"}


@pytest.mark.parametrize(
    ("annotations", "policy"),
    [
        ({}, (8, 0)),
        ({MINIMUM_PRIORITY: "+0100", SECONDS: "30"}, (100, 30)),
        ({MINIMUM_PRIORITY: "-2147483648", SECONDS: "-1"}, (-(2**31), -1)),
        ({MINIMUM_PRIORITY: "2147483648"}, None),
        ({MINIMUM_PRIORITY: "high"}, None),
        *(({SECONDS: text}, None) for text in ("", "1h", " 1", "1_0", "1.0", "9" * 19, "9" * 5000)),
    ],
)
def test_parsing(annotations, policy):
    assert policy_of(ObjectMeta(annotations=annotations), 7) == policy


def test_an_invalid_annotation_is_logged_once(caplog):
    for _ in range(2):
        policy_of(ObjectMeta(name="logged", annotations={SECONDS: "soon"}), 0)
    assert caplog.messages == [
        "Ignoring the preemption toleration of PriorityClass logged: "
        f"annotation {SECONDS} must be a 64-bit integer, not 'soon'"
    ]


@pytest.mark.parametrize(
    ("seconds", "priority", "conditions", "exempt"),
    [
        (-1, 100, [BOUND], False),
        (-1, 101, [], False),
        (-1, 99, [BOUND], True),
        (0, 99, [BOUND], False),
        (30, 99, [BOUND], False),
        (31, 99, [BOUND], True),
        (0, 99, [], True),
        (0, 99, [{**BOUND, "status": "False"}], True),
        (31, 99, [{**BOUND, "lastTransitionTime": None}], False),
    ],
)
def test_exemption_thirty_seconds_after_binding(seconds, priority, conditions, exempt):
    victim = info(pod("p").set("status.conditions", conditions))
    assert Policy(100, seconds).exempts(victim, priority, 90.0) is exempt
