"""docs/writes.md against the audit log of a real API server, with every feature of Berth that writes enabled."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, NamedTuple

import pytest

from e2e import berth, devices, volcano
from e2e.berth import pod
from e2e.chart import CHART
from e2e.controlplane import ControlPlane, HollowKubelet, Options
from e2e.controlplane.audit import AuditLog, Write
from e2e.test_volumes import claim, local_volume, pod_with
from e2e.volcano import eventually

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from e2e.chart import Object

pytestmark = pytest.mark.timeout(600)

SPACE = "default"
PODS = f"/api/v1/namespaces/{SPACE}/pods"
DRIVER = "gpu.example.com"
UNFENCED = "Leader election and access control"
FOREIGN: dict[str, Any] = {
    "finalizers": ["kopf.zalando.org/KopfFinalizerMarker"],
    "annotations": {"kopf.zalando.org/last-handled-configuration": "{}", "kopf.zalando.org/touch-dummy": "x"},
}
"""The marks of another operator that is written with kopf."""
PLUGINS = {"multiPoint": {"enabled": [{"name": "Coscheduling"}, {"name": "CapacityScheduling"}]}}
PLUGINS["queueSort"] = {"disabled": [{"name": "Coscheduling"}]}


class Row(NamedTuple):
    fields: list[str]
    fenced: bool


def documented() -> dict[tuple[str, str], Row]:
    """Return the rows of the page by verb and resource."""
    rows = {}
    for section in (berth.ROOT / "docs" / "writes.md").read_text().split("\n## "):
        for verb, resource, fields in re.findall(r"^\| (\w+) \| `(\S+)` \|([^|]*)\|", section, re.MULTILINE):
            rows[verb, resource] = Row(re.findall(r"`(\S+)`", fields), not section.startswith(UNFENCED))
    return rows


def violations(writes: Iterable[Write]) -> set[str]:
    """Describe each way in which the writes differ from the page."""
    rows, found = documented(), set()
    for write in writes:
        name = f"{write.verb} {write.resource}"
        if (row := rows.get((write.verb, write.resource))) is None:
            found.add(f"{name} is not listed")
            continue
        unlisted = (field for field in write.fields if not {field, field.partition(".")[0]} & set(row.fields))
        found |= {f"{name}: {field} is not listed" for field in unlisted}
        if row.fenced and not write.has_timeout:
            found.add(f"{name} bypasses the fence")
    return found


def missing(writes: Iterable[Write]) -> set[tuple[str, str]]:
    """Return the listed writes that never succeeded."""
    return documented().keys() - {(write.verb, write.resource) for write in writes if write.code < 300}


class Scenario:
    """Creates objects that need every kind of write. Each step waits for the writes that a later change could hide."""

    def __init__(self, cluster: ControlPlane, log: AuditLog) -> None:
        self.cluster, self.api, self.log = cluster, cluster.api, log
        self.marked: list[str] = []
        """The paths of the objects with another operator's marks."""

    def create(self, api_version: str, kind: str, name: str, **spec: Any) -> str:
        manifest = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **FOREIGN}, "spec": spec}
        self.marked.append(self.api.path(self.api.create(manifest)))
        return self.marked[-1]

    def wait_for(self, verb: str, resource: str) -> None:
        eventually(f"{verb} {resource}", lambda: (verb, resource) not in missing(self.log.writes()))

    def bind(self, manifest: Object) -> None:
        path = self.api.path(self.api.create(manifest))
        eventually(f"{path} runs", lambda: self.api.get(path)["status"]["phase"] == "Running")

    def preemption(self) -> None:
        self.api.create({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", **named("high"), "value": 9})
        self.bind(pod("victim", SPACE, cpu="10"))
        rival = self.api.path(self.api.create(pod("rival", SPACE, cpu="10", scheduler="default-scheduler")))
        self.api.patch(f"{rival}/status", {"status": {"conditions": [{"type": "PodScheduled", "status": "False"}]}})
        self.bind(pod("preemptor", SPACE, cpu="10", priorityClassName="high"))
        self.api.delete(rival)

    def volumes(self) -> None:
        """No controller binds the claims, so the pod is deleted while it waits."""
        for name, provisioner in (("local", "kubernetes.io/no-provisioner"), ("disk", "disk.example.com")):
            fields = {"provisioner": provisioner, "volumeBindingMode": "WaitForFirstConsumer"}
            self.api.create({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **named(name), **fields})
        volume = self.api.path(self.api.create(local_volume("volume", "node-0")))
        self.api.patch(f"{volume}/status", {"status": {"phase": "Available"}})
        self.api.create(claim("disk", SPACE, "disk"))
        self.api.create(claim("local", SPACE, "local"))
        self.api.create(pod_with("database", SPACE, "local", "disk"))
        self.wait_for("patch", "persistentvolumeclaims")
        self.api.delete(f"{PODS}/database")

    def devices(self) -> None:
        self.api.create(devices.device_class(DRIVER))
        self.api.create(devices.pool(DRIVER, "ready", 2, node="node-0"))
        self.api.create(devices.claim("shared", SPACE, devices.request(DRIVER)))
        config = [{"opaque": {"driver": DRIVER, "parameters": {"limit": "<1"}}}]  # JSON from Go would escape the "<"
        self.api.create(devices.claim("configured", SPACE, devices.request(DRIVER), config=config))
        for name, claim_name in (("first", "shared"), ("second", "shared"), ("third", "configured")):
            self.bind(pod(name, SPACE, **devices.using(claim_name)))

    def extended_resources(self) -> None:
        """The driver fails to prepare the device. The pod is deleted first, so that it is not tried again."""
        driver, resource = f"slow.{DRIVER}", "example.com/slow"
        self.api.create(devices.device_class(driver, extendedResourceName=resource))
        conditions: Object = {"bindingConditions": ["Ready"], "bindingFailureConditions": ["Failed"]}
        self.api.create(devices.pool(driver, "slow", 1, node="node-0", **conditions))
        container = {"name": "app", "image": "app", "resources": {"limits": {resource: "1"}}}
        path = self.api.path(self.api.create(pod("extended", SPACE, containers=[container])))
        status = eventually("a claim", lambda: self.api.get(path)["status"].get("extendedResourceClaimStatus"))
        generated = f"/apis/{devices.API_VERSION}/namespaces/{SPACE}/resourceclaims/{status['resourceClaimName']}"
        eventually("an allocation", lambda: devices.allocated(self.api.get(generated)))
        self.api.delete(path)
        failed = {"type": "Failed", "status": "True", "reason": "Test", "lastTransitionTime": "2026-01-01T00:00:00Z"}
        device = {"driver": driver, "pool": "slow", "device": "gpu-0", "conditions": [failed]}
        self.api.patch(f"{generated}/status", {"status": {"devices": [device]}}, kind="merge")

    def groups(self) -> None:
        self.create("scheduling.k8s.io/v1beta1", "PodGroup", "gang", schedulingPolicy={"gang": {"minCount": 1}})
        self.bind(pod("gang-0", SPACE, schedulingGroup={"podGroupName": "gang"}))
        self.create("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", "quota", min={"cpu": "16"})
        self.create("scheduling.x-k8s.io/v1alpha1", "PodGroup", "coscheduled", minMember=1)
        self.wait_for("patch", "elasticquotas.scheduling.x-k8s.io/status")  # Its event repeats for the next pod.
        member = pod("coscheduled-0", SPACE)
        member["metadata"]["labels"]["scheduling.x-k8s.io/pod-group"] = "coscheduled"
        self.bind(member)

    def volcano(self) -> None:
        self.bind(pod("bare", SPACE, scheduler="volcano"))
        self.api.delete(f"{PODS}/bare")
        parent = self.create(volcano.API_VERSION, "Queue", "parent", weight=1)
        self.create(volcano.API_VERSION, "Queue", "child", weight=1, parent="parent")
        self.api.patch(f"{parent}/status", {"status": {"state": "Closing"}}, kind="merge")
        self.api.delete(self.create(volcano.API_VERSION, "Queue", "deleted", weight=1))
        self.create(volcano.API_VERSION, "PodGroup", "empty", minMember=1)

    def run(self) -> None:
        election = {"leaderElect": True, "resourceName": "berth", "leaseDuration": "60s", "renewDeadline": "50s"}
        config = berth.configuration(leaderElection=election, profiles=[{"schedulerName": "berth", "plugins": PLUGINS}])
        conf = volcano.write_conf(self.cluster, volcano.DEFAULT_CONF)
        flags = "--scheduler-profiles", "--annotate-decisions", "--feature-gates=GenericWorkload=true"
        self.create("berth.dev/v1alpha1", "SchedulerProfile", "tuned", schedulerName="berth", plugins=PLUGINS)
        self.api.delete(self.create("berth.dev/v1alpha1", "SchedulerProfile", "deleted", schedulerName="other"))
        with berth.Berth(self.cluster, f"--volcano-conf={conf}", *flags, config=config) as running:
            running.get("/metrics", token=self.cluster.service_account_token(SPACE, "default"))
            for step in (
                self.preemption,
                self.volumes,
                self.devices,
                self.extended_resources,
                self.groups,
                self.volcano,
            ):
                step()
            for verb, resource in documented():
                self.wait_for(verb, resource)
            assert running.stop() == 0
            self.output = running.log


def named(name: str) -> Object:
    return {"metadata": {"name": name}}


@pytest.fixture(scope="module")
def volcano_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    """A cluster on which the scenario has run. Berth may do anything there, so that RBAC hides no write."""
    log = AuditLog(tmp_path_factory.mktemp("audit"), f"system:serviceaccount:{berth.NAMESPACE}:{berth.ACCOUNT}")
    options = Options(
        feature_gates={"GenericWorkload": True},
        runtime_config={"scheduling.k8s.io/v1beta1": "true"},
        apiserver_arguments=log.arguments,
    )
    with ControlPlane(options) as cluster, HollowKubelet(cluster.api):
        berth.grant(cluster)
        binding = {
            "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "ServiceAccount", "namespace": berth.NAMESPACE, "name": berth.ACCOUNT}],
        }
        header = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding"}
        cluster.api.create({**header, **named("everything"), **binding})
        for crds in ("volcano/crds.yaml", "scheduler-plugins/crds.yaml", "crds/schedulerprofiles.yaml"):
            volcano.install_crds(cluster, CHART / crds)
        cluster.add_nodes(1, cpu="16")
        scenario = Scenario(cluster, log)
        scenario.run()
        yield scenario


@pytest.fixture(scope="module")
def writes(volcano_cluster: Scenario) -> list[Write]:
    """Berth's writes, without those of the negative control."""
    return volcano_cluster.log.writes()


def test_every_write_is_listed_and_fenced(writes: list[Write]):
    assert violations(writes) == set()


def test_every_listed_write_occurs(writes: list[Write]):
    assert missing(writes) == set()
    assert missing(write for write in writes if write.resource != "pods/binding") == {("create", "pods/binding")}


def test_the_marks_of_another_operator_stay(volcano_cluster: Scenario):
    assert "kopf" not in volcano_cluster.output
    for path in volcano_cluster.marked:
        metadata = volcano_cluster.api.get(path)["metadata"]
        assert set(metadata["finalizers"]) >= set(FOREIGN["finalizers"]), path
        assert metadata["annotations"].items() >= FOREIGN["annotations"].items(), path


def test_writes_that_the_page_does_not_allow_are_found(volcano_cluster: Scenario, writes: list[Write]):
    cluster, log = volcano_cluster.cluster, volcano_cluster.log
    as_berth = cluster.client(token=cluster.service_account_token(berth.NAMESPACE, berth.ACCOUNT))
    as_berth.create({"apiVersion": "v1", "kind": "ConfigMap", **named("control")})
    finalizers = [{"op": "add", "path": "/metadata/finalizers", "value": ["example.com/control"]}]
    as_berth.patch(f"{volcano.QUEUES}/default?timeout=30s", finalizers, kind="json")
    as_berth.patch(f"{PODS}/first?timeout=30s", {"metadata": {"labels": {"control": "true"}}})
    as_berth.patch(f"{PODS}/first", {"metadata": {"annotations": {"control": "true"}}})
    eventually("the audit log has the control's writes", lambda: len(log.writes()) >= len(writes) + 4)
    assert violations(log.writes()) == {
        "create configmaps is not listed",
        "patch queues.scheduling.volcano.sh: metadata.finalizers is not listed",
        "patch pods: metadata.labels is not listed",
        "patch pods bypasses the fence",
    }
