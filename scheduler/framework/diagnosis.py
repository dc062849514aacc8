"""Stores node rejections as vectors and formats their messages on demand.

Source: pkg/scheduler/framework/types.go, Diagnosis and FitError.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Self, TypeAlias

import numpy as np
import numpy.typing as npt

from scheduler.framework.codes import codes_in
from scheduler.framework.status import Code, Status

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator


# A Cycle holds its Rejections, so this module cannot import these two types.
_Cycle: TypeAlias = Any
_FilterPlugin: TypeAlias = Any

Codes = npt.NDArray[np.unsignedinteger[Any]]
Mask = npt.NDArray[np.bool_]
Group = tuple[Status, npt.NDArray[np.intp]]


class Rejections:
    """The status of every rejected node.

    - `evaluated`: a mask of the rows that were filtered.
    - `verdicts`: the filters that ran, in order, each with its codes by row.
    - `overrides`: statuses of single rows that take precedence (nominated pods, extenders).
    - `strangers`: statuses that extenders returned for unknown nodes, by name.
    - `absent`: the status of unfiltered nodes: those that PreFilter excluded, or all if it rejected the pod.
    - `unschedulable_plugins`: the plugins whose hints decide when the pod is retried.
    """

    def __init__(self, cycle: _Cycle) -> None:
        self.cycle = cycle
        self.live: Mask = cycle.state.nodes.live[: cycle.nodes.size]
        if cycle.within is not None:
            self.live = self.live & cycle.within
        self.evaluated: Mask = np.zeros(cycle.nodes.size, np.bool_)
        self.verdicts: list[tuple[_FilterPlugin, Codes]] = []
        self.overrides: dict[int, Status] = {}
        self.strangers: dict[str, Status] = {}
        self.absent: Status | None = None
        self.pre_filter_message = ""
        self.unschedulable_plugins: set[str] = set()
        self._groups: list[Group] | None = None

    @classmethod
    def of(
        cls,
        live: Mask,
        evaluated: Mask,
        verdicts: list[tuple[_FilterPlugin, Codes]],
        overrides: dict[int, Status],
    ) -> Self:
        """Rebuild the rejections of a past attempt. The filters' `status` gets None for the cycle."""
        past = cls.__new__(cls)
        past.cycle = None
        past.live, past.evaluated, past.verdicts, past.overrides = live, evaluated, verdicts, overrides
        past.strangers, past.absent, past.pre_filter_message, past.unschedulable_plugins = {}, None, "", set()
        past._groups = None
        return past

    def settle(self) -> Self:
        """Cache `groups`. No rejection may be added afterwards."""
        self._groups = list(self._found())
        return self

    def groups(self) -> Iterable[Group]:
        """Return (status, rows) for each distinct rejection of filtered nodes."""
        return self._found() if self._groups is None else self._groups

    def _found(self) -> Iterator[Group]:
        left = self.evaluated & self.live
        for row, status in self.overrides.items():
            if left[row] and status.code is not Code.SUCCESS:
                yield status, np.array([row])
            left[row] = False
        for plugin, codes in self.verdicts:
            hit = left & (codes != 0)
            rows = np.flatnonzero(hit)
            if not len(rows):
                continue
            found = codes[rows]
            present = codes_in(found)
            for code in present:
                those = rows if len(present) == 1 else rows[found == code]
                yield plugin.status(self.cycle, code).by(plugin.name), those
            left &= ~hit

    def status_of(self, row: int) -> Status | None:
        """Return the rejection of an evaluated row, or None if the pod fits."""
        status = self.overrides.get(row)
        if status is not None:
            return None if status.code is Code.SUCCESS else status
        for plugin, codes in self.verdicts:
            if codes[row]:
                rejection: Status = plugin.status(self.cycle, int(codes[row]))
                return rejection.by(plugin.name)
        return None

    def statuses(self) -> dict[int, Status]:
        """Return the status of each rejected node by row, including unfiltered nodes."""
        by_row: dict[int, Status] = {}
        for status, rows in self.groups():
            by_row.update(dict.fromkeys(rows.tolist(), status))
        if self.absent is not None:
            absent = np.flatnonzero(self.live & ~self.evaluated)
            by_row.update(dict.fromkeys(absent.tolist(), self.absent))
        return by_row

    def rows_with(self, wanted: Code) -> npt.NDArray[np.intp]:
        """Return the rows whose status has this code, in ascending order (NodesForStatusCode)."""
        parts = [rows for status, rows in self.groups() if status.code is wanted]
        if self.absent is not None and self.absent.code is wanted:
            parts.append(np.flatnonzero(self.live & ~self.evaluated))
        if len(parts) == 1:
            return parts[0]
        return np.sort(np.concatenate(parts)) if parts else np.empty(0, np.intp)

    def rejecting_plugins(self) -> set[str]:
        """Return the plugins that rejected the pod at PreFilter or were the first to reject a node."""
        return self.unschedulable_plugins | {status.plugin for status, _ in self.groups() if status.plugin}

    def pending_plugins(self) -> set[str]:
        """Return the rejecting plugins whose status is Pending."""
        return {status.plugin for status, _ in self.groups() if status.code is Code.PENDING}

    def message(self, post_filter: str = "") -> str:
        """The text of events and conditions, e.g. "0/3 nodes are available: 3 Insufficient cpu." (FitError.Error)."""
        total = int(self.live.sum())
        text = f"0/{total} nodes are available:"
        if self.pre_filter_message:
            text += f" {self.pre_filter_message}."
        else:
            reasons: Counter[str] = Counter()
            for status, rows in self.groups():
                for reason in status.reasons:
                    reasons[reason] += len(rows)
            for status in self.strangers.values():
                reasons.update(status.reasons)
            if self.absent is not None:
                absent = int((self.live & ~self.evaluated).sum()) - len(self.strangers)
                for reason in self.absent.reasons:
                    reasons[reason] += max(absent, 0)
            histogram = sorted(f"{count} {reason}" for reason, count in reasons.items() if count)
            if histogram:
                text += f" {', '.join(histogram)}."
        return f"{text} {post_filter}" if post_filter else text
