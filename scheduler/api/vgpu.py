"""The annotations through which a scheduler and Volcano's vGPU device plugin share GPUs."""

from __future__ import annotations

import sys
from functools import lru_cache
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Mapping

# On nodes.
REGISTER: Final = "volcano.sh/node-vgpu-register"
NODE_LOCK: Final = "hamivgpu"

# On pods, from the scheduler. The device plugin later changes the last three.
SHARES: Final = "volcano.sh/vgpu-ids-new"
ASSIGNED_NODE: Final = "volcano.sh/vgpu-node"
BIND_TIME: Final = "volcano.sh/bind-time"
TO_ALLOCATE: Final = "volcano.sh/devices-to-allocate"
ASSIGNED_TIME: Final = "volcano.sh/vgpu-time"
BIND_PHASE: Final = "volcano.sh/bind-phase"
NEVER: Final = str(2**64 - 1)
"""The `ASSIGNED_TIME` of a pod that does not wait for the device plugin."""

# On pods, from their users.
USE_TYPE: Final = "nvidia.com/use-gputype"
AVOID_TYPE: Final = "nvidia.com/nouse-gputype"
USE_UUID: Final = "volcano.sh/vgpu-use-gpuuuid"
AVOID_UUID: Final = "volcano.sh/vgpu-nouse-gpuuuid"
MODE: Final = "volcano.sh/vgpu-mode"
GROUP_POLICY: Final = "volcano.sh/vgpu-podgroup-policy"
OPTIONS: Final = frozenset({USE_TYPE, AVOID_TYPE, USE_UUID, AVOID_UUID, MODE, GROUP_POLICY})

_GROUP_NAMES: Final = ("scheduling.k8s.io/group-name", "scheduling.volcano.sh/group-name")
POD_ANNOTATIONS: Final = OPTIONS | {SHARES, *_GROUP_NAMES}
"""The pod annotations that the choice of cards depends on."""

Options = tuple[tuple[str, str], ...]


def options_of(annotations: Mapping[str, str]) -> Options:
    """Return the annotations with which a pod restricts its cards, sorted by name."""
    if OPTIONS.isdisjoint(annotations):
        return ()
    return _shared(tuple(sorted((name, annotations[name]) for name in annotations.keys() & OPTIONS)))


def group_of(annotations: Mapping[str, str]) -> str:
    """Return the name of the PodGroup that `GROUP_POLICY` refers to, or ""."""
    return sys.intern(annotations.get(_GROUP_NAMES[0]) or annotations.get(_GROUP_NAMES[1], ""))


@lru_cache(maxsize=64)
def _shared(options: Options) -> Options:
    return options
