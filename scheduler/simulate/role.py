"""The part of a workload that only the roles of described kinds have."""

from __future__ import annotations

import msgspec

from scheduler.api.objects import OwnerReference  # noqa: TC001 - msgspec resolves annotations


class Role(msgspec.Struct, frozen=True):
    """The settings in which a role of a described kind differs from a ReplicaSet.

    `controller` owns its pods, and `is_direct` is whether that is the described object. `pod_name` is the stem of the
    pods' names. `numbered` pods end in their index, which is also the value of their `index_labels`. With
    `restarts_group`, the eviction of one pod deletes those of all roles with the same `restart_group`.
    """

    controller: OwnerReference
    is_direct: bool
    pod_name: str
    numbered: bool = False
    index_labels: tuple[str, ...] = ()
    recreates: bool = True
    restart_group: str = ""
    restarts_group: bool = False
