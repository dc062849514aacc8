"""The texts of the annotations."""

import pytest

from scheduler.api import vgpu
from scheduler.volcano.vgpu.protocol import (
    Card,
    RegistrationError,
    Share,
    bind_annotations,
    format_shares,
    parse_cards,
    parse_shares,
)
from tests.volcano.vgpu.rig import registration


def test_cards_are_read_whatever_their_health():
    text = "GPU-a,10,16384,NVIDIA-Tesla T4,true,hami-core:GPU-b,2,80,NVIDIA-A100,false,:"
    assert parse_cards(text) == [Card("GPU-a", 10, 16384, "NVIDIA-Tesla T4"), Card("GPU-b", 2, 80, "NVIDIA-A100")]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("nonsense", "invalid"),
        ("a,10,100,NVIDIA,true:", "invalid"),
        (registration("a", slots=-1), "invalid"),
        (registration("a", memory=10**30), "invalid"),
        (registration("a", memory="١٠"), "invalid"),
        (registration(""), "invalid"),
        (registration("a", "a"), "invalid"),
        (registration("a", mode="mig") + registration("b"), "MIG mode"),
        (registration(*range(101)), "more than 100"),
    ],
)
def test_an_unusable_registration_is_refused(text, reason):
    with pytest.raises(RegistrationError, match=reason):
        parse_cards(text)


def test_shares_survive_a_round_trip():
    containers = [[Share("a", 10, 0), Share("b", 10, 0)], [Share("a", 5, 30)]]
    assert format_shares(containers) == "a,NVIDIA,10,0:b,NVIDIA,10,0:;a,NVIDIA,5,30:"
    assert parse_shares(format_shares(containers)) == containers


@pytest.mark.parametrize("text", ["a", "a,NVIDIA,10:", "a,NVIDIA,-1,0:", "a,NVIDIA,1,x:", f"a,NVIDIA,{'9' * 5000},0:"])
def test_invalid_shares_are_not_read(text):
    assert parse_shares(text) is None


def test_the_device_plugin_is_offered_only_the_containers_that_it_serves():
    assert bind_annotations("a,NVIDIA,1,0:;b,NVIDIA,2,0:", [False, True], "n0", 1700000000.9) == {
        "volcano.sh/vgpu-ids-new": "a,NVIDIA,1,0:;b,NVIDIA,2,0:",
        "volcano.sh/devices-to-allocate": ";b,NVIDIA,2,0:",
        "volcano.sh/vgpu-node": "n0",
        "volcano.sh/vgpu-time": "1700000000",
        "volcano.sh/bind-time": "1700000000",
        "volcano.sh/bind-phase": "allocating",
    }
    never = bind_annotations("a,NVIDIA,1,0:", [False], "n0", 0)
    assert (never[vgpu.TO_ALLOCATE], never[vgpu.ASSIGNED_TIME]) == ("", "18446744073709551615")
