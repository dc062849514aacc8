"""What a pod's limits and annotations ask for."""

import pytest

from scheduler.api import vgpu
from scheduler.volcano.vgpu.config import ResourceNames
from scheduler.volcano.vgpu.request import Ask, asks_of, restrictions_of
from tests.builders import info
from tests.volcano.vgpu.rig import NUMBER, PERCENT, gpu_pod, share


@pytest.mark.parametrize(
    ("limits", "asks"),
    [
        (share(30, 20, cards=2), [Ask(2, 30, None, 20, True)]),
        (share(), [Ask(1, 0, 100, 0, True)]),
        (share(30, percent=50), [Ask(1, 30, 50, 0, True)]),
        (share(30, percent=101), [Ask(1, 30, None, 0, True)]),
        (share(30, cards=0), [Ask(1, 30, None, 0, False)]),
        ({NUMBER: "0"}, [Ask(0, 0, 100, 0, False)]),
        (share(2**32 + 1), [Ask(1, 2**32 + 1, None, 0, True)]),
        (share(cores=50, percent=50, cards=0), []),
    ],
)
def test_limits(limits, asks):
    assert list(asks_of(info(gpu_pod("a0", {}, limits)), ResourceNames(percentage=PERCENT))) == asks


def test_the_percentage_counts_only_if_it_is_named():
    pod = info(gpu_pod("a0", share(30, percent=50)))
    assert [asks_of(pod, ResourceNames(percentage=name))[0].memory_of(99) for name in ("", PERCENT)] == [30, 49]


@pytest.mark.parametrize(
    ("notes", "allowed"),
    [
        ({}, ["NVIDIA-T4", "NVIDIA-A10", "NVIDIA-A100"]),
        ({vgpu.USE_TYPE: "a10"}, ["NVIDIA-A10", "NVIDIA-A100"]),
        ({vgpu.AVOID_TYPE: "A100,t4"}, ["NVIDIA-A10"]),
        ({vgpu.USE_TYPE: "T4", vgpu.AVOID_TYPE: "T4"}, ["NVIDIA-T4"]),
        ({vgpu.AVOID_TYPE: ""}, []),
    ],
)
def test_types(notes, allowed):
    types = ["NVIDIA-T4", "NVIDIA-A10", "NVIDIA-A100", "MLU-A10"]
    assert list(filter(restrictions_of(vgpu.options_of(notes)).allows_type, types)) == allowed
