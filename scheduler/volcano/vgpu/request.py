"""What a pod asks of a node's cards. Source: volcano pkg/scheduler/api/devices/util.go, ExtractResourceRequest."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api import vgpu
from scheduler.api.quantity import value
from scheduler.volcano.vgpu.protocol import HAMI_CORE, MIG, VENDOR

if TYPE_CHECKING:
    from scheduler.api.objects import Container
    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.vgpu.config import ResourceNames

ALL_CORES: Final = 100
_NO_PERCENTAGE: Final = 101
"""Volcano's mark for a percentage that is not set. A pod that asks for it is treated in the same way."""
_MAX_AMOUNT: Final = 1 << 40
"""More than any card has. Amounts are cut to it, so that sums fit in an int64."""
_MEMO: Final = "vgpu"


class Ask(NamedTuple):
    """A container's request: a share of each of `cards` different cards. `percentage` overrides `memory` if set.

    The kubelet calls the device plugin only for a container that is `handed_over`.
    """

    cards: int
    memory: int
    percentage: int | None
    cores: int
    handed_over: bool

    def memory_of(self, total: int) -> int:
        """Return the memory that the container takes of a card of this size."""
        return self.memory if self.percentage is None else min(total * self.percentage // 100, _MAX_AMOUNT)


class Restrictions(NamedTuple):
    """The cards that a pod's annotations allow. Types are in upper case.

    `apart` keeps the pod off the cards of its group. `refusal` says why it can use no card, or is "".
    """

    use_types: tuple[str, ...] | None = None
    avoid_types: tuple[str, ...] = ()
    use_uuids: frozenset[str] = frozenset()
    avoid_uuids: frozenset[str] = frozenset()
    apart: bool = False
    refusal: str = ""

    def allows_type(self, card_type: str) -> bool:
        """Return whether the pod can use cards of a type. A list of types to use overrides those to avoid."""
        upper = card_type.upper()
        if VENDOR not in card_type:
            return False
        if self.use_types is not None:
            return any(part in upper for part in self.use_types)
        return not any(part in upper for part in self.avoid_types)


def asks_of(pod: PodInfo, names: ResourceNames) -> tuple[Ask, ...]:
    """Return the requests of the containers that limit the number of cards or their memory."""
    known: tuple[ResourceNames, tuple[Ask, ...]] | None = pod.shape.common.get(_MEMO)
    if known is None or known[0] != names:
        asks = (_ask(container, names) for container in pod.shape.body.pod.spec.containers)
        known = pod.shape.common[_MEMO] = names, tuple(filter(None, asks))
    return known[1]


@lru_cache(maxsize=64)
def restrictions_of(options: vgpu.Options) -> Restrictions:
    """Interpret `PodInfo.vgpu_options`."""
    given = dict(options)

    def types(name: str) -> tuple[str, ...]:
        return tuple(set(given[name].upper().split(","))) if name in given else ()

    def uuids(name: str) -> frozenset[str]:
        return frozenset(filter(None, map(str.strip, given.get(name, "").split(","))))

    refusal = ""
    if (mode := given.get(vgpu.MODE, HAMI_CORE)) != HAMI_CORE:
        asked = "MIG mode" if mode == MIG else f"a mode other than {HAMI_CORE}"
        refusal = f"the pod's {vgpu.MODE} asks for {asked}, which Berth does not support"
    return Restrictions(
        use_types=types(vgpu.USE_TYPE) or None,
        avoid_types=types(vgpu.AVOID_TYPE),
        use_uuids=uuids(vgpu.USE_UUID),
        avoid_uuids=uuids(vgpu.AVOID_UUID),
        apart=given.get(vgpu.GROUP_POLICY) == "spread",
        refusal=refusal,
    )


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
