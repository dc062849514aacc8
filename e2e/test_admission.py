"""Compares simulated admission of generated pods, valid and invalid, with dry runs on the real API server.

BERTH_ADMISSION_SETS is the number of namespaces, each with its own LimitRange, quota and RuntimeClass.
"""

import os
import random
from collections import Counter

from e2e.controlplane import wait_until
from e2e.controlplane.api import ApiError
from scheduler.api.decode import decode_object
from scheduler.api.defaults import apply_defaults
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.admission.steps import disabled
from scheduler.simulate.world import World

SETS = int(os.environ.get("BERTH_ADMISSION_SETS", "8"))
PODS_PER_SET = 25
TOLERATIONS = [
    {"operator": "Exists"},
    {"key": "a", "value": "b"},
    {"key": "a", "operator": "Equal", "value": "b", "effect": "NoSchedule"},
    {"key": "a", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5},
    {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute"},
]


def some(rng, chance, **fields):
    return {name: value for name, value in fields.items() if rng.random() < chance}


def amounts(rng, low, high):
    return some(rng, 0.6, cpu=f"{rng.randint(low, high) * 250}m", memory=f"{rng.randint(low, high) * 256}Mi")


def policies(rng, name):
    common = {"apiVersion": "v1", "metadata": {"name": name, "namespace": name}}
    bounds = some(
        rng,
        0.4,
        min=amounts(rng, 1, 1),
        defaultRequest=amounts(rng, 1, 2),
        default=amounts(rng, 2, 4),
        max=amounts(rng, 4, 8),
    )
    whole = some(rng, 0.15, min=amounts(rng, 1, 3), max=amounts(rng, 9, 16), maxLimitRequestRatio={"cpu": 2})
    yield {
        **common,
        "kind": "LimitRange",
        "spec": {"limits": [{"type": "Container", **bounds}, {"type": "Pod", **whole}]},
    }
    hard = {rng.choice(["", "requests.", "limits."]) + key: value for key, value in amounts(rng, 4, 12).items()}
    scope = some(rng, 0.6, scopes=[rng.choice(["Terminating", "NotTerminating", "NotBestEffort"])])
    yield {**common, "kind": "ResourceQuota", "spec": {"hard": {"pods": 9, **hard}, **scope}}
    scheduling = {"nodeSelector": {"vm": "yes"}, "tolerations": rng.sample(TOLERATIONS, 2)}
    fields = some(rng, 0.8, overhead={"podFixed": amounts(rng, 1, 2)}, scheduling=scheduling)
    yield {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": "h", **fields}


def generated_pod(rng, namespace):
    def container(name, **fields):
        resources = some(rng, 0.6, requests=amounts(rng, 0, 3), limits=amounts(rng, 2, 5))
        return {"name": name, "image": "app", "resources": resources, **fields}

    spec = some(
        rng,
        0.35,
        initContainers=[container(name, **some(rng, 0.5, restartPolicy="Always")) for name in "ij"],
        resources=some(rng, 0.6, requests=amounts(rng, 4, 9), limits=amounts(rng, 8, 14)),
        runtimeClassName=namespace,
        nodeSelector={"vm": rng.choice(["yes", "yes", "no"])},
        tolerations=rng.sample(TOLERATIONS, 2),
        activeDeadlineSeconds=60,
    )
    spec |= {
        "automountServiceAccountToken": False,
        "containers": [container(name) for name in "ab"[: rng.randint(1, 2)]],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": namespace}, "spec": spec}


def real(api, pod):
    """Return the stored spec or the error message."""
    try:
        return decode_object(api.request("POST", api.collection(pod), pod, parameters={"dryRun": "All"})).spec
    except ApiError as exc:
        return str(exc)


def activate(api, quota):
    """Write the status, as the quota controller would."""
    hard = quota["spec"]["hard"]
    api.replace({**quota, "status": {"hard": hard, "used": dict.fromkeys(hard, "0")}}, subresource="status")


def wait_for_quota_cache(api, namespace):
    """Wait until admission has seen all earlier quota writes, by changing a quota that it may have cached."""
    probe = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe", "namespace": namespace}}
    quota = api.create({**probe, "kind": "ResourceQuota", "spec": {"hard": {"pods": 0}}})
    probe["spec"] = {"containers": [{"name": "c", "image": "app"}]}
    real(api, probe)
    activate(api, quota)
    wait_until("the quota cache", lambda: "exceeded quota" in str(real(api, probe)))


def simulated(manifests, pod):
    *objects, item = (decode_object(apply_defaults(each)) for each in (*manifests, pod))
    return try_create(World(objects), item, strict=False)


def agrees(ours, theirs):
    if not isinstance(ours, Rejection):
        return ours.spec == theirs
    if not isinstance(theirs, str):
        return False
    # The API server lists several problems in random order, and may find another one before validating.
    return ours.step == "Validation" or all(part in theirs for part in ours.message.strip("[]").split(", "))


def test_generated_pods_are_admitted_as_by_the_api_server(control_plane, namespace):
    api, outcomes, control_differences = control_plane.api, Counter(), 0
    rng = random.Random(0)
    names = [control_plane.create_namespace(f"admission-{number}") for number in range(SETS)]
    sets = {name: list(policies(rng, name)) for name in names}
    for manifests in sets.values():
        _, quota, _ = map(api.create, manifests)
        activate(api, quota)
    wait_for_quota_cache(api, namespace)
    for name, manifests in sets.items():
        for _ in range(PODS_PER_SET):
            pod = generated_pod(rng, name)
            ours, theirs = simulated(manifests, pod), real(api, pod)
            assert agrees(ours, theirs), (ours, theirs, manifests, pod)
            outcomes[getattr(ours, "step", "created")] += 1
            with disabled("LimitRanger"):
                control_differences += not agrees(simulated(manifests, pod), theirs)
        for item in manifests:
            api.delete(api.path(item))
    print(dict(outcomes))
    assert set(outcomes) == {"created", "LimitRanger", "RuntimeClass", "Validation", "ResourceQuota"}
    assert control_differences
