"""Views of attempts: summaries, full decisions and node comparisons."""

from collections.abc import Mapping
from typing import Self

from msgspec.structs import replace

from scheduler.explain.record import PostFilterRecord, ReservationRecord
from scheduler.framework.explain.base_view import View


class Summary(View, frozen=True, kw_only=True):
    """The summary of one attempt. `id` increases with time.

    `result` is Scheduled, Unschedulable, Error or Gated. `nodes` counts all nodes in the cluster, `evaluated` those
    that were filtered, and `feasible` those that passed. `seconds` is the time from popping the pod to the decision.
    """

    id: int
    time: str
    pod: str
    uid: str = ""
    profile: str = ""
    attempt: int = 0
    result: str
    node: str = ""
    nominated_node: str = ""
    message: str = ""
    nodes: int = 0
    evaluated: int = 0
    feasible: int = 0
    seconds: float = 0.0


class SummaryPage(View, frozen=True, kw_only=True):
    """A page of attempts, newest first. `before` is the cursor for the next page, or None on the last page."""

    items: tuple[Summary, ...]
    before: int | None = None


class ScoreColumn(View, frozen=True, kw_only=True):
    """One plugin's scores for each feasible node. weighted = normalized * weight; totals sum the weighted scores."""

    plugin: str
    weight: int
    raw: tuple[int, ...]
    normalized: tuple[int, ...]
    weighted: tuple[int, ...]


class Feasible(View, frozen=True, kw_only=True):
    """The feasible nodes, best first, as parallel lists.

    `totals` and `columns` are empty if scoring was skipped, because only one node is feasible or no plugin scores.
    """

    names: tuple[str, ...] = ()
    totals: tuple[int, ...] = ()
    columns: tuple[ScoreColumn, ...] = ()


class Rejected(View, frozen=True, kw_only=True):
    """Nodes rejected for the same reasons by the same plugin, the first to reject them.

    `left_out`: PreFilter excluded them, so they were not evaluated. `words`: the reason as a plural verb phrase ("lack
    CPU"), if computed.
    """

    plugin: str
    code: str
    reasons: tuple[str, ...]
    nodes: tuple[str, ...]
    left_out: bool = False
    words: str = ""


class Step(View, frozen=True, kw_only=True):
    """One step of an attempt: its extension point, its plugin (if only one ran), its duration and its status.

    For Permit, `timeouts` has the longest wait in seconds of each plugin that returned Wait.
    """

    point: str
    plugin: str = ""
    seconds: float
    code: str = "Success"
    error: str = ""
    timeouts: Mapping[str, float] = {}


class Decision(View, frozen=True, kw_only=True):
    """The full details of one attempt.

    `ties` lists the nodes with the highest total; if there are several, one was chosen at random. `post_filter` has the
    preemption victims and candidates. `under_way` is true until the binding cycle ends, so more steps may follow.
    `incomplete` says what is missing, such as details dropped at the memory limit or extenders that were not called.
    """

    summary: Summary
    feasible: Feasible = Feasible()
    rejected: tuple[Rejected, ...] = ()
    not_evaluated: int = 0
    ties: tuple[str, ...] = ()
    nominated_path: bool = False
    skipped_filters: tuple[str, ...] = ()
    skipped_scores: tuple[str, ...] = ()
    post_filter: PostFilterRecord | None = None
    reserved: ReservationRecord | None = None
    steps: tuple[Step, ...] = ()
    under_way: bool = False
    incomplete: str = ""

    def noting(self, note: str) -> Self:
        """Return a copy with `note` added to `incomplete`."""
        return replace(self, incomplete=f"{self.incomplete}; {note}" if self.incomplete else note)


class PluginDifference(View, frozen=True, kw_only=True):
    """One plugin's scores for two nodes: its part of the first node's lead (`points`), and both raw scores.

    `words` describes the cause, if the cluster state shows it ("34% against 61% of CPU requested").
    """

    plugin: str
    points: int
    raw: tuple[int, int]
    words: str = ""


class NodeComparison(View, frozen=True, kw_only=True):
    """A comparison of two nodes. `lead` is in points; `parts` lists the plugins that differ, by size.

    If the other node was rejected, `rejected` says why and there are no points. `notes` say what impairs the scores.
    """

    node: str
    other: str
    sentence: str
    lead: int = 0
    parts: tuple[PluginDifference, ...] = ()
    rejected: Rejected | None = None
    notes: tuple[str, ...] = ()
