"""A plugin with its own CRD: a Rack lists the namespaces that may use the nodes labelled with its name."""

from collections.abc import Iterator

import msgspec

from scheduler import sdk


class RackSpec(msgspec.Struct):
    """The namespaces that a rack admits."""

    namespaces: tuple[str, ...] = ()


class Rack(msgspec.Struct):
    """The fields of a Rack that the plugin reads."""

    metadata: sdk.ObjectMeta
    spec: RackSpec


RACKS = sdk.Kind("example.com/v1", "Rack", "racks", namespaced=False, type=Rack)
LABEL = "example.com/rack"


class RackAccess(sdk.NodeFilterPlugin, sdk.PostBindPlugin, sdk.EnqueueExtensions, sdk.FilterExplainer):
    """Admits a pod only to racks that list its namespace, and records the last pod in the rack's status."""

    name = "RackAccess"
    watches = (RACKS,)
    writes = (RACKS.allow("patch", subresource="status"),)

    def __init__(self, _args: object, handle: sdk.Handle) -> None:
        self.handle = handle
        self.racks = handle.watched(RACKS)

    def filter_node(self, cycle: sdk.Cycle, node: sdk.NodeInfoView) -> sdk.Status | None:
        """Reject a node whose rack is missing or does not list the pod's namespace."""
        if LABEL in node.labels and not _admits(self.racks.get("", node.labels[LABEL]), cycle.pod):
            return sdk.unresolvable("node(s) were in a rack closed to this namespace")
        return None

    def events_to_register(self) -> list[sdk.EventHint]:
        """Retry a pod when a rack admits it, or a node changes racks."""
        action = sdk.ActionType
        return [
            sdk.EventHint(RACKS, action.ADD | action.UPDATE, _rack_changed),
            sdk.EventHint(sdk.EventResource.NODE, action.ADD | action.UPDATE_NODE_LABEL),
        ]

    def suggest(self, survey: sdk.Survey) -> Iterator[sdk.Suggestion]:
        """Propose opening each closed rack. Berth reports only the changes that let the pod fit."""
        for rack in self.racks.all():
            if not _admits(rack, survey.pod):
                yield _open(rack, survey.pod.namespace)

    def post_bind(self, cycle: sdk.Cycle, node_name: str) -> None:
        """Update the rack's status in the background."""
        row = cycle.state.nodes.rows.get(node_name)
        if row is not None and (rack := cycle.state.nodes.node(row).metadata.labels.get(LABEL)):
            self.handle.spawn(self._record(rack, cycle.pod.key))

    async def _record(self, name: str, pod: str) -> None:
        rack = await self.handle.writer.patch(RACKS, "", name, {"status": {"lastPod": pod}}, status=True)
        self.handle.record_event(RACKS.reference("", name, rack["metadata"]["uid"]), "PodPlaced", f"Placed {pod}")


def _admits(rack: Rack | None, pod: sdk.PodInfo) -> bool:
    return rack is not None and pod.namespace in rack.spec.namespaces


def _rack_changed(pod: sdk.PodInfo, old: Rack | None, new: Rack | None) -> sdk.QueueingHint:
    return sdk.QueueingHint.QUEUE if _admits(new, pod) and not _admits(old, pod) else sdk.QueueingHint.SKIP


def _open(rack: Rack, namespace: str) -> sdk.Suggestion:
    name = rack.metadata.name
    changed = {"metadata": {"name": name}, "spec": {"namespaces": [*rack.spec.namespaces, namespace]}}
    return sdk.Suggestion(
        kind="openRack",
        details={"rack": name},
        what=lambda _nodes: f"adding {namespace} to rack {name}",
        objects=((RACKS.key, RACKS.stored(changed)),),
    )
