"""The base classes of the extension points.

A plugin subclasses one class for each extension point that it implements. Filter and Score return a vector for all
nodes of a `NodeView`. The call order and the meaning of each status are kube-scheduler's
(k8s.io/kube-scheduler/framework/interface.go).
"""

from __future__ import annotations

import abc
from typing import TYPE_CHECKING, Any, ClassVar

from scheduler.cache.changes import Change
from scheduler.framework.results import Codes as Codes
from scheduler.framework.results import Eviction as Eviction
from scheduler.framework.results import NodeNames as NodeNames
from scheduler.framework.results import PostFilterResult as PostFilterResult
from scheduler.framework.results import Scores as Scores

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.api.kinds import Kind, Permission
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.client.polling import Poll
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.events import EventHint
    from scheduler.framework.status import Status


class Plugin(abc.ABC):
    """The base of all plugins. `name` identifies the plugin in configuration and metrics."""

    name: ClassVar[str]

    watches: Sequence[Kind[Any]] = ()
    """The kinds that the plugin reads, besides pods, nodes and namespaces. Set it on the class or in `__init__`."""

    writes: Sequence[Permission] = ()
    """The RBAC permissions that its writes need, from `Kind.allow`."""

    polls: Sequence[Poll[Any]] = ()
    """The data that is fetched for the plugin while it is enabled, from `handle.polls.of`."""

    out_of_tree: bool = False
    """Set by the runtime on plugins that are not part of Berth. See `runtime.boundary`."""

    sees_labels: ClassVar[bool] = True
    """Whether an in-tree plugin's cached results may depend on pod labels. If this is false throughout a profile, pods
    that differ only in labels (as in an indexed Job) share caches. Uncached results may always depend on labels.
    """

    def take_over(self, former: Plugin) -> None:  # noqa: B027 (most have nothing to take over)
        """Take over state from the instance that this one replaces after its arguments changed.

        Called before any extension point. `former` still finishes the pods that it reserved or made wait. A plugin with
        unchanged arguments is not replaced.
        """

    def copy_history(self, original: Plugin) -> None:  # noqa: B027
        """Read from `original` what the cluster state does not hold, such as reservations. Do not modify it.

        `--self-check` calls this on the instance that it builds to repeat a decision.
        """

    def begin_simulation(self) -> None:  # noqa: B027
        """Prepare for a simulation, in which no kubelet or controller updates objects.

        Called once the input is in the cluster state, before the first attempt.
        """

    def simulation_notes(self) -> Iterable[str]:
        """Return what the finished simulation did not model. Each text becomes a finding."""
        return ()


class PreEnqueuePlugin(Plugin):
    """Gates a pod before it enters the active queue."""

    @abc.abstractmethod
    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Return None to admit the pod, or a rejection to gate it until a registered event occurs."""

    def ungated_pods(self, held: AbstractSet[str]) -> AbstractSet[str] | None:
        """Return the UIDs in `held` that may now be admitted, or None to have `pre_enqueue` called for each.

        The others stay gated as UnschedulableAndUnresolvable, with their previous message.
        """
        del held
        return None


class QueueSortPlugin(Plugin):
    """Orders the active queue; all profiles share one."""

    by_first_attempt: ClassVar[bool] = False
    """Whether `enqueued` is instead when the pod first became active, so that a retried pod keeps its place."""

    @abc.abstractmethod
    def sort_key(self, pod: PodInfo, enqueued: float) -> Any:
        """Return the pod's sort key; smaller is first. `enqueued` is when it last entered the queue, in seconds."""


class PreFilterPlugin(Plugin):
    """Runs once per attempt, before filtering."""

    @abc.abstractmethod
    def pre_filter(self, cycle: Cycle) -> Status | NodeNames | None:
        """Return None to continue, SKIP to skip this plugin's Filter, NodeNames to restrict nodes, or a rejection.

        Pass values to Filter in `cycle.data`, under the plugin's name.
        """

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return whether the last result holds for every pod of the shape, in any cluster state.

        If so, the result and its `cycle.data` entries are cached. Shapes pinned to different nodes (`PinnedShape`)
        share this cache, so a result that depends on the pin is not constant.
        """
        return False


class FilterPlugin(Plugin):
    """Decides which nodes the pod fits on."""

    depends: ClassVar[Change] = Change.NONE
    """The node changes that invalidate that node's cached result. An out-of-tree plugin is cached only if it
    sets this.
    """

    per_cycle: ClassVar[bool] = False
    """Disables caching, for results that depend on more than the node's own row, such as topology."""

    feasible_only: ClassVar[bool] = False
    """If true, the filter runs in every cycle, and only on nodes that passed the earlier filters."""

    may_fail: ClassVar[bool] = False
    """Whether `status` may return Error, which ends the attempt."""

    rechecked: ClassVar[bool | None] = None
    """Whether PreFilter and Filter run again on the chosen node if the cluster changed during a suspended attempt.

    They then run after Reserve, in a new cycle. By default they do for every in-tree filter without Reserve, which
    would count the pod's own reservation against it. An out-of-tree filter opts in, because it may suspend again.
    """

    @abc.abstractmethod
    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return an unsigned integer for each row of `nodes`: 0 if the pod fits, otherwise a code for `status`.

        None means that it fits on all. The caller takes ownership of the array.
        """

    def code_at(self, cycle: Cycle, row: int) -> int | None:
        """Return the `filter` result for one row without array overhead, or None to fall back to `filter`."""
        return None

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Return all pod data that cached results depend on. Shapes with equal keys share results and epochs.

        With None, the default, each shape has its own cache.
        """
        return None

    @abc.abstractmethod
    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the status for a code: Unschedulable, UnschedulableAndUnresolvable or Error, with reasons."""

    def can_fail(self, cycle: Cycle) -> bool:
        """Return whether a code may mean Error in this cycle."""
        return self.may_fail

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return a value whose change invalidates the cached results of all rows."""
        return None

    def epoch_is_constant(self, cycle: Cycle) -> bool:
        """Return whether the epoch is the same for every pod of the shape, in any cluster state."""
        return False


class PostFilterPlugin(Plugin):
    """Tries to make room for a pod that fits nowhere."""

    @abc.abstractmethod
    def post_filter(self, cycle: Cycle) -> PostFilterResult:
        """Handle a pod that fits on no node. `cycle.rejections` has each node's status."""


class PreScorePlugin(Plugin):
    """Runs once per attempt, before scoring."""

    @abc.abstractmethod
    def pre_score(self, cycle: Cycle, feasible: NodeView) -> Status | None:
        """Return None to continue, or SKIP to skip this plugin's Score. Any other status fails the attempt."""

    def pre_score_is_constant(self, cycle: Cycle) -> bool:
        """Like `pre_filter_is_constant`. The result must also be independent of the feasible nodes."""
        return False


class ScorePlugin(Plugin):
    """Ranks the feasible nodes."""

    depends: ClassVar[Change] = Change.NONE
    """The node changes that invalidate that node's cached raw score. See `FilterPlugin.depends`."""

    per_cycle: ClassVar[bool] = False
    """Disables caching, for scores that depend on more than the node's own row. Only feasible nodes are scored."""

    normalizes: ClassVar[bool] = False
    """Whether to call `normalize`. If not, raw scores must be in 0..100."""

    by_highest: ClassVar[bool] = False
    """Whether a normalized score depends only on its raw score and the highest one, so that uniform scores normalize
    the same for any feasible nodes.
    """

    bounded: ClassVar[bool] = False
    """Skips the check that an in-tree plugin's scores are in 0..100. Out-of-tree plugins are always checked."""

    @abc.abstractmethod
    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Return an int64 raw score for each row of `nodes`. The caller takes ownership of the array."""

    def score_at(self, cycle: Cycle, row: int) -> int | None:
        """Return the `score` result for one row without array overhead, or None to fall back to `score`."""
        return None

    def score_key(self, cycle: Cycle) -> Hashable:
        """Like `FilterPlugin.filter_key`, for raw scores."""
        return None

    def normalize(self, cycle: Cycle, scores: Scores) -> Scores:
        """Map raw scores, in the order of `cycle.feasible`, to int64 in 0..100. Must not modify `scores`."""
        return scores

    def normalizer(self, cycle: Cycle) -> Callable[[Scores], Scores] | None:
        """Return a function that repeats this cycle's `normalize` later, for explanations.

        It must capture little, and nothing mutable. For a cached plugin it must be the same for all pods of a shape.
        With None, the default, records store the normalized scores too.
        """
        return None

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return a value whose change invalidates all cached raw scores."""
        return None

    def epoch_is_constant(self, cycle: Cycle) -> bool:
        """Like `FilterPlugin.epoch_is_constant`."""
        return False


class ReservePlugin(Plugin):
    """Reserves resources before binding, and releases them if the attempt fails."""

    @abc.abstractmethod
    def reserve(self, cycle: Cycle, node: str) -> Status | None:
        """Return None on success. A rejection or error unreserves all plugins and ends the attempt."""

    @abc.abstractmethod
    def unreserve(self, cycle: Cycle, node: str) -> None:
        """Undo `reserve`; called in reverse order, also for plugins whose reserve was not reached. Never fails."""


class PermitPlugin(Plugin):
    """Allows, rejects or delays the binding of a reserved pod."""

    @abc.abstractmethod
    def permit(self, cycle: Cycle, node: str) -> tuple[Status | None, float]:
        """Return (status, timeout in seconds). The status is None, a rejection, or Wait for at most 15 minutes."""

    def describe_wait(self, pod: PodInfo) -> str:
        """Return why a pending pod that fits on a node would not be allowed yet, or "". It follows "fits, but"."""
        del pod
        return ""


class PreBindPlugin(Plugin):
    """Prepares a pod for binding, for example by binding its volumes.

    Adjacent plugins that set `parallel` run concurrently.
    """

    parallel: ClassVar[bool] = False

    def pre_bind_pre_flight(self, cycle: Cycle, node: str) -> Status | None:
        """Return None if `pre_bind` has work to do, otherwise SKIP."""
        return None

    @abc.abstractmethod
    async def pre_bind(self, cycle: Cycle, node: str) -> Status | None:
        """Prepare the pod, and return None on success."""


class BindPlugin(Plugin):
    """Binds the pod; the first plugin that does not skip has bound it."""

    @abc.abstractmethod
    async def bind(self, cycle: Cycle, node: str) -> Status | None:
        """Return None on success, or SKIP to pass the pod to the next plugin."""

    def bind_soon(self, cycle: Cycle, node: str, told: Callable[[bool], None]) -> bool:
        """Start binding without the overhead of a task. Return False if that is not possible.

        The callback `told` later receives whether the pod is bound. If it is not, `bind` is called.
        """
        return False


class PostBindPlugin(Plugin):
    """Is notified of each bound pod."""

    @abc.abstractmethod
    def post_bind(self, cycle: Cycle, node: str) -> None:
        """Handle a successful bind. This cannot fail the attempt."""


class EnqueueExtensions(Plugin):
    """Names the events that may help a pod that this plugin rejected."""

    hints_see_labels: ClassVar[bool] = True
    """Whether an in-tree plugin's hints may read the waiting pod's labels. If not, they run once for all pods that
    differ only in labels.
    """

    @abc.abstractmethod
    def events_to_register(self) -> Sequence[EventHint]:
        """Return the events that may requeue a pod. An empty list means that none does."""


POINTS: dict[str, type[Plugin]] = {
    "preEnqueue": PreEnqueuePlugin,
    "queueSort": QueueSortPlugin,
    "preFilter": PreFilterPlugin,
    "filter": FilterPlugin,
    "postFilter": PostFilterPlugin,
    "preScore": PreScorePlugin,
    "score": ScorePlugin,
    "reserve": ReservePlugin,
    "permit": PermitPlugin,
    "preBind": PreBindPlugin,
    "bind": BindPlugin,
    "postBind": PostBindPlugin,
}
"""The extension points by their names in KubeSchedulerConfiguration."""
