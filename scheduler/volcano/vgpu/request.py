"""What a pod asks of a node's cards. Source: volcano pkg/scheduler/api/devices/util.go, ExtractResourceRequest."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.api import vgpu
from scheduler.api.quantity import value
from scheduler.volcano.vgpu.protocol import HAMI_CORE, MIG, VENDOR

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import Container
    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.vgpu.config import ResourceNames

ALL_CORES: Final = 100
_NO_PERCENTAGE: Final = 101
"""Volcano's mark for a percentage that is not set. A pod that asks for it is treated in the same way."""
_MAX_AMOUNT: Final = 1 << 40
"""More than any card has. Amounts are cut to it, so that sums fit in an int64."""
_MEMO: Final = "vgpu"
ONE_CONTAINER: Final = "deviceshare.OneContainerPerPod"
_ONLY_ONE: Final = "ask for cards in only one container"


class Ask(NamedTuple):
    """A container's request: a share of each of `cards` different cards. `percentage` overrides `memory` if set.

    The kubelet calls the device plugin only for a container that is `handed_over`. `init` marks an init container or
    a sidecar.
    """

    cards: int
    memory: int
    percentage: int | None
    cores: int
    handed_over: bool
    init: bool = False

    def memory_of(self, total: int) -> int:
        """Return the memory that the container takes of a card of this size."""
        return self.memory if self.percentage is None else min(total * self.percentage // 100, _MAX_AMOUNT)


class Restrictions:
    """The cards that a pod's annotations allow. They can be long, so each is read only once.

    `use_uuids` and `avoid_uuids` are sorted hashes. `apart` keeps the pod off the cards of its group. `refusal` says
    why it can use no card, or is "". `type_source` is the annotation that restricts the type, or "".
    """

    def __init__(self, options: vgpu.Options) -> None:
        given = dict(options)
        self.type_source = next((name for name in (vgpu.USE_TYPE, vgpu.AVOID_TYPE) if name in given), "")
        self._type_parts = set(given[self.type_source].upper().split(",")) if self.type_source else set()
        self._types: dict[str, bool] = {}
        self.use_uuids, self.avoid_uuids = (_hashes(given.get(name, "")) for name in (vgpu.USE_UUID, vgpu.AVOID_UUID))
        self.apart = given.get(vgpu.GROUP_POLICY) == "spread"
        self.refusal = ""
        if (mode := given.get(vgpu.MODE, HAMI_CORE)) != HAMI_CORE:
            asked = "MIG mode" if mode == MIG else f"a mode other than {HAMI_CORE}"
            self.refusal = f"the pod's {vgpu.MODE} asks for {asked}, which Berth does not support; remove it"

    def allows_type(self, card_type: str) -> bool:
        """Return whether the pod can use cards of a type. A list of types to use overrides those to avoid."""
        if card_type not in self._types:
            listed = any(part in card_type.upper() for part in self._type_parts)
            self._types[card_type] = VENDOR in card_type and listed == (self.type_source == vgpu.USE_TYPE)
        return self._types[card_type]


def asks_of(pod: PodInfo, names: ResourceNames) -> tuple[Ask, ...]:
    """Return the requests of the containers that limit the number of cards or their memory, in the kubelet's order.

    Volcano ignores init containers. Here they count if the device plugin is called for them.
    """
    known: tuple[ResourceNames, tuple[Ask, ...]] | None = pod.shape.common.get(_MEMO)
    if known is None or known[0] != names:
        spec = pod.shape.body.pod.spec
        early, asks = (
            [*filter(None, (_ask(one, names) for one in each))] for each in (spec.init_containers, spec.containers)
        )
        known = pod.shape.common[_MEMO] = names, (*(ask._replace(init=True) for ask in early if ask.handed_over), *asks)
    return known[1]


def container_refusal(asks: Sequence[Ask], *, one_container: bool) -> str:
    """Return why the device plugin cannot serve a pod's containers, or "".

    Only v1.11 serves several, and it looks each one up by its position in `spec.containers`, past which it crashes.
    """
    if len(asks) < 2 or sum(ask.handed_over for ask in asks) < 2:
        return ""
    if asks[0].init:
        return f"the vGPU device plugin cannot serve an init container or sidecar and another container; {_ONLY_ONE}"
    return (
        f"the vGPU device plugin serves one container of a pod ({ONE_CONTAINER}); {_ONLY_ONE}" if one_container else ""
    )


@lru_cache(maxsize=64)
def restrictions_of(options: vgpu.Options) -> Restrictions:
    """Interpret `PodInfo.vgpu_options`."""
    return Restrictions(options)


def _hashes(uuids: str) -> npt.NDArray[np.int64]:
    return np.array(sorted({hash(uuid) for uuid in map(str.strip, uuids.split(",")) if uuid}), np.int64)


def _ask(container: Container, names: ResourceNames) -> Ask | None:
    limits = container.resources.limits
    if names.number not in limits and names.memory not in limits:
        return None

    def amount(name: str, default: int) -> int:
        text = limits.get(name, container.resources.requests.get(name))
        return default if text is None else min(max(value(text), 0), _MAX_AMOUNT)

    cards = amount(names.number, 0) if names.number in limits else 1
    memory, percentage = amount(names.memory, 0), amount(names.percentage, _NO_PERCENTAGE)
    if percentage == _NO_PERCENTAGE and not memory:
        percentage = 100
    given = None if percentage == _NO_PERCENTAGE else percentage
    return Ask(cards, memory, given, amount(names.cores, 0), handed_over=cards > 0 and names.number in limits)
