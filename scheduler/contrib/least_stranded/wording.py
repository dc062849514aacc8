"""Says in one sentence what a placement preserves."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler import sdk
from scheduler.contrib.least_stranded.room import Room
from scheduler.contrib.least_stranded.shapes import claims_of, own_shape, request_of
from scheduler.sdk.devices import WHOLE
from scheduler.sdk.resources import exact_quantity

if TYPE_CHECKING:
    from scheduler.contrib.least_stranded.losses import Losses
    from scheduler.contrib.least_stranded.room import Floats, Rows
    from scheduler.contrib.least_stranded.shapes import Shape
    from scheduler.contrib.least_stranded.usable import Usable, Use


def difference(losses: Losses, pair: sdk.ScorePair) -> str:
    """Return why the node with the higher score is better, or "" if the cluster has changed too much to tell."""
    better, worse = pair.rows if pair.raw[0] >= pair.raw[1] else pair.rows[::-1]
    rows, name = np.array([better, worse]), pair.state.nodes.name
    if not np.isin(rows, _fitting(losses, pair)).all():
        return ""
    if kept := _kept(losses, pair, rows):
        return f"on {name(better)}, it preserves {kept}"
    left = losses.sync()[0].of(rows, _shape(pair), pair.pod)[-1]
    return f"it strands no more on {name(better)}, which is fuller" if left[0] < left[1] else ""


def preserved(losses: Losses, pair: sdk.ScorePair) -> str:
    """Return what the pod preserves on the first node, or "" if it strands no more on any other."""
    rows = _fitting(losses, pair)
    if pair.rows[0] not in rows:
        return ""
    kept = _kept(losses, pair, np.concatenate([[pair.rows[0]], rows]))
    return f"placing it on {pair.state.nodes.name(pair.rows[0])} preserves {kept}" if kept else ""


def _shape(pair: sdk.ScorePair) -> Shape:
    return own_shape(pair.pod, claims_of(pair.pod, pair.state))


def _fitting(losses: Losses, pair: sdk.ScorePair) -> Rows:
    """Return the eligible rows that have the resources and devices for the pod."""
    shape, nodes = _shape(pair), sdk.NodeView(pair.state.nodes)
    losses.sync()
    room = Room(losses.supply, (name for name, _ in shape.requests), (key for key, _ in shape.devices))
    free = room.free(nodes.indices, without=pair.pod)
    fits = sdk.EligibleNodes(pair.pod.shape.pod).mask(nodes) & (free[0] > 0)
    for key, amount in (*shape.requests, *shape.devices):
        if key in room.lines:
            fits &= free[room.lines[key]] >= amount
    return np.flatnonzero(fits)


def _kept(losses: Losses, pair: sdk.ScorePair, rows: Rows) -> str:
    """Describe the use that gains most if the pod goes to the first of the rows instead of the worst."""
    usable, weights = losses.sync()
    before, after = (usable.of(rows, shape, pair.pod)[:-1] for shape in (None, _shape(pair)))
    lost: Floats = (before - after) * weights[:, None]
    worst = int(lost.sum(0).argmax())
    extra = lost[:, worst] - lost[:, 0]
    if extra.sum() <= 0:
        return ""
    node = pair.state.nodes.name(int(rows[worst]))
    use = usable.uses[int(extra.argmax())]
    amount = _amount(usable, use)
    if use.entry is None or use.size >= usable.room.total()[use.value, rows[worst]]:
        return f"a whole node with {amount} ({node})"
    cpu = f" and about {exact_quantity('cpu', use.entry.cpu)} CPU" if use.entry.cpu else ""
    pods = "1 such pod" if use.entry.pods == 1 else f"{use.entry.pods:,} such pods"
    return f"room on {node} for a pod with {amount}{cpu} (the cluster has {pods})"


def _amount(usable: Usable, use: Use) -> str:
    key = next((key for key, line in usable.room.free_lines.items() if line == use.value), None)
    if key is None:
        return f"{use.size:.0f} {use.kind}"
    count = dict(use.entry.shape.devices)[key] if use.entry else round(use.size / WHOLE)
    capacity = request_of(key).capacity
    share = ", ".join(f"{name}={amount}" for name, amount in capacity.requests.items()) if capacity else ""
    devices = f"{count} {use.kind} device{'' if count == 1 else 's'}"
    return f"{share} of {devices}" if share else devices
