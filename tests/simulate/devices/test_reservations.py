"""The input's reservations follow its pods."""

from __future__ import annotations

import pytest

from scheduler.api.objects import ResourceClaim
from scheduler.simulate.whatif.scale import make_missing_pods
from tests.simulate.devices.gpus import BASE, Result, gpu_node, pod, running, write
from tests.simulate.whatif.worlds import read, world


def test_a_claim_that_the_pod_status_does_not_name_yet_is_not_created_again() -> None:
    stored, generated = running("p", "")
    del stored["status"]["resourceClaimStatuses"], generated["status"]
    generated["metadata"]["annotations"] = {"resource.kubernetes.io/pod-claim-name": "gpu"}
    changed = world(*map(read, [*BASE, stored, generated]))
    make_missing_pods(changed)
    assert list(changed.of(ResourceClaim)) == [("default", "p-gpu")]


@pytest.mark.parametrize(("phase", "node"), [("Running", None), ("Succeeded", "a")])
def test_only_a_finished_pod_frees_its_device(phase: str, node: str | None) -> None:
    assert Result([*BASE, *gpu_node("a"), *running("old", "a", phase=phase), pod("p")]).nodes == {"p": node}


def test_a_manifest_that_replaces_a_running_pod_can_use_its_device() -> None:
    assert Result([*BASE, *gpu_node("a"), *running("p", "a")], f"-f {write('new.json', pod('p'))}").nodes == {"p": "a"}


def test_a_consumer_that_is_not_in_the_input_keeps_its_device() -> None:
    result = Result([*BASE, *gpu_node("a"), running("absent", "a")[1], pod("p")])
    assert result.nodes == {"p": None}
    assert "reserved for pods that are not in the input" in result.findings[0]
