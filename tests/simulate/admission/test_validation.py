"""Input that an API server rejects as invalid."""

from __future__ import annotations

import pytest

from scheduler.simulate.admission import AdmissionError, admitted
from scheduler.simulate.admission.create import try_create
from tests.simulate.admission.objects import applied, new_claim, new_pod


@pytest.mark.parametrize(
    ("item", "message"),
    [
        (new_pod(requests={"cpu": -1}), r"containers\[0\].resources.requests\[cpu\]: Invalid value"),
        (new_pod(requests={"cpus": 1}), "standard resource"),
        (new_pod("p", {"cpu": 2}, {"cpu": 1}), "cpu limit of 1"),
        (new_pod("p", {"a.io/gpu": 1}, {"a.io/gpu": 2}), "must be equal"),
        (new_pod(limits={"a.io/gpu": 0.5}), "integer"),
        (new_pod(requests={"cpu": 2}, resources={"requests": {"cpu": 1}}), "aggregate container requests of 2"),
        (new_pod(tolerations=[{"effect": "NoSchedule"}]), "must be Exists"),
        (new_pod(topologySpreadConstraints=[{"maxSkew": 1, "topologyKey": "zone"}]), "whenUnsatisfiable"),
        (
            new_pod(affinity={"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{}]}}),
            "topologyKey",
        ),
        (new_pod(affinity={"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{}]}}), "1-100"),
        (new_pod(containers=[{"ports": [{"hostPort": 80}] * 2}]), "Duplicate"),
        (new_claim(accessModes=["RWO"]), "Unsupported"),
        (new_claim(resources={"requests": {"storage": 0}}), "greater than zero"),
    ],
)
def test_invalid_objects(item, message):
    with pytest.raises(AdmissionError, match=message):
        applied(item)
    assert try_create(applied(), item, strict=False).step == "Validation"


def test_an_assigned_pod_cannot_free_room():
    with pytest.raises(AdmissionError, match="greater than or equal to 0"):
        admitted([new_pod(requests={"cpu": -1}, nodeName="n1")])
