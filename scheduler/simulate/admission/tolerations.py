"""Adds tolerations to a pod.

Source: plugin/pkg/admission/defaulttolerationseconds and pkg/util/tolerations.
"""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.pod import PodSpec, Toleration

if TYPE_CHECKING:
    from collections.abc import Sequence

_DEFAULTS: Final = tuple(
    Toleration(key=f"node.kubernetes.io/{condition}", operator="Exists", effect="NoExecute", toleration_seconds=300)
    for condition in ("not-ready", "unreachable")
)


def add_default_tolerations(spec: PodSpec) -> PodSpec:
    """Tolerate not-ready and unreachable nodes for five minutes, unless the pod has its own toleration."""
    keys = {each.key for each in spec.tolerations if each.effect in ("", "NoExecute")}
    added = tuple(each for each in _DEFAULTS if keys.isdisjoint(("", each.key)))
    return replace(spec, tolerations=spec.tolerations + added)


def merge_tolerations(tolerations: Sequence[Toleration]) -> tuple[Toleration, ...]:
    """Return the tolerations without those that another one covers."""
    kept: list[Toleration] = []
    for index, candidate in enumerate(tolerations):
        others = (other for other in chain(kept, tolerations[index + 1 :]) if other != candidate)
        if candidate not in kept and not any(_covers(other, candidate) for other in others):
            kept.append(candidate)
    return tuple(kept)


def _covers(wide: Toleration, narrow: Toleration) -> bool:
    if wide.effect not in ("", narrow.effect):
        return False
    allowed, needed = wide.toleration_seconds, narrow.toleration_seconds
    if wide.effect == "NoExecute" and allowed is not None and (needed is None or needed > allowed):
        return False
    if wide.operator == "Exists":
        return wide.key in ("", narrow.key)
    return wide.operator in ("", "Equal") and (wide.key, "Equal", wide.value) == (
        narrow.key,
        narrow.operator,
        narrow.value,
    )
