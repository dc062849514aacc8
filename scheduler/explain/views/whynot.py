"""Views of why a pod is unschedulable, and of suggestions."""

from collections.abc import Mapping

from scheduler.explain.views.decisions import Decision, Rejected
from scheduler.explain.views.groups import GroupExplanation
from scheduler.framework.explain.base_view import View
from scheduler.framework.explain.filter_views import AffinityArithmetic, Lack, SpreadArithmetic
from scheduler.framework.explain.preemption_views import Preemption


class NearestMiss(View, frozen=True, kw_only=True):
    """The node that lacks least."""

    node: str
    sentence: str
    lacks: tuple[Lack, ...] = ()


class Help(View, frozen=True, kw_only=True):
    """A change that would let the pod be placed, tried before it is listed.

    `kind` names the change for machines (lowerRequests, tolerate, removeTaint, addNode, ...); `change` has its details.
    `nodes`: (some of) the nodes that it opens, `opens` how many. `cost` orders: the lower, the smaller the change.
    `commands`: the shell lines that apply it, if kubectl can.
    """

    kind: str
    sentence: str
    change: Mapping[str, str] = {}
    opens: int
    nodes: tuple[str, ...] = ()
    cost: int = 0
    commands: tuple[str, ...] = ()


class WhyNot(View, frozen=True, kw_only=True):
    """Why a pod fits no node, with suggestions.

    `facts` has further observations, one sentence each. `tried` counts the changes tried; `not_tried` says what could
    not be tried, and why.
    """

    sentence: str
    rejected: tuple[Rejected, ...] = ()
    nearest: NearestMiss | None = None
    spread: tuple[SpreadArithmetic, ...] = ()
    affinity: tuple[AffinityArithmetic, ...] = ()
    facts: tuple[str, ...] = ()
    helps: tuple[Help, ...] = ()
    tried: int = 0
    not_tried: tuple[str, ...] = ()


class Evaluation(View, frozen=True, kw_only=True):
    """What the scheduler would decide on a pod now, with nothing changed by asking.

    `preemption`: whether evictions would make room for a pod that finds no node; None where none would be tried.
    `group`: the explanation of its pod group, for a pod of the Volcano profile.
    """

    time: str
    decision: Decision
    why_not: WhyNot | None = None
    preemption: Preemption | None = None
    group: GroupExplanation | None = None
