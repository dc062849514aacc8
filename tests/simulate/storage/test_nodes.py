"""The storage of added nodes."""

from __future__ import annotations

from scheduler.api.objects import CSINode, CSIStorageCapacity, PersistentVolume
from scheduler.simulate.storage.nodes import add_node_storage
from tests.simulate.admission.objects import HOST, applied, csi_node, disk, host, make, storage_class


def on(name):
    return {
        "required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": HOST, "operator": "In", "values": [name]}]}]}
    }


def grown(*items):
    world = applied(*items, disk("v", storageClassName="fast", nodeAffinity=on("old"), claimRef={"name": "c"}))
    add_node_storage(world, host("old"), [host("new")])
    return world


def test_local_capacity_is_copied_unused_and_zonal_capacity_is_shared():
    capacities = (
        make(
            "CSIStorageCapacity",
            value,
            storageClassName="fast",
            capacity="8Gi",
            nodeTopology={"matchLabels": {key: value}},
        )
        for key, value in ((HOST, "old"), ("zone", "a"))
    )
    world = grown(storage_class(), csi_node("old"), *capacities)
    _, _, added = world.of(CSIStorageCapacity).values()
    assert (added.capacity, added.node_topology.match_labels) == ("10Gi", {HOST: "new"})
    assert (len(world.of(CSINode)), len(world.of(PersistentVolume))) == (2, 1)


def test_static_local_volumes_are_copied_unbound():
    world = grown(storage_class(provisioner="kubernetes.io/no-provisioner"))
    assert (
        world.of(PersistentVolume)["", "v-new"].spec == disk("v", storageClassName="fast", nodeAffinity=on("new")).spec
    )
    assert [each.subject for each in world.findings] == ["Node old"]
