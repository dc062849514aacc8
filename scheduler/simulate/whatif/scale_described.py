"""Scales an object of a described kind."""

from __future__ import annotations

from copy import copy
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import check_limits, controller_for, reconcile
from scheduler.simulate.kinds.expansion import MissingObjectError, scale_names, scaled, title_of, without_pods
from scheduler.simulate.kinds.expressions import ExpressionError
from scheduler.simulate.kinds.generated import with_spec_of
from scheduler.simulate.kinds.inventory import Inventory
from scheduler.simulate.whatif.scale import Scale
from scheduler.simulate.world import ChangeError, key_of, near

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.api.meta import Model
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.resolution import Resolution
    from scheduler.simulate.kinds.schema import Description
    from scheduler.simulate.world import World


class DescribedObjects:
    """A world's described objects, and the decoder of the objects that they create. Get it with `world.index`."""

    def __init__(self, world: World) -> None:
        del world
        self.inventory = Inventory()
        self.decode: Callable[[Iterable[dict[str, Any]]], list[Model]] = lambda _values: []

    def __deepcopy__(self, memo: dict[int, Any]) -> DescribedObjects:
        return copy(self)  # Scaling replaces the inventory, so copies of a world can share it.

    def changed(self, old: object, new: object) -> None:
        """Do nothing: only scaling changes a described object."""


class ScaleDescribed(msgspec.Struct, frozen=True):
    """Sets a count in an object's spec, and expands the object again. `role` selects among several counts."""

    description: Description
    namespace: str
    name: str
    role: str
    replicas: int

    def apply(self, world: World) -> str:
        """Scale the object, creating or deleting pods and updating its PodGroups."""
        described, description = world.index(DescribedObjects), self.description
        inventory = described.inventory
        known = {
            key[2:]: each for key, each in inventory.objects.items() if key[:2] == (description.group, description.kind)
        }
        document = known[Scale(description.workload_kind, self.namespace, self.name, 0).find(list(known))]
        title = title_of(description, document)
        try:
            role = self._role(document, inventory, title)
            changed = scaled(description, document, inventory.resolution, role, self.replicas)
            after = inventory.with_objects((inventory.objects | {changed.key: changed}).values())
            after.resolve()
        except (ExpressionError, MissingObjectError) as exc:
            raise ChangeError(f"cannot scale {title}: {exc}") from exc
        except ManifestError as exc:
            raise ChangeError(str(exc)) from exc
        key = (description.workload_kind, *document.key[2:])
        old, new = (sum(each.replicas for each in side.expansions[key].workloads) for side in (inventory, after))
        _update(world, described, inventory.resolution, after.resolution)
        described.inventory = after
        reconcile(world)
        return f"scaled {title}{f':{role}' if role else ''} to {self.replicas}" + (
            f", from {old} to {new} pods in all" if old or new else ""
        )

    def _role(self, document: Document, inventory: Inventory, title: str) -> str:
        names = list(dict.fromkeys(scale_names(self.description, document, inventory.resolution)))
        if not names:
            raise ChangeError(f"{title} has no replica count to scale")
        if matches := [name for name in names if name.lower() == self.role.lower()]:
            return matches[0]
        if self.role:
            roles = [name for name in names if name]
            raise ChangeError(f"{title} has no role {self.role} to scale{near(self.role, roles) if roles else ''}")
        if len(names) > 1:
            raise ChangeError(f"{title} has the roles {', '.join(names)}; name one, as in {self.name}:{names[0]}=N")
        return names[0]


def _update(world: World, described: DescribedObjects, before: Resolution, after: Resolution) -> None:
    """Apply the differences between two resolutions to the world. Raises ChangeError before it changes anything."""
    workloads = [each for key, each in after.workloads.items() if each != before.workloads.get(key)]
    workloads += [without_pods(each) for key, each in before.workloads.items() if key not in after.workloads]
    check_limits(world, [controller_for(world, each) for each in workloads])
    objects = described.decode(item for key, item in after.objects.items() if item != before.objects.get(key))
    for item in described.decode(item for key, item in before.objects.items() if key not in after.objects):
        if key_of(item) in world.of(type(item)):
            world.drop(item)
    for item in objects:
        world.put(with_spec_of(world.of(type(item)).get(key_of(item)), item))
    for workload in workloads:
        world.index(Ownership).put(msgspec.structs.replace(workload, stored=False) if workload.role else workload)
    world.findings += [each for each in after.findings if each not in before.findings]
