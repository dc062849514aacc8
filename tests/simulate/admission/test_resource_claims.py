"""Claims are created from templates, within quotas."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler import sdk
from scheduler.api.objects import ResourceClaim
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.whatif.scale import make_missing_pods
from tests.simulate.devices import gpus
from tests.simulate.devices.gpus import (
    BASE,
    Manifest,
    Result,
    gpu_node,
    pod,
    quota,
    running,
    workload,
)
from tests.simulate.whatif.worlds import read, world

if TYPE_CHECKING:
    from pathlib import Path

DEVICES = "gpu.deviceclass.resource.k8s.io/devices"
CLAIMS = "count/resourceclaims.resource.k8s.io"


@pytest.fixture(autouse=True)
def _directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_a_generated_claim_has_its_owner_annotation_and_the_template_metadata() -> None:
    template = gpus.template()
    template["spec"]["metadata"] = {"labels": {"team": "a"}}
    changed = world(read(template), read(pod("p")))
    make_missing_pods(changed)
    (made,), (owner,) = changed.of(ResourceClaim).values(), changed.pods.values()
    assert [(each.name, each.uid) for each in made.metadata.owner_references] == [("p", owner.metadata.uid)]
    assert made.metadata.annotations == {"resource.kubernetes.io/pod-claim-name": "gpu"}
    assert made.metadata.labels == {"team": "a"}
    assert [each.resource_claim_name for each in owner.status.resource_claim_statuses] == [made.metadata.name]


@pytest.mark.parametrize("name", [DEVICES, CLAIMS])
def test_a_quota_limits_generated_claims(name: str) -> None:
    result = Result([*BASE, *gpu_node("a", 4), quota({name: "2"}), *running("old", "a"), pod("p"), pod("q")])
    assert result.nodes == {"p": "a", "q": None}
    (finding,) = result.findings
    assert finding.endswith(f"exceeded quota: q, requested: {name}=1, used: {name}=2, limited: {name}=2")


def test_scaling_down_makes_room_in_a_quota_for_a_waiting_pod() -> None:
    objects = [*BASE, *gpu_node("a", 4), quota({DEVICES: "1"}), workload("first"), workload("second")]
    result = Result(objects, "--scale deploy/first=0")
    assert (result.nodes, result.findings) == ({"second-new-1": "a"}, [])


def test_a_claim_is_charged_for_its_largest_alternative() -> None:
    ways = [{"name": "a", "deviceClassName": "gpu", "count": 2}, {"name": "b", "deviceClassName": "gpu", "count": 3}]
    everything = {"name": "all", "exactly": {"deviceClassName": "gpu", "allocationMode": "All"}}
    spec = {"devices": {"requests": [{"name": "some", "firstAvailable": ways}, everything]}}
    (finding,) = Result([*BASE, quota({DEVICES: "1"}), gpus.manifest("ResourceClaim", "c", spec)]).findings
    assert f"ResourceClaim default/c: would not be created: exceeded quota: q, requested: {DEVICES}=35" in finding


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"resourceClaims": [{"name": "gpu", "source": {}}]}, "set exactly one of resourceClaimName and"),
        ({"containers": [{"name": "c", "resources": {"claims": [{"name": "x"}]}}]}, "'x' is not the name of an entry"),
    ],
)
def test_a_pod_with_an_invalid_claim_entry_is_rejected(spec: Manifest, message: str) -> None:
    with pytest.raises(AdmissionError, match=message):
        sdk.simulate(pod("p", **spec))
