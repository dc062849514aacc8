"""The recommended profile for GPU clusters on the real control plane. `Berth` always runs with the self-check."""

import pytest
import yaml

from e2e import berth, device_lab, devices
from e2e.controlplane import wait_until
from e2e.test_live_configuration import FLAG, defined, put, replace, status  # noqa: F401 - a fixture

PROFILES = yaml.safe_load((berth.ROOT / "docs/examples/gpu-packing/config.yaml").read_text())["profiles"]
GPU, DRIVER = "nvidia.com/gpu", "packing.example.com"
pytestmark = pytest.mark.usefixtures("rights")


@pytest.fixture
def place(control_plane, emptied):
    """`place(name, gpus)` creates a pod and returns its node."""

    def create(name, gpus=0, **spec):
        pod = berth.pod(name, emptied, **spec)
        if gpus:
            pod["spec"]["containers"][0]["resources"]["limits"] = {GPU: str(gpus)}
        control_plane.api.create(pod)
        return wait_until(f"pod {name} to be bound", lambda: berth.placements(control_plane, emptied)[name])

    return create


def packing(cluster):
    return berth.Berth(cluster, name="packing", config=berth.configuration(profiles=PROFILES))


def test_a_reload_enables_it_and_a_node_stays_whole(control_plane, emptied, add_nodes, place, capsys):
    nodes = set(add_nodes(3, resources={GPU: "8"}))
    file = control_plane.directory / "reloaded.yaml"
    with berth.Berth(control_plane, name="reloaded") as running:
        used = {place(f"spread-{index}", 1, cpu="1") for index in range(2)}
        assert len(used) == 2
        replace(file, {**yaml.safe_load(file.read_text()), "profiles": PROFILES})
        wait_until("the reload", lambda: "reloaded.yaml is active; changed profiles: berth" in running.log)
        assert {place(f"packed-{index}", 1) for index in range(9)} == used
        (whole,) = nodes - used
        explained = device_lab.explain(control_plane, running, f"{emptied}/packed-8", capsys)
        assert f"preserves a whole node with 8 {GPU} ({whole})" in explained
        assert place("large", 8) == whole


@pytest.mark.usefixtures("defined")
def test_a_scheduler_profile_tries_it_in_shadow(control_plane, add_nodes, place):
    used, whole = add_nodes(2, resources={GPU: "8"})
    place("first", 1, cpu="1", nodeName=used)
    with berth.Berth(control_plane, FLAG, name="trial"):
        put(control_plane, "trial", mode="Shadow", **PROFILES[0])
        status(control_plane, "trial")
        assert place("spread", 1, cpu="1") == whole
        (found,) = wait_until("the comparison", lambda: status(control_plane, "trial")["shadow"]["examples"])
        assert (found["verdict"], found["best"]) == ("Elsewhere", [used])


def test_shared_devices_leave_a_node_whole(control_plane, emptied, add_nodes, place, capsys, request):
    def create(item, plural):
        control_plane.api.create(item)
        path = f"/apis/{devices.API_VERSION}/{plural}/{item['metadata']['name']}"
        request.addfinalizer(lambda: control_plane.api.delete(path))

    def claim(name, **exactly):
        control_plane.api.create(devices.claim(name, emptied, devices.request(DRIVER, **exactly)))
        return place(name, **devices.using(name))

    nodes = set(add_nodes(2))
    create(devices.device_class(DRIVER), "deviceclasses")
    shared = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "80Gi"}}}
    for node in nodes:
        create(devices.pool(DRIVER, node, 8, node=node, **shared), "resourceslices")
    with packing(control_plane) as running:
        (whole,) = nodes - {claim(f"half-{index}", capacity={"requests": {"memory": "40Gi"}}) for index in range(10)}
        explained = device_lab.explain(control_plane, running, f"{emptied}/half-9", capsys)
        assert f"preserves a whole node with 8 {DRIVER} devices ({whole})" in explained
        assert claim("large", count=8) == whole


@pytest.mark.parametrize(("common", "free"), [(2, 3), (3, 2)])
def test_a_new_process_chooses_by_the_mix_of_the_running_pods(control_plane, add_nodes, place, common, free):
    """One GPU is taken from the node with `free` GPUs, so that a pod of the `common` size still fits on the other."""
    (full,) = add_nodes(1, resources={GPU: "12"})
    with packing(control_plane):
        assert {place(f"old-{index}", common) for index in range(12 // common)} == {full}
    nodes = {count: add_nodes(1, resources={GPU: str(count)})[0] for count in (2, 3)}
    with packing(control_plane):
        assert place("new", 1) == nodes[free]
