"""Plays cases with one scheduler on a control plane of the next release, and reports how each pod ended."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING

from e2e import berth
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.controlplane.api import ApiError
from e2e.devices import API_VERSION
from e2e.gangs.manifests import GROUPS
from e2e.next.case import GONE, PRIORITY_CLASSES
from e2e.tools import NEXT_KUBERNETES
from scheduler.version import BASE_RELEASE, release_text

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from e2e.chart import Helm
    from e2e.controlplane.api import ApiClient
    from e2e.next.case import Case, Object

CURRENT = release_text(BASE_RELEASE)
GANGS = "GenericWorkload"
_STORED = (
    "CgroupNamespacesSupport",
    "CgroupOptions",
    "DRASharedConsumableCapacity",
    "NetworkIsolatedPods",
    "PerPodPIDLimit",
    "PodCertificateMLDSA",
    "SecurityProfileOCI",
)
"""Gates that only the API server gets, so that it stores their fields."""
_ADMIN_ACCESS = "resource.kubernetes.io/admin-access"
_SPELLINGS = re.compile(r'(?<=requested both )(as "[^"]+") and (as "[^"]+")')
"""kube-scheduler names the two in the order of a Go map, which is random."""
_DECISION_SECONDS = 180.0
_WAKING_SECONDS = 40.0
"""Above the longest backoff, and far below the five minutes after which every pod is tried again."""


@dataclass(frozen=True)
class End:
    """How a pod ended. `summary` has the form of `Case.right`."""

    summary: str
    message: str = ""
    allocations: list[Object] = field(default_factory=list)


Outcome = dict[str, End]


@contextmanager
def control_plane(helm: Helm, cases: Sequence[Case], *gates: str) -> Iterator[ControlPlane]:
    """Run the next API server with the chart's roles and the cases' objects. kube-scheduler gets `gates`, too."""
    options = Options(
        kubernetes=NEXT_KUBERNETES,
        feature_gates=dict.fromkeys((GANGS, *gates), True),
        runtime_config={GROUPS: "true"},
        apiserver_arguments=("--feature-gates=" + ",".join(f"{gate}=true" for gate in _STORED),),
        start_timeout=300.0,
    )
    with ControlPlane(options) as cluster:
        berth.grant(cluster)
        for body in helm.render(f"--set=featureGates.{GANGS}=true"):
            if body["kind"] == "ClusterRole":
                cluster.api.apply(body)
        for name, fields in PRIORITY_CLASSES.items():
            kind = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
            cluster.api.create({**kind, "metadata": {"name": name}, **fields})
        create(cluster, cases)
        yield cluster


def create(cluster: ControlPlane, cases: Sequence[Case]) -> None:
    """Create the namespaces and objects that the cases start with."""
    for case in cases:
        for namespace in set(case.pods.values()):
            cluster.create_namespace(namespace, {"case": case.name, _ADMIN_ACCESS: "true"})
    for case in cases:
        for body in case.objects:
            _request(cluster.api, "POST", cluster.api.collection(body), body)


def start_kube_scheduler(cluster: ControlPlane) -> None:
    """Start the next kube-scheduler under Berth's scheduler name, so that both get the same manifests."""
    cluster.start_kube_scheduler({"profiles": berth.configuration()["profiles"]})


def running_berth(cluster: ControlPlane, *flags: str, without: str = "") -> berth.Berth:
    """Return Berth with the gates that kube-scheduler has. `without` is a plugin to disable."""
    config = berth.configuration()
    if without:
        config["profiles"][0]["plugins"] = {"multiPoint": {"disabled": [{"name": without}]}}
    return berth.Berth(cluster, f"--feature-gates={GANGS}=true", *flags, config=config)


def play(cluster: ControlPlane, cases: Sequence[Case]) -> dict[str, Outcome]:
    """Go through the steps of all cases, a few cases at a time, with the scheduler that is running."""
    with ThreadPoolExecutor(6) as pool:
        outcomes = list(pool.map(partial(_play, cluster.api), cases))
    return {case.name: outcome for case, outcome in zip(cases, outcomes, strict=True)}


def summaries(outcome: Outcome) -> dict[str, str]:
    """Return an outcome in the form of `Case.right`."""
    return {name: end.summary for name, end in outcome.items()}


def read(api: ApiClient, case: Case) -> Outcome:
    """Return how each pod of a case stands now."""
    return {name: _end(api, case, name) for name in case.pods}


def _play(api: ApiClient, case: Case) -> Outcome:
    for step in case.steps:
        _request(api, step.method, step.path, step.body)
        decided = partial(_decided, api, case, step.pod, bound=step.wakes)
        with suppress(TimeoutError):  # The outcome shows it, and the other cases go on.
            wait_until(step.pod, decided, timeout=_WAKING_SECONDS if step.wakes else _DECISION_SECONDS, interval=0.3)
    return read(api, case)


def _request(api: ApiClient, method: str, path: str, body: Object | None) -> None:
    """Be strict, as the server would otherwise drop a misspelled field and leave a case without its point."""
    api.request(method, path, body, parameters={"fieldValidation": "Strict"}, patch="merge" * (method == "PATCH"))


def _decided(api: ApiClient, case: Case, name: str, *, bound: bool) -> bool:
    pod = api.get(f"/api/v1/namespaces/{case.pods[name]}/pods/{name}")
    rejected = bool(_condition(pod)) and not pod["status"].get("nominatedNodeName")
    return "nodeName" in pod["spec"] or (rejected and not bound)


def _condition(pod: Object) -> Object:
    return next((one for one in pod["status"].get("conditions", ()) if one["type"] == "PodScheduled"), {})


def _end(api: ApiClient, case: Case, name: str) -> End:
    try:
        pod = api.get(f"/api/v1/namespaces/{case.pods[name]}/pods/{name}")
    except ApiError as error:
        if error.code == HTTPStatus.NOT_FOUND:
            return End(GONE)
        raise
    claims = f"/apis/{API_VERSION}/namespaces/{case.name}/resourceclaims"
    used = (api.get(f"{claims}/{one['resourceClaimName']}") for one in pod["spec"].get("resourceClaims", ()))
    allocations = [_comparable(claim["status"]["allocation"]) for claim in used if "allocation" in claim["status"]]
    if "nodeName" not in pod["spec"]:
        condition = _condition(pod)
        message = _SPELLINGS.sub(lambda found: " and ".join(sorted(found.groups())), condition.get("message", ""))
        return End(condition.get("reason", "undecided"), message, allocations)
    results = [_shown(result) for allocation in allocations for result in allocation["devices"]["results"]]
    return End(" ".join([pod["spec"]["nodeName"].removeprefix(case.node_name("")), *results]), "", allocations)


def _comparable(allocation: Object) -> Object:
    """Return an allocation with its time and its random share ids reduced to their presence."""
    for holder in (allocation, *allocation["devices"]["results"]):
        holder.update(dict.fromkeys(holder.keys() & {"allocationTimestamp", "shareID"}, "present"))
    return allocation


def _shown(result: Object) -> str:
    details = [f"{name}={amount}" for name, amount in sorted(result.get("consumedCapacity", {}).items())]
    details += [f"skip={operation}" for operation in result.get("skipNodeOperations", ())]
    return f"{result['device']}({','.join(details)})" if details else str(result["device"])
