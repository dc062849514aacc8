"""Reads and writes the texts of the vGPU annotations.

Source: volcano pkg/scheduler/api/devices/nvidia/vgpu/utils.go, and volcano-vgpu-device-plugin pkg/util/util.go.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api import vgpu

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

VENDOR: Final = "NVIDIA"
HAMI_CORE: Final = "hami-core"
MIG: Final = "mig"
MAX_CARDS: Final = 100
"""The most cards of one node. It bounds the width of the ledger's arrays."""

_NUMBER: Final = re.compile(r"[0-9]{1,10}")


class Card(NamedTuple):
    """A registered GPU: how many shares it can have, and its memory in the device plugin's unit."""

    uuid: str
    slots: int
    memory: int
    type: str


class Share(NamedTuple):
    """One container's part of one card. `cores` is a percentage."""

    uuid: str
    memory: int
    cores: int


class RegistrationError(ValueError):
    """A node's cards cannot be used. The text completes "node(s) ..."."""


def parse_cards(text: str) -> list[Card]:
    """Return the cards in a node's registration. Raises RegistrationError."""
    invalid = RegistrationError(f"had an invalid {vgpu.REGISTER} annotation")
    cards = []
    for entry in filter(None, text.split(":")):
        fields = entry.split(",")
        if len(fields) < 6 or not (fields[0] and _NUMBER.fullmatch(fields[1]) and _NUMBER.fullmatch(fields[2])):
            raise invalid
        if fields[5] == MIG:
            raise RegistrationError("had vGPU cards in MIG mode, which Berth does not support")
        cards.append(Card(fields[0], int(fields[1]), int(fields[2]), fields[3]))
    if len({card.uuid for card in cards}) < len(cards):
        raise invalid
    if len(cards) > MAX_CARDS:
        raise RegistrationError(f"had more than {MAX_CARDS} vGPU cards")
    return cards


def parse_shares(text: str) -> list[list[Share]] | None:
    """Return the shares of each container that has any, or None if the text is invalid."""
    containers = []
    for container in filter(None, text.split(";")):
        shares = []
        for entry in filter(None, container.split(":")):
            fields = entry.split(",")
            if len(fields) < 4 or not (_NUMBER.fullmatch(fields[2]) and _NUMBER.fullmatch(fields[3])):
                return None
            shares.append(Share(fields[0], int(fields[2]), int(fields[3])))
        containers.append(shares)
    return containers


def format_shares(containers: Iterable[Iterable[Share]]) -> str:
    """Return the text of `vgpu.SHARES`."""
    return ";".join("".join(f"{one.uuid},{VENDOR},{one.memory},{one.cores}:" for one in each) for each in containers)


def bind_annotations(shares: str, handed_over: Sequence[bool], node: str, now: float) -> dict[str, str]:
    """Return the annotations with which a pod is bound.

    `handed_over` says for each container in `shares` whether the kubelet calls the device plugin for it. The others are
    left out of `TO_ALLOCATE`, since the plugin would give their cards to the next pod that starts on the node. A pod
    with no such container is marked as served: before v1.12, the plugin takes the pod with the earliest time anyway.
    """
    seconds, waits = str(int(now)), any(handed_over)
    waiting = (text if asked else "" for text, asked in zip(shares.split(";"), handed_over, strict=True))
    return {
        vgpu.SHARES: shares,
        vgpu.TO_ALLOCATE: ";".join(waiting),
        vgpu.ASSIGNED_NODE: node,
        vgpu.ASSIGNED_TIME: seconds if waits else vgpu.NEVER,
        vgpu.BIND_TIME: seconds,
        vgpu.BIND_PHASE: "allocating" if waits else "success",
    }
