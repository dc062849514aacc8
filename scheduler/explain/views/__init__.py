"""The response types of the decisions API, version 1. Import them from this package.

The command line, web UI and HTML report read only these. Within a version, fields may be added but keep their names and
meanings. Times are RFC 3339 in UTC, durations are seconds, and pods are "namespace/name". Per-node data is in columns:
parallel lists over the same nodes.
"""

from scheduler.explain.views.cluster import Found, FoundPod, NodePods, NodesView, Overview
from scheduler.explain.views.decisions import (
    Decision,
    Feasible,
    NodeComparison,
    PluginDifference,
    Rejected,
    ScoreColumn,
    Step,
    Summary,
    SummaryPage,
)
from scheduler.explain.views.groups import (
    Blocker,
    Excess,
    GroupDomain,
    GroupExplanation,
    GroupHelp,
    GroupPlacement,
    HelpPart,
    Members,
    QueueList,
    QueueView,
)
from scheduler.explain.views.pods import Pending, PendingGroup, PodView, QueueEvent
from scheduler.explain.views.reservations import ReservationView
from scheduler.explain.views.whynot import Evaluation, Help, NearestMiss, WhyNot
from scheduler.framework.explain.base_view import API_VERSION, View
from scheduler.framework.explain.filter_views import (
    AffinityArithmetic,
    AffinityDomain,
    Lack,
    SpreadArithmetic,
    SpreadDomain,
)
from scheduler.framework.explain.preemption_views import Preemption, PreemptionCandidate, PreemptionRefusal, Victim

__all__ = [
    "API_VERSION",
    "AffinityArithmetic",
    "AffinityDomain",
    "Blocker",
    "Decision",
    "Evaluation",
    "Excess",
    "Feasible",
    "Found",
    "FoundPod",
    "GroupDomain",
    "GroupExplanation",
    "GroupHelp",
    "GroupPlacement",
    "Help",
    "HelpPart",
    "Lack",
    "Members",
    "NearestMiss",
    "NodeComparison",
    "NodePods",
    "NodesView",
    "Overview",
    "Pending",
    "PendingGroup",
    "PluginDifference",
    "PodView",
    "Preemption",
    "PreemptionCandidate",
    "PreemptionRefusal",
    "QueueEvent",
    "QueueList",
    "QueueView",
    "Rejected",
    "ReservationView",
    "ScoreColumn",
    "SpreadArithmetic",
    "SpreadDomain",
    "Step",
    "Summary",
    "SummaryPage",
    "Victim",
    "View",
    "WhyNot",
]
