"""Sets and removes the reservation taint of a node, without touching its other taints."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.kinds import built_in
from scheduler.api.node import Taint
from scheduler.api.reservation import is_owned_by, is_reservation
from scheduler.client.errors import ApiError

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.client.objectwriter import Manifest, ObjectWriter

(_NODES,) = built_in("Node")
_ATTEMPTS: Final = 5


async def write_reservation(writer: ObjectWriter, node: str, taint: Taint | None, own: Collection[str]) -> bool:
    """Set a node's reservation, or remove it if `taint` is None. Return whether that changed the node.

    A reservation that does not belong to the schedulers named in `own` is left alone. A patch replaces the whole list
    of taints, so it has the version that was just read as a precondition. Raises the errors of `ObjectWriter`.
    """
    for attempts_left in reversed(range(_ATTEMPTS)):
        stored = await writer.get(_NODES, "", node)
        taints = None if stored is None else _with_reservation(stored.get("spec", {}).get("taints") or [], taint, own)
        if stored is None or taints is None:
            break
        patch = {"metadata": {"resourceVersion": stored["metadata"]["resourceVersion"]}, "spec": {"taints": taints}}
        try:
            await writer.patch(_NODES, "", node, patch)
        except ApiError as exc:
            if not (exc.is_not_found or (exc.is_conflict and attempts_left)):
                raise
        else:
            return True
    return False


def _with_reservation(stored: list[Manifest], taint: Taint | None, own: Collection[str]) -> list[Manifest] | None:
    """Return the new list of taints, or None if it needs no change or must not get one."""
    parsed = msgspec.convert(stored, list[Taint])
    present = next(filter(is_reservation, parsed), None)
    if present == taint or (present is not None and not is_owned_by(present, own)):
        return None
    others = [raw for raw, one in zip(stored, parsed, strict=True) if one is not present]
    return others if taint is None else [*others, msgspec.to_builtins(taint)]
