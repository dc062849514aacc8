"""QoS classes and quantities in the plugin API."""

import msgspec
import pytest

from scheduler.sdk import Pod
from scheduler.sdk.resources import parse_quantity, qos_class

BOTH = {"cpu": "1", "memory": "1Gi"}
EQUAL = {"requests": BOTH, "limits": {"cpu": "1000m", "memory": "1024Mi"}}
DEVICE = {"requests": {"example.com/nic": "1"}, "limits": {"example.com/nic": "1"}}


@pytest.mark.parametrize(
    ("containers", "init", "whole", "expected"),
    [
        ([], [], None, "BestEffort"),
        ([{}, DEVICE, {"requests": {"cpu": "0"}}], [], None, "BestEffort"),
        ([EQUAL, EQUAL], [EQUAL], None, "Guaranteed"),
        ([EQUAL], [{}], None, "Burstable"),
        ([{"requests": BOTH}], [], None, "Burstable"),
        ([{"requests": {"cpu": "1"}, "limits": {"cpu": "1"}}], [], None, "Burstable"),
        ([{}], [], EQUAL, "Guaranteed"),
        ([EQUAL], [], {"requests": BOTH}, "Burstable"),
        ([EQUAL], [], {}, "Guaranteed"),
    ],
)
def test_qos_class(containers, init, whole, expected):
    spec = {
        "containers": [{"resources": each} for each in containers],
        "initContainers": [{"resources": each} for each in init],
        "resources": whole,
    }
    assert qos_class(msgspec.convert({"spec": spec}, Pod)) == expected


def test_quantities_add_up_across_units():
    assert (parse_quantity("1.5") + parse_quantity("250m")).milli_value() == 1750
