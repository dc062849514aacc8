"""The context that plugins receive during one scheduling attempt."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.cache.nodes import NodeView
from scheduler.framework.extenders import ExtenderCalls

if TYPE_CHECKING:
    from collections.abc import Sequence

    import numpy as np
    import numpy.typing as npt

    from scheduler.cache.nominations import NominatedPods
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.client.extender.interface import Extender
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.plugin_metrics import PluginRecorder
    from scheduler.framework.results import PostFilterOutcome
    from scheduler.framework.trace import Trace


class Cycle:
    """The context of a scheduling attempt.

    - `pod`, `shape`, `state`: the pod, its shape, and the cluster.
    - `nodes`: all rows of the node table.
    - `feasible`: rows (intp) of the feasible nodes, unordered. Set before PreScore.
    - `data`: values that a plugin passes between extension points, under its name.
    - `filters`, `rejections`: the active filters in order, and why nodes were rejected. Set before PostFilter.
    - `post_filter`: the outcome of PostFilter.
    - `rivals`: the cached result of `batch_filter.nominated_pods_of`, with its version.
    - `extenders`: the extender calls for the pod.
    - `bare`: whether an extender returned full node objects, which are scored as if they had no pods.
    - `trial`: the hypothetical changes currently applied to the state, if any.
    - `within`: a mask of the rows that the pod's group is confined to, or None.
    - `trace`: the steps for the decision record, or None if recording is off.
    - `recorder`, `sampled`: the plugin metrics, if any, and whether each plugin is timed in this cycle.
    """

    __slots__ = (
        "bare",
        "data",
        "extenders",
        "feasible",
        "filters",
        "nodes",
        "pod",
        "post_filter",
        "profile_name",
        "recorder",
        "rejections",
        "rivals",
        "sampled",
        "shape",
        "state",
        "trace",
        "trial",
        "within",
    )

    def __init__(
        self,
        pod: PodInfo,
        state: ClusterState,
        profile_name: str,
        extenders: Sequence[Extender] = (),
        recorder: PluginRecorder | None = None,
        *,
        sampled: bool = False,
        trace: Trace | None = None,
    ) -> None:
        self.pod = pod
        self.shape: PodShape = pod.shape
        self.state = state
        self.profile_name = profile_name
        self.nodes = NodeView(state.nodes)
        self.data: dict[str, Any] = {}
        self.extenders = ExtenderCalls(extenders, pod)
        self.bare = False
        self.feasible: npt.NDArray[np.intp] | None = None
        self.filters: list[Any] = []  # FilterPlugin, whose methods take a Cycle
        self.rejections: Rejections | None = None
        self.rivals: tuple[tuple[int, int], NominatedPods] | None = None
        self.post_filter: PostFilterOutcome | None = None
        self.trial: WhatIf | None = None
        self.within: npt.NDArray[np.bool_] | None = None
        self.recorder = recorder
        self.sampled = sampled
        self.trace = trace
