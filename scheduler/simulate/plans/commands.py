"""Builds the kubectl commands of a plan."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework.explain.kubectl import command
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.rollout.budgets import is_live
from scheduler.simulate.workloads import JOB

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.framework.explain.kubectl import Command
    from scheduler.simulate.world import World

_TIMEOUT: Final = "--timeout=10m"


def drain(world: World, node: str, pods: Sequence[Pod], *, selector: str = "") -> Iterator[Command]:
    """Yield the commands that evict `pods`, which `selector` or else the node selects, and wait for replacements."""
    flags = [f"--pod-selector={selector}" if selector else "--ignore-daemonsets"]
    if any(volume.empty_dir is not None for pod in pods for volume in pod.spec.volumes):
        flags.append("--delete-emptydir-data")
    yield command("drain", node, flags=(*flags, _TIMEOUT))
    ownership = world.index(Ownership)
    # The ReplicaSet of a pod that the simulation created has an invented name.
    for key in dict.fromkeys(ownership.owners(pod)[-1 if world.is_generated(pod) else 0] for pod in pods):
        kind, namespace, name = key
        if ready := sum(is_live(pod) and is_available(pod) for pod in ownership.pods(key)):
            condition = f"--for=jsonpath={{.status.{'ready' if kind == JOB else 'readyReplicas'}}}={ready}"
            yield command("wait", f"{kind.lower()}/{name}", flags=(f"--namespace={namespace}", condition, _TIMEOUT))


def cordons(world: World, nodes: Sequence[str]) -> tuple[list[Command], list[Command]]:
    """Return the commands that cordon those of the nodes that are schedulable, and the commands that undo this."""
    names = [name for name in nodes if not world.nodes["", name].spec.unschedulable]
    return ([command("cordon", *names)], [command("uncordon", *names)]) if names else ([], [])
