"""Generates small clusters in which gangs of one kind compete with each other and with ordinary pods."""

from __future__ import annotations

import copy
from functools import partial
from typing import TYPE_CHECKING

from tests.advice.case import Advice
from tests.advice.devices import add_devices
from tests.advice.pods import add_pending, cluster, node_names, plain_spec, pod_spec, workload
from tests.gangs.explain.inputs import COSCHEDULING, EXAMPLES, FLAGS, KUBERNETES, RACK, VOLCANO, member, pod_group
from tests.simulate.devices.gpus import manifest, template

if TYPE_CHECKING:
    from collections.abc import Iterator
    from random import Random

    from tests.advice.case import Case, Json


def gangs(kind: str, rng: Random) -> Case:
    """Return a cluster with one or two gangs. The pods of the gang NAME have names that start with NAME."""
    case = cluster(rng, load=0.45)
    for node in case.all("Node"):
        node["metadata"]["labels"][RACK] = rng.choice(("r1", "r1", "r2"))
    if has_devices := rng.random() < 0.25:
        add_devices(rng, case)
        case.cluster.append(two := copy.deepcopy(template()))
        two["metadata"]["name"] = "two"
        two["spec"]["spec"]["devices"]["requests"][0]["exactly"]["count"] = 2
    for name in rng.choice((["job"], ["job"], ["job", "later"])):
        _add_gang(rng, case, kind, name, has_devices=has_devices)
    if rng.random() < 0.4:
        add_pending(rng, case, "app0", plain_spec(rng.choice((500, 1500))) | _priority(rng))
    if kind == VOLCANO and rng.random() < 0.3:
        queue = manifest("Queue", "default", {"capability": {"cpu": str(rng.randint(1, 6))}}, f"{VOLCANO}/v1beta1")
        case.cluster.append(queue)
    if rng.random() < 0.15:
        case.flags += [rng.choice(("--cordon", "--drain")), rng.choice(node_names(case))]
    if kind == COSCHEDULING:  # Without a scheduler name, the profile is that of the generated pods.
        config = (EXAMPLES / "coscheduling/config.yaml").read_text()
        case.files["--config"] = config.replace("schedulerName: berth", "schedulerName: default-scheduler")
    else:
        case.flags += FLAGS[kind]
    return case


def _priority(rng: Random) -> Json:
    return rng.choice(({}, {}, {"priorityClassName": "high"}, {"priorityClassName": "low"}))


def _add_gang(rng: Random, case: Case, kind: str, name: str, *, has_devices: bool) -> None:
    """Add workers as a Job or as bare pods, sometimes a different leader, and usually their PodGroup."""
    spec = pod_spec(rng, name)
    spec["containers"][0]["resources"]["requests"]["cpu"] = rng.choice(("500m", "1", "1500m", "2", "3"))
    if has_devices:
        spec["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": rng.choice(("one", "two"))}]
    spec.pop("preemptionPolicy", None)
    priority = {"priorityClassName": spec["priorityClassName"]} if "priorityClassName" in spec else {}
    size = rng.randint(2, 5)
    if rng.random() < 0.5:
        case.applied.append(job := workload("Job", f"{name}w", spec, size))
        _join(kind, name, job["spec"]["template"])
    else:
        for index in range(size):
            case.applied.append(manifest("Pod", f"{name}p{index}", copy.deepcopy(spec), "v1", labels={"app": name}))
            _join(kind, name, case.applied[-1])
    if rng.random() < 0.25:
        case.applied.append(manifest("Pod", f"{name}{rng.choice('az')}", plain_spec(2500) | priority, "v1"))
        _join(kind, name, case.applied[-1])
        size += 1
    fields = dict(priority) if kind != COSCHEDULING else {}
    if kind != KUBERNETES and rng.random() < 0.25:
        fields["minResources"] = {"cpu": str(rng.randint(2, 12))}
    minimum = max(size + rng.choice((0, 0, 0, 0, 0, -1, -1, 1)), 1)
    group = pod_group(kind, name, minimum, in_one_rack=kind == KUBERNETES and rng.random() < 0.5, **fields)
    case.applied += [group] if rng.random() < 0.95 else []


def _join(kind: str, group: str, pod: Json) -> None:
    model = member(kind, group, "")
    for field in model["metadata"].keys() & {"labels", "annotations"}:
        pod["metadata"][field] = pod["metadata"].get(field, {}) | model["metadata"][field]
    if kind != COSCHEDULING:
        field = "schedulingGroup" if kind == KUBERNETES else "schedulerName"
        pod["spec"][field] = model["spec"][field]


def gang_advice(_case: Case, output: Json) -> Iterator[Advice]:
    """Yield the explanation of each waiting gang. Its members must have no other advice."""
    for decision in output["decisions"]:
        for one in decision.get("whyNot", {}).get("helps", ()) if "podGroup" in decision else ():
            views = (view for view in output["podGroups"] if view["group"] == decision["podGroup"])
            assert any(one["sentence"] == other["sentence"] for view in views for other in view.get("helps", ()))
    for view in output.get("podGroups", ()):
        name = view["group"].removeprefix("default/")
        yield Advice(f"{name}.{view['apiGroup']}", view, partial(_has_started, name, view.get("member", "")))


def _has_started(name: str, wanted: str, output: Json) -> bool:
    """Return whether the `wanted` member runs, or else any. A gang's members are bound only with its minimum."""
    running = [one["pod"] for one in output["decisions"] if one["status"] == "Scheduled"]
    return wanted in running if wanted else any(pod.startswith(f"default/{name}") for pod in running)


GENERATORS = {
    "kubernetes-gangs": partial(gangs, KUBERNETES),
    "coscheduling": partial(gangs, COSCHEDULING),
    "volcano": partial(gangs, VOLCANO),
}
