"""The public Python API: everything needed to write a plugin and to run a simulation. See docs/plugins.md."""

from importlib import import_module
from typing import TYPE_CHECKING

from scheduler.api.kinds import Kind, Permission, built_in
from scheduler.api.meta import Int32, Int64, ObjectMeta, ObjectReference
from scheduler.api.objects import Node, Pod
from scheduler.api.times import parse_time
from scheduler.assembly.errors import ManifestError
from scheduler.cache.changes import Change
from scheduler.cache.nodes import NodeView
from scheduler.cache.pods import PodInfo
from scheduler.cache.shapes import PodShape
from scheduler.cache.state import ClusterState
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.client.objectwriter import ObjectWriter
from scheduler.concurrency.suspension import checkpoint, wait_for
from scheduler.config.args.base import PluginArgs
from scheduler.config.duration import Duration
from scheduler.config.errors import ConfigError, FieldError, invalid
from scheduler.config.features import FeatureGates
from scheduler.framework.arithmetic import MAX_NODE_SCORE, divide, normalize
from scheduler.framework.cycle import Cycle
from scheduler.framework.diagnosis import Rejections
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.explain.interface import FilterExplainer, NodeVariant, ScoreExplainer, ScorePair
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.survey import Survey
from scheduler.framework.explain.wording import Words
from scheduler.framework.handle import Factory, Handle
from scheduler.framework.interface import (
    BindPlugin,
    EnqueueExtensions,
    FilterPlugin,
    PermitPlugin,
    Plugin,
    PostBindPlugin,
    PostFilterPlugin,
    PreBindPlugin,
    PreEnqueuePlugin,
    PreFilterPlugin,
    PreScorePlugin,
    QueueSortPlugin,
    ReservePlugin,
    ScorePlugin,
)
from scheduler.framework.per_node import NodeFilterPlugin, NodeInfoView, NodeScorePlugin
from scheduler.framework.registration import Registration
from scheduler.framework.registry import arguments
from scheduler.framework.results import Codes, Eviction, NodeNames, PostFilterResult, Scores
from scheduler.framework.status import SKIP, Code, PluginError, Status, error, unresolvable, unschedulable
from scheduler.framework.vector.by_value import ByValue
from scheduler.framework.vector.eligible import EligibleNodes
from scheduler.framework.waiting import WaitingPod
from scheduler.framework.watched import Watched

if TYPE_CHECKING:
    from scheduler.sdk.simulation import simulate
    from scheduler.simulate.admission import AdmissionError
    from scheduler.simulate.decisions import PodDecision

_LAZY = {
    "simulate": "scheduler.sdk.simulation",
    "AdmissionError": "scheduler.simulate.admission",
    "PodDecision": "scheduler.simulate.decisions",
}
"""A plugin in a running scheduler should not load the simulator."""

__all__ = [
    "MAX_NODE_SCORE",
    "SKIP",
    "ActionType",
    "AdmissionError",
    "ApiError",
    "BindPlugin",
    "ByValue",
    "Change",
    "ClusterState",
    "Code",
    "Codes",
    "ConfigError",
    "Cycle",
    "Duration",
    "EligibleNodes",
    "EnqueueExtensions",
    "EventHint",
    "EventResource",
    "Eviction",
    "Factory",
    "FeatureGates",
    "FieldError",
    "FilterExplainer",
    "FilterPlugin",
    "Handle",
    "Int32",
    "Int64",
    "Kind",
    "ManifestError",
    "Node",
    "NodeFilterPlugin",
    "NodeInfoView",
    "NodeNames",
    "NodeScorePlugin",
    "NodeVariant",
    "NodeView",
    "NotLeadingError",
    "ObjectMeta",
    "ObjectReference",
    "ObjectWriter",
    "Permission",
    "PermitPlugin",
    "Plugin",
    "PluginArgs",
    "PluginError",
    "Pod",
    "PodDecision",
    "PodInfo",
    "PodShape",
    "PostBindPlugin",
    "PostFilterPlugin",
    "PostFilterResult",
    "PreBindPlugin",
    "PreEnqueuePlugin",
    "PreFilterPlugin",
    "PreScorePlugin",
    "QueueSortPlugin",
    "QueueingHint",
    "Registration",
    "Rejections",
    "ReservePlugin",
    "ScoreExplainer",
    "ScorePair",
    "ScorePlugin",
    "Scores",
    "Status",
    "Suggestion",
    "Survey",
    "TransportError",
    "WaitingPod",
    "Watched",
    "Words",
    "arguments",
    "built_in",
    "checkpoint",
    "divide",
    "error",
    "invalid",
    "normalize",
    "parse_time",
    "simulate",
    "unresolvable",
    "unschedulable",
    "wait_for",
]

if not TYPE_CHECKING:  # Type checkers should still reject unknown names.

    def __getattr__(name: str) -> object:
        if name not in _LAZY:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(_LAZY[name]), name)
