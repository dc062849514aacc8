"""Creates the copies of a gang for `--fill`. Each has its own PodGroup and pods."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.objects import PodStatus, PriorityClass
from scheduler.api.type_names import KUBERNETES_GANGS
from scheduler.simulate.admission import admitted
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.reconcile import check_limits, controller_for
from scheduler.simulate.copies import as_copies
from scheduler.simulate.gang_kinds import GROUP_KINDS, in_group
from scheduler.simulate.limits import MAX_CREATED_PODS

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import World


class GangCopies:
    """The source of a gang's copies: the manifest of its PodGroup, and the pods and workloads of its members.

    A single pod is repeated up to the group's minimum. Raises ValueError for fewer members or an invalid group.
    """

    def __init__(
        self, api_group: str, group: dict[str, Any], pods: Sequence[Pod], workloads: Sequence[Workload]
    ) -> None:
        self._api_group, self._group, self._workloads = api_group, group, workloads
        self.key = group["metadata"].get("namespace") or "default", group["metadata"]["name"]
        kind = GROUP_KINDS[api_group]
        minimum = max(kind.read(kind.stored(group)).min_count, 1)
        if minimum > MAX_CREATED_PODS:
            raise ValueError(f"PodGroup {'/'.join(self.key)} needs more than {MAX_CREATED_PODS:,} members")
        is_repeated = len(pods) == 1 and not workloads and minimum > 1
        if is_repeated and (group.get("spec") or {}).get("subGroupPolicy"):
            raise ValueError(
                f"PodGroup {'/'.join(self.key)} has sub-groups, so the file needs all its members, not one"
            )
        self._pods = [*pods] * minimum if is_repeated else pods
        self.pods = len(self._pods) + sum(workload.replicas for workload in workloads)
        """The number of pods in a copy."""
        if self.pods < minimum:
            raise ValueError(f"PodGroup {'/'.join(self.key)} needs {minimum} members, and the file has {self.pods}")

    def create(self, world: World) -> Iterator[list[Pod] | Rejection]:
        """Create an endless series of copies, and yield the pods of each, or the first rejection among them.

        Raises AdmissionError for an invalid template, and ValueError for too many pods or a missing claim template.
        """
        classes = list(world.of(PriorityClass).values())  # A PodGroup's priority comes from its class.
        for number in count(1):
            suffix = f"-copy-{number}"
            name = self.key[1][:40].rstrip("-.") + suffix
            meta = {
                "namespace": self.key[0],
                "name": name,
                "annotations": self._group["metadata"].get("annotations", {}),
            }
            spec = self._group.get("spec") or {}
            if self._api_group == KUBERNETES_GANGS:
                spec = {**spec, "preemptionPolicy": "Never"}  # as its members have
            group = GROUP_KINDS[self._api_group].stored({"metadata": meta, "spec": spec})
            world.put(admitted([*classes, group])[-1])
            results = list(as_copies(world, self._members(world, name, suffix)))
            rejection = next((one for one in results if isinstance(one, Rejection)), None)
            yield rejection or [one for one in results if not isinstance(one, Rejection)]

    def _members(self, world: World, group: str, suffix: str) -> Iterator[Pod | Rejection]:
        for index, pod in enumerate(self._pods):
            metadata = replace(pod.metadata, name=f"{group}-{index}", uid="", creation_timestamp=None)
            new = replace(pod, metadata=replace(metadata, deletion_timestamp=None), status=PodStatus())
            yield try_create(world, in_group(new, self._api_group, group))
        copies = (
            replace(
                one,
                name=one.name[:40].rstrip("-.") + suffix,
                uid=one.uid + suffix,
                template=in_group(one.template, self._api_group, group),
                stored=False,
                ordered=False,
            )
            for one in self._workloads
        )
        controllers = [controller_for(world, workload) for workload in copies]
        check_limits(world, controllers)
        yield from (each.create(slot) for each in controllers for slot in each.missing())
