"""Pods share a card key exactly if the cards cannot tell them apart."""

import pytest

from scheduler.api import vgpu
from scheduler.volcano.nodes.cards import card_key
from tests.builders import info
from tests.volcano.vgpu.rig import gpu_pod, share, with_init

T4, APART = {vgpu.USE_TYPE: "T4"}, {vgpu.GROUP_POLICY: "spread"}


@pytest.mark.parametrize(
    ("left", "right", "same"),
    [
        (gpu_pod("a0", share(10), notes=T4), gpu_pod("b0", {"memory": "1Gi"}, share(10), notes=T4), True),
        (gpu_pod("a0", {}, notes=T4), gpu_pod("b0", {"cpu": "1"}), True),
        (gpu_pod("a0", share(10), notes=APART), gpu_pod("a1", share(10), notes=APART), True),
        (gpu_pod("a0", share(10), notes=APART), gpu_pod("b0", share(10), notes=APART), False),
        (gpu_pod("a0", share(10), notes=T4), gpu_pod("a1", share(10)), False),
        (gpu_pod("a0", share(20, cards=2)), gpu_pod("a1", share(10), share(10)), False),
        (with_init(gpu_pod("a0", {}), share(10)), gpu_pod("a1", {}), False),
        (with_init(gpu_pod("a0", share(10)), share(10)), gpu_pod("a1", share(10), share(10)), False),
    ],
)
def test_card_key(left, right, same):
    assert (card_key(info(left)) == card_key(info(right))) == same
