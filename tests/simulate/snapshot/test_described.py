"""Snapshots of described kinds give the answers of their source, and keep their promises on what they omit."""

from __future__ import annotations

import io
import json
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest

from scheduler.api.kinds import Kind
from scheduler.api.resources import RESOURCES
from scheduler.cli.main import main
from scheduler.simulate.inputs.manifests import read_manifests
from scheduler.simulate.inputs.snapshots import described_input
from scheduler.simulate.snapshot import described_names
from scheduler.simulate.snapshot.archive import write_snapshot
from scheduler.simulate.snapshot.packing import pack, unpack
from tests.builders import node
from tests.simulate.kinds.samples import POD_COUNTS, description, parsed, read, running_pods, sample, stored, trainer
from tests.simulate.snapshot.test_same_what_ifs import CLUSTER, as_manifest, simulate, verdicts

NAME, SECRET, ZONE = "acme-app", "hunter2", "topology.kubernetes.io/zone"
NODES = [
    as_manifest(node(name).zone(zone).label({"acme.com/pool": "acme-gpu"}).capacity(cpu=cpu, memory="64Gi", pods="50"))
    for name, zone, cpu in (("n1", "acme1", "9"), ("n2", "acme2", "5"), ("n3", "acme3", "3"))
]
SCALES = {
    "JobSet": "jobset/{}:workers=4",
    "LeaderWorkerSet": "lws/{}=3",
    "RayCluster": "raycluster/{}:{}=5",
    "RayJob": "rayjob/{}=1",
    "PyTorchJob": "pytorchjob/{}=4",
    "MPIJob": "mpijob/{}=1",
    "TrainJob": "trainjob/{}=5",
    "SparkApplication": "sparkapp/{}=9",
    "Rollout": "rollout/{}=5",
}
TRAINER = description("""
    roles:
    - {name: acme-lead, template: spec.acmePod, labels: {acme.com/role: lead}}
    - name: acme-rest
      labels: {acme.com/role: rest}
      after: {role: acme-lead}
      template: spec.acmePod
      replicas: spec.size
      firstIndex: 0
      indexLabels: [acme.com/rank]
      patches:
      - spec:
          initContainers: ${spec.helpers}
          containers: [{name: node, command: "${spec.run}", env: [{name: A, value: "${spec.key}"}]}]""")
MINE = trainer(f"""
    size: 3
    acmePod: POD
    run: [{SECRET}]
    key: {SECRET}
    helpers: [{{name: h, image: h, args: [{SECRET}], resources: {{requests: {{cpu: 2}}}}}}]""")


def with_secrets(value: Any) -> Any:
    """Add what a snapshot must omit to each pod template, and names that anonymizing must replace."""
    if isinstance(value, list):
        return list(map(with_secrets, value))
    if not isinstance(value, dict):
        return "acme-small" if value == "small" else value
    value = {key: with_secrets(item) for key, item in value.items()}
    if "containers" in value:
        value["containers"][0] |= {"command": [SECRET], "env": [{"name": "A", "value": SECRET}], "image": "acme/app"}
        value |= {"serviceAccountName": SECRET, "volumes": [{"name": "acme-keys", "secret": {"secretName": SECRET}}]}
        value["nodeSelector"] = {"acme.com/pool": "acme-gpu"}
    elif "containers" in value.get("spec", ()):
        labels = value.get("metadata", {}).get("labels", {}) | {"acme.com/team": NAME}
        value["metadata"] = {"labels": labels, "annotations": {"acme.com/token": SECRET}}
    return value


def documents(kind: str, **fields: Any) -> list[dict[str, Any]]:
    found = [with_secrets(sample(kind, entrypoint=SECRET, **fields))]
    found[0]["metadata"] = {"name": NAME, "annotations": {"acme.com/note": SECRET}}
    if kind == "SparkApplication":
        found[0]["spec"] |= parsed(f"""
            arguments: [{SECRET}]
            volumes: [{{name: acme-keys, secret: {{secretName: {SECRET}}}}}]
            sparkConf:
              spark.hadoop.fs.s3a.secret.key: {SECRET}
              spark.kubernetes.driver.volumes.nfs.{SECRET}.options.server: {SECRET}
              spark.kubernetes.node.selector.acme.com/pool: acme-gpu
              spark.executor.memoryOverhead: 3g
            driver:
              coreRequest: 700m
              envVars: {{A: {SECRET}}}
              annotations: {{acme.com/token: {SECRET}}}
              volumeMounts: [{{name: acme-keys, mountPath: /{SECRET}}}]
              sidecars: [{{name: acme-proxy, image: acme/proxy, args: [{SECRET}]}}]
              template: {{spec: {{containers: [{{name: spark-kubernetes-driver, args: [{SECRET}]}}]}}}}""")
    return [*found, with_secrets(sample("ClusterTrainingRuntime"))] if kind == "TrainJob" else found


def dump(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [stored(objects[0]), *objects[1:], *running_pods(deepcopy(objects))]


def write(name: str, objects: list[dict[str, Any]]) -> str:
    Path(name).write_text(json.dumps(objects))
    return f"-f={name}"


def content(path: str) -> str:
    allowed = {f"{name}.json" for name in ("snapshot", "custom", "workloads", *(each.plural for each in RESOURCES))}
    return "".join(data.decode() for _, data in unpack(io.BytesIO(Path(path).read_bytes()), path, allowed, 2**30))


def save(*inputs: str) -> dict[str, dict[str, str]]:
    """Write plain.tar.zst and hidden.tar.zst, and return the pseudonyms."""
    simulate(*inputs, "--snapshot=plain.tar.zst")
    simulate(*inputs, "--snapshot=hidden.tar.zst", "--anonymize", "--pseudonyms=names.json")
    assert SECRET not in content("plain.tar.zst") + content("hidden.tar.zst")
    assert "acme" not in content("hidden.tar.zst")
    pseudonyms: dict[str, dict[str, str]] = json.loads(Path("names.json").read_text())
    return pseudonyms


def answer(*arguments: str) -> Any:
    result = simulate(*arguments, "-o=json")
    return result | {"findings": sorted(result.get("findings", ()), key=str)}


def assert_same(inputs: list[str], names: dict[str, dict[str, str]], *flags: str, hidden: Any = None) -> Any:
    expected = answer(*inputs, *flags)
    assert answer("-f=plain.tar.zst", *flags) == expected
    anonymous = answer("-f=hidden.tar.zst", *(flags if hidden is None else hidden))
    assert verdicts(anonymous, {}) == verdicts(expected, names["node"])
    return expected


@pytest.fixture(autouse=True)
def _in_empty_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("is_running", [False, True])
@pytest.mark.parametrize("kind", POD_COUNTS)
def test_each_kind_answers_like_its_source(kind: str, is_running: bool) -> None:
    objects = documents(kind)
    inputs = [write("a.json", [*NODES, *(dump(objects) if is_running else objects)])]
    names = save(*inputs)
    assert len(assert_same(inputs, names)["decisions"]) == (0 if is_running else POD_COUNTS[kind])
    scale = f"--scale={SCALES[kind]}"
    hidden = scale.format(names["object"][NAME], names["object"].get("acme-small"))
    hidden = hidden.replace(":workers", f":{names['object'].get('workers')}")
    drain = f"--drain={names['node']['n1']}"
    changed = assert_same(inputs, names, scale.format(NAME, "acme-small"), "--drain=n1", hidden=[hidden, drain])
    assert changed["decisions"]


def test_without_derived_names_an_object_is_saved_expanded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(described_names, "adopt_derived_names", lambda *_: False)
    inputs = [write("a.json", [*NODES, *dump(documents("JobSet"))])]
    names = save(*inputs)
    anonymous = answer("-f=hidden.tar.zst", f"--drain={names['node']['n1']}")
    assert "--scale cannot change" in anonymous.pop("findings")[0]["message"]
    assert verdicts(anonymous, {}) == verdicts(answer(*inputs, "--drain=n1"), names["node"])


@pytest.mark.parametrize("kind", ["JobSet", "LeaderWorkerSet"])
def test_exclusive_placement_survives(kind: str) -> None:
    objects = documents(kind)
    keys = ("alpha.jobset.sigs.k8s.io/exclusive-topology", "leaderworkerset.sigs.k8s.io/exclusive-topology")
    objects[0]["metadata"]["annotations"] |= dict.fromkeys(keys, ZONE)
    inputs = [write("a.json", [*NODES, *objects])]
    assert "InterPodAffinity" in str(assert_same(inputs, save(*inputs)))


@pytest.mark.parametrize("action", ["Ignore", "FailJob"])
def test_a_pod_failure_policy_survives(action: str) -> None:
    objects = documents("JobSet")
    policy = {"rules": [{"action": action, "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}]}
    objects[0]["spec"]["replicatedJobs"][1]["template"]["spec"] |= {"backoffLimit": 1, "podFailurePolicy": policy}
    inputs = [write("a.json", [*NODES, *dump(objects)])]
    names = save(*inputs)
    changed = assert_same(inputs, names, "--drain=n1", hidden=[f"--drain={names['node']['n1']}"])
    assert bool(changed["findings"]) == (action == "FailJob")


def test_a_rollout_finds_its_deployment() -> None:
    rollout = documents("Rollout")[0]
    source = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "acme-source"}}
    source["spec"] = rollout["spec"] | {"replicas": 0}
    rollout["spec"] = {"replicas": 2, "workloadRef": {"kind": "Deployment", "name": "acme-source"}}
    inputs = [write("a.json", [*NODES, source, rollout])]
    assert len(assert_same(inputs, save(*inputs))["decisions"]) == 2


def test_a_ray_job_finds_its_cluster() -> None:
    (job,) = documents("RayJob")
    cluster = sample("RayCluster") | {"metadata": {"name": f"{NAME}-b7"}, "spec": job["spec"]["rayClusterSpec"]}
    objects = [stored(job, rayClusterName=f"{NAME}-b7"), stored(cluster, job), *running_pods([deepcopy(cluster)])]
    inputs = [write("a.json", [*NODES, *objects])]
    names = save(*inputs)
    hidden = [f"--scale=rayjob/{names['object'][NAME]}=4"]
    changed = assert_same(inputs, names, f"--scale=rayjob/{NAME}=4", hidden=hidden)
    assert sum("worker" in each["pod"] for each in changed["decisions"]) == 2


def test_volcano_cron_jobs_and_gangs_are_saved_without_secrets() -> None:
    objects = [*documents("CronJob"), *documents("PyTorchJob", runPolicy={"schedulingPolicy": {"queue": "default"}})]
    objects[0]["spec"]["jobTemplate"]["spec"]["plugins"] = {"ssh": [f"--ssh-private-key={SECRET}"]}
    source = write("a.json", [*NODES, *objects])
    Path("conf.yaml").write_text("actions: enqueue, allocate\ntiers: [{plugins: [{name: gang}, {name: predicates}]}]")
    expected = answer(source, "--volcano-conf=conf.yaml")
    assert len(expected["decisions"]) == 5
    for flags in ([], ["--volcano-conf=conf.yaml"]):
        simulate(source, *flags, "--snapshot=plain.tar.zst")
        assert SECRET not in content("plain.tar.zst")
        assert answer("-f=plain.tar.zst", "--volcano-conf=conf.yaml")["decisions"] == expected["decisions"]


def test_the_finding_on_an_unsimulated_gang_survives() -> None:
    objects = documents("MPIJob", runPolicy={"schedulingPolicy": {"queue": "acme"}})
    inputs = [write("a.json", [*NODES, *dump(objects)])]
    assert "add --volcano-conf" in str(assert_same(inputs, save(*inputs))["findings"])


def test_a_kind_that_a_plugin_declares_stays_whole_and_is_saved_once() -> None:
    kinds = [Kind("ray.io/v1", "RayCluster", "rayclusters")]
    found = read(documents("RayCluster", rayVersion="2.9"), kinds=kinds)
    with Path("a.tar.zst").open("wb") as out:
        write_snapshot(out, found.as_read()[0], taken="", described=described_input(found, anonymize=False))
    loaded = read_manifests(["a.tar.zst"])
    loaded.declare(kinds)
    assert ([b"2.9" in each.raw for each in loaded.objects], loaded.replaced) == ([True], {})
    assert loaded.workloads.keys() == found.workloads.keys()


@pytest.mark.parametrize("fields", [{"berthSnapshot": 1}, {"berthSnapshot": {"revisions": ["a"]}, "metadata": []}])
def test_a_damaged_entry_is_an_input_error(fields: dict[str, Any], capsys: pytest.CaptureFixture[str]) -> None:
    with Path("a.tar.zst").open("wb") as out:
        pack(out, {"snapshot.json": b"{}", "custom.json": json.dumps([sample("JobSet") | fields]).encode()}, 2**20)
    assert main(["simulate", "-f=a.tar.zst"]) == 2
    assert "a.tar.zst: custom.json: item 0: " in capsys.readouterr().err


class TestOwnKinds:
    def test_the_description_travels_with_the_snapshot(self) -> None:
        source = write("a.json", [*NODES, TRAINER, MINE])
        save(source)
        expected = answer(source, "--scale=trainer/x=9")
        assert {each["status"] for each in expected["decisions"]} == {"Scheduled", "Unschedulable"}
        assert answer("-f=plain.tar.zst", "--scale=trainer/x=9") == expected

    def test_anonymizing_saves_the_roles_instead_and_says_so(self, capsys: pytest.CaptureFixture[str]) -> None:
        pods = running_pods([TRAINER, MINE])
        source = write("a.json", [*NODES, TRAINER, stored(MINE), *pods[:-1]])
        names = save(source)
        assert "Trainer" not in content("hidden.tar.zst")
        anonymous = answer("-f=hidden.tar.zst", f"--drain={names['node']['n1']}")
        assert "--scale cannot change" in anonymous.pop("findings")[0]["message"]
        assert len(anonymous["decisions"]) == 4
        assert verdicts(anonymous, {}) == verdicts(answer(source, "--drain=n1"), names["node"])
        assert main(["simulate", source, "--snapshot=b.tar.zst", "--anonymize"]) == 0
        assert "warning: b.tar.zst: 1 of the custom workloads" in capsys.readouterr().err


@pytest.mark.parametrize("snapshot", ["plain.tar.zst", "hidden.tar.zst"])
@pytest.mark.parametrize(
    "objects",
    [[MINE], documents("TrainJob")[:1], documents("TrainJob", podTemplateOverrides=[{"env": SECRET}])],
    ids=["undescribed", "without-runtime", "with-overrides"],
)
def test_pods_that_are_not_simulated_still_fail_the_check(objects: list[dict[str, Any]], snapshot: str) -> None:
    source = write("a.json", [*NODES, *objects])
    save(source)
    assert len(answer(f"-f={snapshot}")["findings"]) == len(answer(source)["findings"])
    assert [main(["simulate", path, "--fail-on=pending"]) for path in (source, f"-f={snapshot}")] == [1, 1]


class TestManifestsOverADump:
    @pytest.fixture(params=["RayCluster", "RayJob", "JobSet"])
    def manifest(self, request: pytest.FixtureRequest) -> dict[str, Any]:
        """Write old.json with an object that was suspended, and to which an operator has added defaults."""
        (manifest,) = documents(request.param)
        objects = dump([manifest])
        applied = json.dumps(manifest | {"spec": manifest["spec"] | {"suspend": True}})
        objects[0] = json.loads(json.dumps(objects[0]).replace('"command"', '"workingDir": "/", "command"'))
        objects[0]["spec"]["suspend"] = False
        objects[0]["metadata"]["annotations"] = {"kubectl.kubernetes.io/last-applied-configuration": applied}
        write("old.json", [*NODES, *objects])
        return manifest

    def test_a_new_count_scales_without_a_template_change(self, manifest: dict[str, Any]) -> None:
        new = write("new.json", [json.loads(json.dumps(manifest).replace('"replicas": 2', '"replicas": 3'))])
        expected = answer("-f=old.json", new)
        assert (bool(expected["decisions"]), expected["findings"]) == (True, [])
        save("-f=old.json")
        simulate("-f=plain.tar.zst", "--snapshot=again.tar.zst")
        assert answer("-f=plain.tar.zst", new) == answer("-f=again.tar.zst", new) == expected
        assert_same(["-f=old.json", new], save("-f=old.json", new))

    def test_a_new_command_is_a_template_change(self, manifest: dict[str, Any]) -> None:
        new = write("new.json", [json.loads(json.dumps(manifest).replace(f'["{SECRET}"]', '["other"]'))])
        expected = answer("-f=old.json", new)
        assert expected["findings"][0]["hidesPods"]
        save("-f=old.json")
        assert answer("-f=plain.tar.zst", new) == expected
        save("-f=old.json", new)
        for snapshot in ("plain.tar.zst", "hidden.tar.zst"):
            assert main(["simulate", f"-f={snapshot}", "--fail-on=pending"]) == 1


DEFAULT_STORAGE = next(each for each in CLUSTER if each["kind"] == "StorageClass")
CLAIM = "{metadata: {name: acme-data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
MOUNTING = "{spec: {containers: [{name: acme-c, image: i, volumeMounts: [{name: acme-data, mountPath: /hunter2}]}]}}"
HOST_PORTS = "{spec: {hostNetwork: true, containers: [{name: c, ports: [{name: metrics, containerPort: 9}]}]}}"
OPTIONS = {
    "JobSet": f"""
        volumeClaimPolicies: [{{templates: [{CLAIM}]}}]
        replicatedJobs: [{{name: acme-w, template: {{spec: {{template: {MOUNTING}}}}}}}]""",
    "LeaderWorkerSet": f"""
        leaderWorkerTemplate:
          {{size: 4, subGroupPolicy: {{subGroupSize: 2}}, workerTemplate: POD, volumeClaimTemplates: [{CLAIM}]}}""",
    "RayCluster": f"{{enableInTreeAutoscaling: true, headGroupSpec: {{template: {HOST_PORTS}}}}}",
    "RayJob": "submissionMode: SidecarMode",
    "PyTorchJob": "runPolicy: {schedulingPolicy: {minAvailable: 2, minResources: {cpu: '2'}}}",
    "TrainJob": f"""
        trainer: {{image: acme/trainer, command: [hunter2], resourcesPerNode: {{limits: {{cpu: 2}}}}}}
        runtimePatches:
        - manager: hunter2
          trainingRuntimeSpec:
            template:
              metadata: {{annotations: {{note: hunter2, alpha.jobset.sigs.k8s.io/exclusive-topology: {ZONE}}}}}
              spec:
                replicatedJobs:
                - name: node
                  template:
                    spec: {{template: {{spec: {{serviceAccountName: hunter2, tolerations: [{{key: acme}}]}}}}}}""",
    "SparkApplication": """
        type: Python
        sparkConf:
          spark.driver.resource.gpu.amount: "1"
          spark.driver.resource.gpu.vendor: nvidia.com
          spark.driver.resource.gpu.discoveryScript: hunter2
          spark.kubernetes.driver.label.acme.com/team: acme
        executor: {gpu: {name: acme.com/gpu, quantity: 1}, memory: 2G, labels: {acme: acme}}""",
    "Rollout": "strategy: {canary: {stableMetadata: {labels: {acme: acme-stable}, annotations: {token: hunter2}}}}",
}


@pytest.mark.parametrize("is_running", [False, True])
@pytest.mark.parametrize("kind", OPTIONS)
def test_optional_features_answer_like_their_source(kind: str, is_running: bool) -> None:
    objects = documents(kind)
    objects[0]["spec"] |= parsed(OPTIONS[kind])
    inputs = [write("a.json", [*NODES, DEFAULT_STORAGE, *(dump(objects) if is_running else objects)])]
    names = save(*inputs)
    assert assert_same(inputs, names, "--drain=n1", hidden=[f"--drain={names['node']['n1']}"])["decisions"]


def test_all_kinds_can_share_one_name() -> None:
    objects = [each for kind in POD_COUNTS if kind not in ("TrainJob", "RayCluster") for each in dump(documents(kind))]
    unique = {(each["kind"], each["metadata"]["name"]): each for each in objects}
    inputs = [write("a.json", [*NODES, *unique.values()])]
    names = save(*inputs)
    assert assert_same(inputs, names, "--drain=n1", hidden=[f"--drain={names['node']['n1']}"])["decisions"]


@pytest.mark.parametrize(
    ("kind", "claim"), [("JobSet", f"acme-data-{NAME}"), ("LeaderWorkerSet", f"acme-data-{NAME}-1-2")]
)
def test_existing_claims_keep_their_pods(kind: str, claim: str) -> None:
    objects = documents(kind)
    objects[0]["spec"] |= parsed(OPTIONS[kind])
    existing = parsed(CLAIM) | {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": claim}}
    existing["spec"]["storageClassName"] = "gone"
    inputs = [write("a.json", [*NODES, DEFAULT_STORAGE, stored(existing), *objects])]
    statuses = [each["status"] for each in assert_same(inputs, save(*inputs))["decisions"]]
    assert statuses.count("Unschedulable") == 1
