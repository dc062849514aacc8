"""Reads the argument of `--make-room`: the pods that a plan must place."""

from __future__ import annotations

import re
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.objects import Pod
from scheduler.cli.simulate.fill_input import read_fill, read_fill_file
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.copies import create_copies
from scheduler.simulate.gang_kinds import GROUP_KINDS, groups_of
from scheduler.simulate.inputs.manifests import ManifestError
from scheduler.simulate.rollout.budgets import is_live
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from scheduler.cli.simulate.variants import Setting
    from scheduler.simulate.world import Key, World

_REFERENCE: Final = re.compile(r"(pod|podgroup)/(?:([^/]+)/)?([^/]+)")


class Goal(NamedTuple):
    """The pods to place. `is_new` means that the input does not have them."""

    title: str
    pods: list[Pod]
    is_new: bool = False


def read_goal(setting: Setting, world: World) -> Goal:
    """Return the world's pods that the argument names, or else create those of its file. Raises ManifestError."""
    flags, manifests = setting.namespace, setting.manifests
    path = flags.make_room
    if (match := _REFERENCE.fullmatch(path)) and not Path(path).exists():
        key = match[2] or manifests.namespace or "default", match[3]
        pods = _members(world, key) if match[1] == "podgroup" else [world.pods[key]] if key in world.pods else []
        if not pods:
            raise ManifestError(f"--make-room: the input has no {match[1]} {'/'.join(key)}, or it has no pods")
        return Goal("/".join(key), _with_gangs(world, pods))
    if path == "-":
        raise ManifestError("--make-room needs a file, pod/NAMESPACE/NAME or podgroup/NAMESPACE/NAME")
    found, groups = read_fill_file(path, manifests), tuple(kind.resource.type for kind in GROUP_KINDS.values())
    existing = {
        key: world.index(Ownership).pods(each.key) for each in found.workloads.values() for key in [each.key[1:]]
    }
    for item in found.objects:
        if isinstance(item, Pod) and key_of(item) in world.pods:
            existing[key_of(item)] = [world.pods[key_of(item)]]
        elif isinstance(item, groups):
            existing[key_of(item)] = _members(world, key_of(item))
    if keys := [key for key, pods in existing.items() if pods]:
        return Goal("/".join(keys[0]), _with_gangs(world, [pod for key in keys for pod in existing[key]]))
    try:
        return _new_goal(setting, world)
    except ValueError as exc:
        text = str(exc).replace("--fill", "--make-room")
        raise ManifestError(text if text.startswith(path) else f"{path}: {text}") from exc


def _new_goal(setting: Setting, world: World) -> Goal:
    flags = setting.namespace
    volcano_name = flags.volcano_scheduler_name if flags.volcano_confs else None
    source = read_fill(flags.make_room, setting.manifests, volcano_name).keywords
    if "copies" in source:
        key, created = source["copies"].key, next(source["copies"].create(world))
        results = [created] if isinstance(created, Rejection) else created
    else:
        key, workload = key_of(source["pod"]), source["workload"]
        results = list(islice(create_copies(world, source["pod"], workload), workload.replicas if workload else 1))
    for result in results:
        if isinstance(result, Rejection):
            raise ValueError(f"admission rejects it: {result.message}")
        world.put(result)
    return Goal("/".join(key), [pod for pod in results if isinstance(pod, Pod)], is_new=True)


def _members(world: World, group: Key) -> list[Pod]:
    return [pod for key, pod in world.pods.items() if key[0] == group[0] and group[1] in groups_of(pod).values()]


def _with_gangs(world: World, pods: list[Pod]) -> list[Pod]:
    """Return the live ones of these pods and of the other members of their PodGroups."""
    groups = {(key_of(pod)[0], name) for pod in pods for name in groups_of(pod).values()}
    members = (member for group in sorted(groups) for member in _members(world, group))
    return list({key_of(pod): pod for pod in (*pods, *members) if is_live(pod)}.values())
