"""Views of a pod, its queue history and groups of pending pods."""

from collections.abc import Mapping

from scheduler.explain.views.decisions import Decision, Summary
from scheduler.explain.views.groups import GroupPlacement
from scheduler.explain.views.reservations import ReservationView
from scheduler.framework.explain.base_view import View


class QueueEvent(View, frozen=True, kw_only=True):
    """An event in a pod's queue history.

    - `what`: Added, Gated, Activated, Popped, Failed, Woken, Kept (a queueing hint skipped the pod), BackoffOver,
      Flushed, Bound or Deleted.
    - `event`: the cluster event that caused it, named as in kube-scheduler's scheduler_queue_incoming_pods_total.
    - `object`: the object of that cluster event.
    - `plugin`: the plugin whose hint decided.
    - `queue`: the queue that the pod moved to.
    - `count`: the number of identical consecutive events merged into this one; `until`: the time of the last.
    """

    time: str
    what: str
    event: str = ""
    object: str = ""
    plugin: str = ""
    queue: str = ""
    count: int = 1
    until: str = ""


class PodView(View, frozen=True, kw_only=True):
    """A pod's scheduling state and history.

    - `state`: Scheduled, Pending, or Unknown if the scheduler does not have the pod.
    - `queue`: active, backoff, unschedulable, gated, inFlight, waitingOnPermit, binding, or "" for a bound pod.
    - `waits_for`: the plugins whose events would requeue it.
    - `next_try`: the time of its next automatic retry, if any.
    - `pod_group`, `pod_group_api`: its PodGroup, and the API group of that. `placement` is set only for Volcano's.
    - `yields_to`: the scheduler whose pending pods the bind waits for.
    - `reservations`: the nodes that are reserved for it or for its gang.
    """

    pod: str
    uid: str = ""
    state: str
    profile: str = ""
    node: str = ""
    priority: int = 0
    queue: str = ""
    created: str = ""
    added: str = ""
    attempts: int = 0
    waits_for: tuple[str, ...] = ()
    next_try: str = ""
    history: tuple[QueueEvent, ...] = ()
    latest: Decision | None = None
    decisions: tuple[Summary, ...] = ()
    pod_group: str = ""
    placement: GroupPlacement | None = None
    yields_to: str = ""
    pod_group_api: str = ""
    reservations: tuple[ReservationView, ...] = ()


class PendingGroup(View, frozen=True, kw_only=True):
    """Pending pods that share a shape and a cause. `queues` counts them by queue, and `example` names one of them.

    `profile` is their scheduler's name. Only `berth pending` sets these fields, for pods that no running Berth holds:

    - `source`: "reported". `cause` is from the pods' status, and their attempts and retries are unknown.
    - `assumed_profile`: the profile with which `example` was evaluated locally, if it was. `plugins` is from there.
    - `evaluated`: the message of that evaluation, or "" if it found a node.
    - `facts`: for whom the nodes that it could not use are reserved, one sentence each.
    """

    shape: str
    profile: str
    cause: str
    plugins: tuple[str, ...]
    count: int
    queues: Mapping[str, int]
    example: str
    owner: str = ""
    pods: tuple[str, ...] = ()
    oldest: str = ""
    attempts: int = 0
    next_try: str = ""
    source: str = ""
    assumed_profile: str = ""
    evaluated: str = ""
    facts: tuple[str, ...] = ()


class Pending(View, frozen=True, kw_only=True):
    """All pending pods, grouped by cause and shape, largest group first. `incomplete` says which ones are missing."""

    time: str
    total: int
    queues: Mapping[str, int]
    groups: tuple[PendingGroup, ...]
    incomplete: str = ""
