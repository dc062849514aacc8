"""Views of why a pod is unschedulable, and of suggestions."""

from collections.abc import Mapping

from scheduler.explain.views.decisions import Decision, Rejected
from scheduler.explain.views.groups import GroupExplanation, HelpPart
from scheduler.framework.explain.base_view import View
from scheduler.framework.explain.filter_views import AffinityArithmetic, Lack, SpreadArithmetic
from scheduler.framework.explain.preemption_views import Preemption


class NearestMiss(View, frozen=True, kw_only=True):
    """The node that comes closest to fitting the pod."""

    node: str
    sentence: str
    lacks: tuple[Lack, ...] = ()


class Help(View, frozen=True, kw_only=True):
    """A suggested change that was verified to make the pod schedulable.

    - `kind`, `change`: its machine-readable name (lowerRequests, tolerate, removeTaint, addNode, ...) and details.
    - `opens`: the number of nodes that become feasible; `nodes`: the names of some of them. For a gang's
      member they are 0 and empty, and the change is one of its group's.
    - `cost`: the sort key, lower for smaller changes.
    - `commands`: the shell commands that apply it, if kubectl can.
    - `parts`: the single changes, if `kind` joins several with "+".
    - `simulated`: a new simulation with the change placed the pod. Otherwise only the filters were run.
    """

    kind: str
    sentence: str
    change: Mapping[str, str] = {}
    opens: int
    nodes: tuple[str, ...] = ()
    cost: int = 0
    commands: tuple[str, ...] = ()
    parts: tuple[HelpPart, ...] = ()
    simulated: bool = False


class WhyNot(View, frozen=True, kw_only=True):
    """Why a pod fits no node, with suggestions.

    `unmatched` has a sentence for each selector that matches nothing, with the values that exist. `facts` has further
    observations. `tried` counts the changes tried; `not_tried` says what could not be tried, and why.
    """

    sentence: str
    unmatched: tuple[str, ...] = ()
    rejected: tuple[Rejected, ...] = ()
    nearest: NearestMiss | None = None
    spread: tuple[SpreadArithmetic, ...] = ()
    affinity: tuple[AffinityArithmetic, ...] = ()
    facts: tuple[str, ...] = ()
    helps: tuple[Help, ...] = ()
    tried: int = 0
    not_tried: tuple[str, ...] = ()


class Evaluation(View, frozen=True, kw_only=True):
    """The decision that the scheduler would make for a pod now, computed without side effects.

    `preemption` says whether evictions would make room for an unschedulable pod, and is None if preemption would not be
    tried. `group` is the explanation of its pod group, for a pending member or a pod of the Volcano profile.
    """

    time: str
    decision: Decision
    why_not: WhyNot | None = None
    preemption: Preemption | None = None
    group: GroupExplanation | None = None
