"""Views of nodes, the scheduler overview and search results."""

from collections.abc import Mapping

from scheduler.explain.views.reservations import ReservationView
from scheduler.framework.explain.base_view import View


class NodesView(View, frozen=True, kw_only=True):
    """All nodes, as parallel columns. Resources are in base units: milli-CPU for cpu, otherwise bytes or counts."""

    time: str
    names: tuple[str, ...]
    zones: tuple[str, ...]
    unschedulable: tuple[bool, ...]
    pods: tuple[int, ...]
    allowed_pods: tuple[int, ...]
    resources: tuple[str, ...]
    allocatable: Mapping[str, tuple[int, ...]]
    requested: Mapping[str, tuple[int, ...]]
    taints: tuple[str, ...] = ()


class NodePods(View, frozen=True, kw_only=True):
    """A node, the pods on it, and for whom it is reserved."""

    name: str
    pods: tuple[str, ...]
    reservations: tuple[ReservationView, ...] = ()


class FoundPod(View, frozen=True, kw_only=True):
    """A pod in a search result. `state` is Scheduled or Pending, and `node` is "" if it has no node yet."""

    pod: str
    state: str
    node: str = ""


class Found(View, frozen=True, kw_only=True):
    """The pods and nodes that match a search, best first. `pod_count` and `node_count` count all matches."""

    pods: tuple[FoundPod, ...] = ()
    pod_count: int = 0
    nodes: tuple[str, ...] = ()
    node_count: int = 0


class Overview(View, frozen=True, kw_only=True):
    """The scheduler overview.

    `counts` has the attempts since startup by result; `records` and `bytes` give the size of the record store.
    `kubernetes_version` is the kube-scheduler release that Berth reproduces, `cluster_version` the API server's.
    `version_warning` is set if their minor releases differ or the API server's could not be read.
    `version_unsupported` is set if the API server is newer than every release that Berth knows.
    `volcano_scheduler` is the name of the Volcano profile, if there is one.
    """

    time: str
    version: str
    kubernetes_version: str
    leader: bool
    started: str
    profiles: tuple[str, ...]
    nodes: int
    pods: int
    queues: Mapping[str, int]
    counts: Mapping[str, int]
    records: int
    bytes: int
    recording: bool = True
    cluster_version: str = ""
    version_warning: str = ""
    version_unsupported: bool = False
    volcano_scheduler: str = ""
