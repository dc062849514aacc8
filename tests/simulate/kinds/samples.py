"""An object of each described kind, and helpers that expand objects and turn the result into a dump."""

from __future__ import annotations

from copy import deepcopy
from typing import TYPE_CHECKING, Any

import msgspec
import yaml

from scheduler.api.kinds import Kind, manifest_of
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.cli.simulate.inputs import base_world
from scheduler.simulate.inputs.manifests import Manifests, add_document
from scheduler.simulate.volcano.inputs import with_volcano_kinds

if TYPE_CHECKING:
    from scheduler.simulate.world import World

CREATED = "2026-01-01T00:00:00Z"
GANG_KINDS = with_volcano_kinds([Kind("scheduling.x-k8s.io/v1alpha1", "PodGroup", "podgroups"), POD_GROUPS])
_TEMPLATE = "{spec: {containers: [{name: node, image: app, resources: {requests: {cpu: '1'}}}]}}"
_SPECS = {
    "jobset.x-k8s.io/v1alpha2 JobSet": """
        replicatedJobs:
        - {name: driver, template: {spec: {template: POD}}}
        - {name: workers, replicas: 2, template: {spec: {parallelism: 2, completions: 2, template: POD}}}""",
    "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet": """
        replicas: 2
        leaderWorkerTemplate: {size: 3, workerTemplate: POD}""",
    "ray.io/v1 RayCluster": """
        headGroupSpec: {template: POD}
        workerGroupSpecs:
        - {groupName: small, replicas: 2, maxReplicas: 6, template: POD}
        - {groupName: hosts, minReplicas: 1, numOfHosts: 2, template: POD}""",
    "ray.io/v1 RayJob": """
        rayClusterSpec:
          headGroupSpec: {template: POD}
          workerGroupSpecs: [{groupName: small, replicas: 2, template: POD}]""",
    "kubeflow.org/v1 PyTorchJob": """
        pytorchReplicaSpecs: {Master: {template: POD}, Worker: {replicas: 2, template: POD}}""",
    "kubeflow.org/v2beta1 MPIJob": "mpiReplicaSpecs: {Launcher: {template: POD}, Worker: {replicas: 2, template: POD}}",
    "trainer.kubeflow.org/v1alpha1 TrainJob": "{runtimeRef: {name: x}, trainer: {numNodes: 3}}",
    "trainer.kubeflow.org/v1alpha1 ClusterTrainingRuntime": """
        template:
          spec:
            replicatedJobs:
            - name: node
              template:
                metadata: {labels: {trainer.kubeflow.org/trainjob-ancestor-step: trainer}}
                spec: {template: POD}""",
    "sparkoperator.k8s.io/v1beta2 SparkApplication": """
        type: Scala
        image: spark
        restartPolicy: {type: Always}
        driver: {cores: 1, memory: 512m}
        executor: {instances: 2, cores: 1, memory: 1g}""",
    "argoproj.io/v1alpha1 Rollout": """
        replicas: 3
        selector: {matchLabels: {app: x}}
        template: {metadata: {labels: {app: x}}, spec: {containers: [{name: node, image: app}]}}""",
    "batch.volcano.sh/v1alpha1 CronJob": "jobTemplate: {spec: {tasks: [{name: w, replicas: 2, template: POD}]}}",
}
POD_COUNTS = {
    "JobSet": 5,
    "LeaderWorkerSet": 6,
    "RayCluster": 5,
    "RayJob": 4,
    "PyTorchJob": 3,
    "MPIJob": 3,
    "TrainJob": 3,
    "SparkApplication": 3,
    "Rollout": 3,
}


def parsed(text: str) -> Any:
    """Parse YAML in which POD stands for a pod template."""
    return yaml.safe_load(text.replace("POD", _TEMPLATE))


def sample(kind: str, **fields: Any) -> dict[str, Any]:
    """Return an object named x, with further fields in its spec."""
    name, spec = next((name, spec) for name, spec in _SPECS.items() if name.endswith(f" {kind}"))
    return {"apiVersion": name.split()[0], "kind": kind, "metadata": {"name": "x"}, "spec": parsed(spec) | fields}


def with_runtime(document: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the object, followed by its runtime if it needs one."""
    return [document, sample("ClusterTrainingRuntime")] if document["kind"] == "TrainJob" else [document]


def description(spec: str) -> dict[str, Any]:
    """Return a WorkloadKind for example.com/v1 Trainer."""
    names = {"group": "example.com", "kind": "Trainer", "versions": ["v1"]}
    return {"apiVersion": "simulate.berth.dev/v1alpha1", "kind": "WorkloadKind", "spec": names | parsed(spec)}


def trainer(spec: str) -> dict[str, Any]:
    """Return an example.com/v1 Trainer named x."""
    return {"apiVersion": "example.com/v1", "kind": "Trainer", "metadata": {"name": "x"}, "spec": parsed(spec)}


def stored(document: dict[str, Any], owner: dict[str, Any] | None = None, **status: Any) -> dict[str, Any]:
    """Return the object as a dump has it."""
    metadata = document["metadata"] | {"namespace": "default", "creationTimestamp": CREATED}
    if owner is not None:
        names = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"]}
        metadata["ownerReferences"] = [names | {"uid": "1", "controller": True}]
    return deepcopy(document) | {"metadata": metadata, "status": status}


def read(*inputs: list[dict[str, Any]], kinds: list[Kind[Any]] = GANG_KINDS) -> Manifests:
    """Read each list of documents as one input."""
    manifests = Manifests()
    for number, documents in enumerate(inputs):
        manifests.begin(f"input-{number}")
        for document in documents:
            add_document(manifests, f"input-{number}", document)
    manifests.declare(kinds)
    return manifests


def world_of(*inputs: list[dict[str, Any]]) -> World:
    """Return the world of the inputs after the controllers have run, with the input's findings."""
    manifests = read(*inputs)
    world = base_world(manifests)[0]
    world.findings += manifests.findings
    return world


def running_pods(documents: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the pods of new objects as a dump has them once they run on n1."""
    pods = [msgspec.json.decode(msgspec.json.encode(pod)) for pod in world_of(documents).pods.values()]
    for pod in pods:
        pod |= {"apiVersion": "v1", "kind": "Pod", "status": {"phase": "Running"}}
        pod["metadata"] |= {"creationTimestamp": CREATED, "resourceVersion": "1", "uid": pod["metadata"]["name"]}
        pod["spec"]["nodeName"] = "n1"
    return pods


def dump_of(document: dict[str, Any], **status: Any) -> list[dict[str, Any]]:
    """Return a dump of an object that runs, with its pods."""
    documents = with_runtime(document)
    return [stored(document, **status), *documents[1:], *running_pods(documents)]


def names(world: World, *, new: bool = False) -> list[str]:
    """Return the sorted names of all pods, or of those that were created."""
    return sorted(name for (_, name), pod in world.pods.items() if not (new and pod.metadata.creation_timestamp))


def groups(world: World) -> dict[str, dict[str, Any]]:
    """Return the PodGroups by name."""
    found = [manifest_of(item) for kind in GANG_KINDS for item in world.of(kind.resource.type).values()]
    return {each["metadata"]["name"]: each for each in found if each["kind"] == "PodGroup"}


def failures(world: World) -> list[str]:
    """Return the findings that fail a check."""
    return [str(finding) for finding in world.findings if finding.is_failure]
