"""Profile hardware: claims that need backtracking, on partly used nodes with the real drivers' slices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra import hardware
from e2e.oracle.cases.dra.claims import refer
from e2e.oracle.cases.dra.devices import PCIE_ROOT
from e2e.oracle.cases.dra.draft import Draft

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Case, Object

_MAX_NODES = 6
"""The other nodes have no devices. It keeps the cases small, and kube-scheduler's searches short."""


def realistic(case: Case) -> None:
    """Add GPUs, partitions and network interfaces, other claims that use some of them, and the pod's claims."""
    r, partitioned = case.r, case.p(0.5)
    roots = sorted(r.choices(range(4), k=r.randint(1, 2) if partitioned else r.randint(3, 6)))
    case.objs += hardware.classes()
    for node in map(case.name, case.nodes[:_MAX_NODES]):
        nic_roots = r.choices(range(4), k=len(roots)) if case.p(0.25) else roots
        for slices in (hardware.gpus(r, node, roots, partitioned=partitioned), hardware.nics(r, node, nic_roots)):
            _damage(case, slices[-1]["spec"]["devices"])
            case.objs += [*slices, *hardware.occupy(r, slices, r.choice([0, 0, 1, 2, 3]))]
    draft = Draft(case)
    claims = r.choice([1, 1, 1, 2])
    for index in range(claims):
        devices = _partitions(case, 4 // claims) if partitioned else _whole(case, 4 // claims)
        refer(draft, draft.add_claim(f"claim-{index}", devices))


def _damage(case: Case, devices: list[Object]) -> None:
    """Sometimes remove an attribute that selectors or constraints read, or give devices a list of PCIe roots."""
    if case.p(0.04):
        case.r.choice(devices)["attributes"].pop(case.r.choice(["profile", f"{hardware.DRANET}/rdma", PCIE_ROOT]), None)
    for device in devices if case.p(0.08) else ():
        if case.p(0.6):
            device["attributes"][PCIE_ROOT] = {"strings": ["pci0000:00", "pci0000:10"]}


def _partitions(case: Case, most: int) -> Object:
    r = case.r
    profiles = r.choices(list(hardware.PROFILES), [5, 4, 3, 1, 1], k=r.randint(1, most))
    devices = hardware.partitions(
        *profiles, constraint=r.choice(["matchAttribute", "matchAttribute", "distinctAttribute", ""])
    )
    requests = devices["requests"]
    if case.p(0.3):
        r.choice(requests)["exactly"]["count"] = 2
    if case.p(0.3):
        fallback = hardware.partitions(r.choice(list(hardware.PROFILES)))["requests"][0]["exactly"]
        request = r.choice(requests)
        request["firstAvailable"] = [{"name": "best", **request.pop("exactly")}, {"name": "other", **fallback}]
    if case.p(0.3):
        requests.append(hardware.request("nic", hardware.DRANET))
        for constraint in devices["constraints"]:
            constraint["requests"] = [each["name"] for each in requests[:-1]]
        devices["constraints"].append({"requests": ["mig0", "nic"], "matchAttribute": PCIE_ROOT})
    return devices


def _whole(case: Case, most: int) -> Object:
    r = case.r
    if case.p(0.6):
        return hardware.aligned_pairs(r.randint(1, most))
    requests = [hardware.request("gpus", hardware.NVIDIA, count=r.randint(1, most))]
    requests.append(hardware.request("nics", hardware.DRANET, count=r.randint(1, most)))
    constraints = [
        {"requests": r.choice([[], ["gpus"], ["nics"]]), r.choice(["matchAttribute", "distinctAttribute"]): PCIE_ROOT},
        {"requests": ["nics"], "matchAttribute": f"{hardware.DRANET}/numaNode"},
    ]
    return {"requests": requests, "constraints": r.sample(constraints, r.randint(1, 2))}
