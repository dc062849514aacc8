"""Views of pod groups and their queues. Amounts are milli-CPU, bytes or counts, by resource name."""

from collections.abc import Mapping

from scheduler.framework.explain.base_view import View


class QueueView(View, frozen=True, kw_only=True):
    """A queue and its resources, including those of its descendants in a hierarchy.

    `state` is Missing or Invalid for an unusable queue that groups name. `deserved` and `share` (allocated over
    deserved) are None if no plugin computes them. `pending` sums the requests of pending pods, and the `minResources`
    of groups without pods. `groups` counts groups by phase; `waiting` names at most 100 of those that are not running.
    """

    name: str
    state: str
    parent: str = ""
    weight: int = 0
    share: float | None = None
    deserved: Mapping[str, int] | None = None
    allocated: Mapping[str, int] = {}
    pending: Mapping[str, int] = {}
    capability: Mapping[str, int] = {}
    groups: Mapping[str, int] = {}
    waiting: tuple[str, ...] = ()


class QueueList(View, frozen=True, kw_only=True):
    """All queues, sorted by name."""

    time: str
    queues: tuple[QueueView, ...]


class Excess(View, frozen=True, kw_only=True):
    """A resource that would exceed a limit. `needed` includes what is already in use."""

    resource: str
    needed: int
    allowed: int


class Blocker(View, frozen=True, kw_only=True):
    """A rule that holds a group back. `limit` names its kind, and `queue` the queue that has the limit, if any."""

    sentence: str
    plugin: str = ""
    limit: str = ""
    queue: str = ""
    excess: tuple[Excess, ...] = ()


class Members(View, frozen=True, kw_only=True):
    """A group's pods that share a state and a reason. At most 100 are named.

    `state` is Placed, Finished, Failed, Terminating, Gated, Fits, Pipelined (fits once other pods have left),
    Unschedulable, NotTried or Unknown.
    """

    state: str
    count: int
    pods: tuple[str, ...]
    reason: str = ""


class GroupPlacement(View, frozen=True, kw_only=True):
    """How a session chose a pod's node. `scores` has the best nodes' scores, by node and plugin.

    `notes` are the plugins' remarks on the choice, from the current cluster state.
    """

    node: str
    feasible: int = 0
    scores: Mapping[str, Mapping[str, float]] = {}
    notes: tuple[str, ...] = ()


class GroupDomain(View, frozen=True, kw_only=True):
    """A value of a group's topology key. `fit` members have room on its `nodes`, and `reason` stops the next."""

    name: str
    nodes: int
    fit: int
    reason: str = ""


class HelpPart(View, frozen=True, kw_only=True):
    """One of the changes that a suggestion combines. `nodes` are the nodes that it edits."""

    kind: str
    change: Mapping[str, str] = {}
    nodes: tuple[str, ...] = ()


class GroupHelp(View, frozen=True, kw_only=True):
    """A change with which a dry run admitted the group. `kind` and `change` are its machine-readable form.

    `parts` are the single changes, if `kind` joins several with "+". A change to members has the detail `member`, and
    applies to all pending members with that one's spec. `simulated`: another simulation confirmed it too.
    """

    kind: str
    sentence: str
    change: Mapping[str, str] = {}
    commands: tuple[str, ...] = ()
    parts: tuple[HelpPart, ...] = ()
    simulated: bool = False


class GroupExplanation(View, frozen=True, kw_only=True):
    """A pod group's outcome in a dry run, and the changes that would admit it.

    `result` is Scheduled, Admitted (its next attempt binds it, or enqueues it if it has no pods), Pipelined (waits for
    other pods to leave) or Unschedulable. `source` is "simulated" if a command computed it without a running scheduler.

    - `api_group`: the kind of PodGroup. `phase` and `queue` are set only for Volcano's.
    - `min_member`: its minMember or minCount. `fit`: the members that have a node, or found room for one.
    - `facts`: why the first member without room fits nowhere beside the others, one sentence each.
    - `domains`: the best of the `domain_count` values of `topology_key`, if the members must share one.
    - `member`: the pod that `helps` would place, if they were sought for one.
    - `tried`: the number of changes tried. `not_tried` says what was skipped.
    """

    time: str
    group: str
    result: str
    sentence: str
    source: str = ""
    phase: str = ""
    min_member: int = 0
    queue: QueueView | None = None
    blockers: tuple[Blocker, ...] = ()
    members: tuple[Members, ...] = ()
    helps: tuple[GroupHelp, ...] = ()
    tried: int = 0
    not_tried: tuple[str, ...] = ()
    api_group: str = ""
    fit: int = 0
    facts: tuple[str, ...] = ()
    topology_key: str = ""
    domains: tuple[GroupDomain, ...] = ()
    domain_count: int = 0
    member: str = ""
