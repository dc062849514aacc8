"""Generates events about claims, slices, classes and the claims in the pod's status."""

from __future__ import annotations

import copy
from functools import partial
from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.allocations import consumer
from e2e.oracle.cases.dra.draft import GPU

if TYPE_CHECKING:
    import random
    from collections.abc import Callable, Mapping, Sequence

    from e2e.oracle.cases.case import Object


def makers(r: random.Random, kinds: Mapping[str, Sequence[Object]], pod: Object) -> list[Callable[[], Object | None]]:
    """Return functions that each make one event, or none if the case has no devices."""
    if "DeviceClass" not in kinds:
        return []
    claims = kinds.get("ResourceClaim", ())
    own = [claim for claim in claims if not claim["metadata"]["name"].startswith("used-")]
    return [
        *[partial(_event, r, own, _change_claim)] * 6,
        *[partial(_event, r, claims, _change_claim)] * 4,
        *[partial(_event, r, kinds.get("ResourceSlice", ()), _change_slice)] * 2,
        *[partial(_event, r, kinds["DeviceClass"], _change_class)] * 3,
        *[partial(_pod_status, r, pod)] * 3,
    ]


def _event(r: random.Random, items: Sequence[Object], change: Callable[[random.Random, Object], None]) -> Object | None:
    if not items:
        return None
    item = r.choice(items)
    changed = copy.deepcopy(item)
    change(r, changed)
    old, new = r.choice([(None, item), (item, None), (changed, None), *[(item, changed), (changed, item)] * 2])
    return {"old": old, "new": new}


def _change_claim(r: random.Random, claim: Object) -> None:
    status = claim.setdefault("status", {})
    change = r.choice(["allocation", "allocation", "users", "device status", "label", "uid"])
    if change == "label":
        claim["metadata"]["labels"] = {"note": "a"}
    elif change == "uid":
        claim["metadata"]["uid"] = "uid-recreated"
    elif "allocation" not in status:
        result = {"request": "r0", "driver": GPU, "pool": "node-00", "device": "dev-0-0"}
        status["allocation"] = {"devices": {"results": [result]}}
    elif change == "allocation":
        status.clear()
    elif change == "users":
        status["reservedFor"] = [] if status.get("reservedFor") else [consumer("new")]
    else:
        result = status["allocation"]["devices"]["results"][0]
        identity = {key: result[key] for key in ("driver", "pool", "device")}
        # Only the driver reads `data` and `networkData`, but they count as a change of the status.
        reported = r.choice([{}, {"data": {"a": 1}}, {"networkData": {"interfaceName": "eth1"}}])
        status["devices"] = [(status.get("devices") or [identity])[0] | reported]


def _change_slice(r: random.Random, changed: Object) -> None:
    spec = changed["spec"]
    if spec.get("devices") and r.random() < 0.5:
        spec["devices"].pop()
    else:
        spec["pool"]["generation"] += 1


def _change_class(r: random.Random, changed: Object) -> None:
    spec = changed["spec"]
    if r.random() < 0.3:
        spec["selectors"] = []
    elif spec.pop("extendedResourceName", None) is None or r.random() < 0.5:
        spec["extendedResourceName"] = r.choice(["example.com/gpu", "example.com/fpga"])


def _pod_status(r: random.Random, pod: Object) -> Object:
    """Return an event in which the pod's status learns or loses the name of a claim."""
    changed = copy.deepcopy(pod)
    status = changed["status"]
    templated = [entry for entry in pod["spec"].get("resourceClaims", []) if "resourceClaimTemplateName" in entry]
    if templated:
        name = r.choice(templated)["name"]
        others = [entry for entry in status.get("resourceClaimStatuses", []) if entry["name"] != name]
        created = r.choice([{}, {"resourceClaimName": name.removeprefix("uses-")}, {"resourceClaimName": "unknown"}])
        status["resourceClaimStatuses"] = others if r.random() < 0.4 else [*others, {"name": name, **created}]
    else:
        mapping = {"containerName": "c0", "resourceName": "example.com/gpu", "requestName": "container-0-request-0"}
        status["extendedResourceClaimStatus"] = {"resourceClaimName": "target-extended", "requestMappings": [mapping]}
    return {"old": changed, "new": pod} if r.random() < 0.5 else {"old": pod, "new": changed}
