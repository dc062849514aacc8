"""Devices as real drivers publish them: NVIDIA GPUs and their MIG partitions, and DRANET's network interfaces.

Every device has identifiers that no other has. The conformance cases and the benchmark both use them.
"""

from __future__ import annotations

import uuid
from typing import TYPE_CHECKING, Any

from e2e.oracle.cases.dra.devices import PCIE_ROOT
from e2e.oracle.cases.dra.draft import API, only_node, selectors

if TYPE_CHECKING:
    import random
    from collections.abc import Sequence

    from e2e.oracle.cases.case import Object

NVIDIA = "gpu.nvidia.com"
DRANET = "dra.net"
MIG = "mig.nvidia.com"
PARENT = f"{NVIDIA}/parentUUID"
PROFILES = {
    "1g.10gb": (1, 1, range(7)),
    "2g.20gb": (2, 2, (0, 2, 4)),
    "3g.40gb": (3, 4, (0, 4)),
    "4g.40gb": (4, 4, (0,)),
    "7g.80gb": (7, 8, (0,)),
}
"""The compute slices and memory slices of each MIG profile, and the memory slices at which it can start."""
_DEVICES_PER_SLICE = 64


def classes() -> list[Object]:
    """Return the DeviceClasses of whole GPUs, partitions and network interfaces."""
    nvidia = f'device.driver == "{NVIDIA}" && device.attributes["{NVIDIA}"].type == '
    expressions = {NVIDIA: f'{nvidia}"gpu"', MIG: f'{nvidia}"mig"', DRANET: f'device.driver == "{DRANET}"'}
    return [_object("DeviceClass", name, {"selectors": selectors(text)}) for name, text in expressions.items()]


def gpus(r: random.Random, node: str, roots: Sequence[int], *, partitioned: bool = False) -> list[Object]:
    """Return the slices of a node with a GPU at each PCIe root, and optionally each of its partitions."""
    devices, counters = [], []
    for index, root in enumerate(roots):
        name = f"gpu-{index}"
        common = _attributes(
            architecture="Hopper",
            brand="Nvidia",
            productName="NVIDIA H100 80GB HBM3",
            pciBusID=f"0000:{16 * root + index:02x}:00.0",
            **{PCIE_ROOT: _root(root)},
        ) | {"driverVersion": {"version": "580.82.7"}, "cudaComputeCapability": {"version": "9.0.0"}}
        parent = _uuid(r, "GPU")
        own = _attributes(type="gpu", uuid=parent, serial=str(r.getrandbits(44)))
        whole = {"name": name, "attributes": common | own, "capacity": {"memory": {"value": "80Gi"}}}
        devices.append(whole)
        if partitioned:
            counters.append({"name": f"{name}-counter-set", "counters": _counters(7, 8, 0)})
            whole["consumesCounters"] = [{"counterSet": f"{name}-counter-set", "counters": _counters(7, 8, 0)}]
            devices += _partitions(r, name, common | _attributes(type="mig", parentUUID=parent))
    parts = [{"devices": devices[at : at + _DEVICES_PER_SLICE]} for at in range(0, len(devices), _DEVICES_PER_SLICE)]
    return _slices(r, NVIDIA, node, [{"sharedCounters": counters}, *parts] if counters else parts)


def nics(r: random.Random, node: str, roots: Sequence[int]) -> list[Object]:
    """Return the slice of a node with a network interface at each PCIe root."""
    devices = [
        {
            "name": f"pci-0000-{16 * root + index:02x}-00-1",
            "attributes": _attributes(
                **{
                    f"{DRANET}/ifName": f"rdma{index}",
                    f"{DRANET}/mac": r.randbytes(6).hex(":"),
                    f"{DRANET}/ipv4": f"10.{index}.{r.randrange(256)}.{r.randrange(256)}/32",
                    f"{DRANET}/mtu": 8896,
                    f"{DRANET}/numaNode": root // 4,
                    f"{DRANET}/pciVendor": "Mellanox Technologies",
                    f"{DRANET}/rdma": True,
                    PCIE_ROOT: _root(root),
                }
            ),
        }
        for index, root in enumerate(roots)
    ]
    return _slices(r, DRANET, node, [{"devices": devices}])


def occupy(r: random.Random, slices: Sequence[Object], number: int) -> list[Object]:
    """Return an allocated claim for each of `number` random devices of a pool, or fewer if they overlap."""
    spec = slices[0]["spec"]
    devices = [device for each in slices for device in each["spec"].get("devices", ())]
    claims: list[Object] = []
    taken: set[tuple[str, str]] = set()
    for device in r.sample(devices, len(devices)):
        uses = device.get("consumesCounters", ())
        own = {(use["counterSet"], name) for use in uses for name in use["counters"] if name.startswith("memory-slice")}
        if len(claims) < number and not own & taken:
            taken |= own
            result = {"request": "r", "driver": spec["driver"], "pool": spec["nodeName"], "device": device["name"]}
            held = claim(f"{spec['nodeName']}-{device['name']}", {"requests": [request("r", spec["driver"])]})
            allocation = {"devices": {"results": [result]}, "nodeSelector": only_node(spec["nodeName"])}
            claims.append(held | {"status": {"allocation": allocation}})
    return claims


def claim(name: str, devices: Object) -> Object:
    """Return a claim in the default namespace."""
    return _object("ResourceClaim", name, {"devices": devices}, namespace="default", uid=f"uid-{name}")


def request(name: str, device_class: str, *expressions: str, count: int = 1) -> Object:
    """Return an exact request."""
    return {
        "name": name,
        "exactly": {"deviceClassName": device_class, "count": count, "selectors": selectors(*expressions)},
    }


def aligned_pairs(count: int) -> Object:
    """Return the devices of a claim for GPUs that each share a PCIe root with an RDMA interface."""
    rdma = f'device.attributes["{DRANET}"].rdma'
    requests = [each for i in range(count) for each in (request(f"gpu{i}", NVIDIA), request(f"nic{i}", DRANET, rdma))]
    constraints = [{"requests": [f"gpu{i}", f"nic{i}"], "matchAttribute": PCIE_ROOT} for i in range(count)]
    return {"requests": requests, "constraints": constraints}


def partitions(*profiles: str, constraint: str = "matchAttribute") -> Object:
    """Return the devices of a claim for MIG partitions, by default of one GPU."""
    requests = [
        request(f"mig{index}", MIG, f'device.attributes["{NVIDIA}"].profile == "{profile}"')
        for index, profile in enumerate(profiles)
    ]
    return {"requests": requests, "constraints": [{constraint: PARENT}] if constraint else []}


def _partitions(r: random.Random, gpu: str, attributes: Object) -> list[Object]:
    return [
        {
            "name": f"{gpu}-mig-{profile.replace('.', '')}-{start}",
            "attributes": attributes | _attributes(profile=profile, uuid=_uuid(r, "MIG")),
            "capacity": {"memory": {"value": f"{10 * memory}Gi"}, "multiprocessors": {"value": str(16 * compute)}},
            "consumesCounters": [{"counterSet": f"{gpu}-counter-set", "counters": _counters(compute, memory, start)}],
        }
        for profile, (compute, memory, starts) in PROFILES.items()
        for start in starts
    ]


def _counters(compute: int, memory: int, start: int) -> Object:
    amounts = {"multiprocessors": str(16 * compute), "copy-engines": str(compute), "memory": f"{10 * memory}Gi"}
    amounts |= {f"memory-slice-{index}": "1" for index in range(start, start + memory)}
    return {name: {"value": value} for name, value in amounts.items()}


def _slices(r: random.Random, driver: str, node: str, parts: Sequence[Object]) -> list[Object]:
    pool = {"name": node, "generation": r.randint(1, 3), "resourceSliceCount": len(parts)}
    return [
        _object("ResourceSlice", f"{node}-{driver}-{index}", {"driver": driver, "nodeName": node, "pool": pool, **part})
        for index, part in enumerate(parts)
    ]


def _attributes(**values: str | int) -> Object:
    types = {str: "string", int: "int", bool: "bool"}
    return {name: {types[type(value)]: value} for name, value in values.items()}


def _root(number: int) -> str:
    return f"pci0000:{16 * number:02x}"


def _uuid(r: random.Random, prefix: str) -> str:
    return f"{prefix}-{uuid.UUID(int=r.getrandbits(128))}"


def _object(kind: str, name: str, spec: Object, **metadata: Any) -> Object:
    return {"apiVersion": API, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}
