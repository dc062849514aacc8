"""The view of a node's reservation."""

from scheduler.framework.explain.base_view import View


class ReservationView(View, frozen=True, kw_only=True):
    """A node that is reserved for a pending pod or gang, against the pods of other schedulers.

    - `holder`: the pod, or the PodGroup if `is_gang` is set. It is "" if the responding scheduler does not know it.
    - `in_place`: false while the reservation waits for the limit on reserved nodes, or is lifted for another
      scheduler's pod of higher priority.
    - `cause`: preemption or starvation. `until`: its deadline.
    - `scheduler`: set only for another scheduler's reservation, whose cause and deadline are unknown.
    """

    node: str
    in_place: bool
    holder: str = ""
    is_gang: bool = False
    cause: str = ""
    until: str = ""
    scheduler: str = ""
