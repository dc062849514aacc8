"""The predicted load of a new pod."""

import pytest

from scheduler.config.volcano.types import Arguments
from scheduler.volcano.plugins.usage_estimator import Estimator
from tests.builders import info, pod, state

MI = 2**20
BURST = {"request_ratio": 0.5, "burst_ratio": 0.25}


def sized(**limits):
    resources = {"requests": {"cpu": "1", "memory": "1000"}, "limits": limits}
    return pod("p").set("spec.containers", [{"name": "main", "resources": resources}])


@pytest.mark.parametrize(
    ("arguments", "builder", "utilization", "expected"),
    [
        ({}, sized(), 0.59, (700, 700)),
        ({}, sized(), 0.6, (840, 840)),
        ({"risk_factor": 3}, sized(cpu="2"), 0.6, (2000, 1000)),
        (BURST, sized(cpu="3"), 0, (1000, 500)),
        (BURST, sized(cpu="3").set("spec.resources", {"limits": {"cpu": "5"}}), 0, (1500, 500)),
        (BURST, sized(cpu="3").set("spec.overhead", {"cpu": "1", "memory": "200"}), 0, (1500, 600)),
        ({}, sized(cpu="9e999999"), 0, (700, 700)),
        ({}, sized(cpu="9e999999").container(name="more", resources={"limits": {"cpu": "1n"}}), 0, (700, 700)),
        ({}, pod("p"), 1, (300, 240 * MI)),
        ({"be_cpu": 2, "be_mem": 3}, pod("p"), 0, (2, 3 * MI)),
        ({"be_cpu": "2", "be_mem": "3"}, pod("p"), 0, (2000, 3)),
    ],
)
def test_estimates(arguments, builder, utilization, expected):
    estimator = Estimator(Arguments(arguments))
    assert estimator.estimate(info(builder, state([])), utilization) == pytest.approx(expected)
