"""Generates pod templates and claim specs."""

from __future__ import annotations

import random
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from e2e.controlplane.api import Object

ZONE = "topology.kubernetes.io/zone"
TOLERATIONS = (
    {"operator": "Exists"},
    {"key": "dedicated", "operator": "Exists"},
    {"key": "dedicated", "operator": "Equal", "value": "gpu", "effect": "NoSchedule"},
    {"operator": "Exists", "effect": "NoExecute"},
    {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 20},
    {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoSchedule"},
)
_REVISION_KEYS = ("pod-template-hash", "controller-revision-hash", "batch.kubernetes.io/job-name", "tier")


class Choices(random.Random):
    """A random source with helpers for optional fields."""

    def one(self, *values: Any) -> Any:
        """Return one of the values."""
        return self.choice(values)

    def some(self, probability: float, **fields: Any) -> Object:
        """Return each field with the given probability."""
        return {name: value for name, value in fields.items() if self.random() < probability}


def claim_spec(rng: Choices) -> Object:
    """Return the spec of a claim, often without a storage class."""
    return {
        "accessModes": [rng.one("ReadWriteOnce", "ReadWriteMany", "ReadWriteOncePod")],
        "resources": {"requests": {"storage": rng.one("1Gi", "1536Mi", "5G")}},
        **rng.some(0.4, storageClassName=rng.one("late", "immediate", ""), volumeMode=rng.one("Block", "Filesystem")),
    }


def pod_template(rng: Choices, app: str) -> Object:
    """Return a valid template with the label `app`. Admission may still reject its pods."""
    claim = {"metadata": {"labels": {"app": app}}, "spec": claim_spec(rng)}
    spread = {"maxSkew": 1, "whenUnsatisfiable": rng.one("DoNotSchedule", "ScheduleAnyway")}
    spec = {
        "containers": [_container(rng, index) for index in range(rng.randint(1, 2))],
        **rng.some(
            0.25,
            initContainers=[_container(rng, 2) | rng.some(0.5, restartPolicy="Always")],
            tolerations=rng.sample(TOLERATIONS, rng.randint(1, 3)),
            nodeSelector=rng.one({"pool": "a"}, {"pool": "b"}, {ZONE: "zone-0"}),
            runtimeClassName=rng.one("plain", "heavy", "heavy", "pinned", "pinned", "missing"),
            priorityClassName=rng.one("high", "patient"),
            affinity=_affinity(rng, app),
            topologySpreadConstraints=[spread | _term(rng, app, "matchLabelKeys")],
            volumes=[
                {"name": "scratch", "ephemeral": {"volumeClaimTemplate": claim}},
                {"name": "data", "emptyDir": {}},
            ],
        ),
        **rng.some(
            0.1,
            hostNetwork=True,
            schedulerName="berth",
            schedulingGates=[{"name": "example.com/approval"}],
            terminationGracePeriodSeconds=5,
            resources={rng.one("limits", "requests"): {"cpu": "6", **rng.some(0.5, memory="8Gi")}},
        ),
    }
    return {"metadata": {"labels": {"app": app, **rng.some(0.5, tier="web")}}, "spec": spec}


def _container(rng: Choices, index: int) -> Object:
    requests = rng.some(0.6, cpu=rng.one("50m", "0.25", "600m"), memory=rng.one("64Mi", "0.25Gi", "300M"))
    limits = rng.some(0.4, cpu=rng.one("600m", 1, "2"), memory=rng.one("512Mi", "2Gi"))
    limits |= rng.some(0.1, **{"example.com/gpu": 1, "ephemeral-storage": "1Gi"})
    port = {"containerPort": 8000 + index, **rng.some(0.3, hostPort=8000 + index, protocol="UDP")}
    return {
        "name": f"c{index}",
        "image": "example.com/app:1",
        **rng.some(0.8, resources={"requests": requests, "limits": limits}),
        **rng.some(0.3, ports=[port]),
    }


def _term(rng: Choices, app: str, keys_field: str) -> Object:
    keys = rng.some(0.7, **{keys_field: rng.sample(_REVISION_KEYS, 2)})
    return {"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": app}}, **keys}


def _affinity(rng: Choices, app: str) -> Object:
    pool = {"matchExpressions": [{"key": "pool", "operator": rng.one("In", "NotIn"), "values": ["a"]}]}
    term = _term(rng, app, rng.one("matchLabelKeys", "mismatchLabelKeys"))
    return rng.some(
        0.6,
        nodeAffinity=rng.some(
            0.7,
            requiredDuringSchedulingIgnoredDuringExecution={"nodeSelectorTerms": [pool]},
            preferredDuringSchedulingIgnoredDuringExecution=[{"weight": 5, "preference": pool}],
        ),
        podAffinity={"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 9, "podAffinityTerm": term}]},
        podAntiAffinity={"requiredDuringSchedulingIgnoredDuringExecution": [term]},
    )
