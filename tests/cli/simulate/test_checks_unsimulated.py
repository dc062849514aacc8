"""`--fail-on pending` and `new-pending` do not pass a change whose pods were not simulated."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.cli.runs import CONFIG, Run, small_cluster

Json = dict[str, Any]
STORED = {"creationTimestamp": "2025-01-01T00:00:00Z"}
QUEUED = {"labels": {"kueue.x-k8s.io/queue-name": "team"}}
TEMPLATE = {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "resources": {"requests": {"cpu": 1}}}]}}
SERVING = {"spec": {"containers": [{"name": "c"}]}}


def document(version: str, kind: str, spec: Json, name: str = "a", **metadata: Any) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def fleet(replicas: int = 2, name: str = "a", **metadata: Any) -> Json:
    return document("example.k8s.io/v1", "Fleet", {"replicas": replicas, "template": TEMPLATE}, name, **metadata)


def job(spec: Json | None = None, **metadata: Any) -> Json:
    return document("batch/v1", "Job", {"template": TEMPLATE, **(spec or {})}, **metadata)


def volcano_job(scheduler: str = "volcano", **metadata: Any) -> Json:
    spec = {"schedulerName": scheduler, "tasks": [{"name": "t", "replicas": 1, "template": TEMPLATE}]}
    return document("batch.volcano.sh/v1alpha1", "Job", spec, **metadata)


def job_set(replicas: int = 1, *, suspend: bool = False, **metadata: Any) -> Json:
    jobs = [{"name": "w", "replicas": replicas, "template": {"spec": {"template": TEMPLATE}}}]
    return document("jobset.x-k8s.io/v1alpha2", "JobSet", {"suspend": suspend, "replicatedJobs": jobs}, **metadata)


def inputs(run: Run, before: list[Json], change: list[Json]) -> list[str]:
    cluster = "\n---\n".join([small_cluster(), *map(json.dumps, before)])
    other = document("v1", "Service", {})
    return ["-f", run.write("cluster", cluster), "-f", run.write("change", json.dumps([other, *change]))]


def verdicts(run: Run, before: list[Json], change: list[Json], *flags: str) -> list[int]:
    return [run(*inputs(run, before, change), *flags, "--fail-on", name) for name in ("pending", "new-pending")]


APPLIED = {"annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(fleet())}}
DEFAULTED = fleet(**STORED, **APPLIED) | {"spec": fleet()["spec"] | {"strategy": "Default"}}


@pytest.mark.parametrize(
    ("before", "change", "expected"),
    [
        pytest.param([], [fleet()], [1, 1], id="new"),
        pytest.param([fleet(**STORED)], [], [0, 0], id="untouched"),
        pytest.param([], [fleet(**STORED)], [0, 0], id="untouched in another file"),
        pytest.param([fleet(**STORED)], [fleet()], [0, 0], id="applied again"),
        pytest.param([DEFAULTED], [fleet()], [0, 0], id="applied again over defaults"),
        pytest.param([DEFAULTED], [fleet(3)], [1, 1], id="changed over defaults"),
        pytest.param([fleet(**STORED)], [fleet(3)], [1, 1], id="changed"),
        pytest.param([fleet(**STORED)], [fleet(3, **STORED)], [1, 1], id="edited dump"),
        pytest.param([fleet(**STORED)], [fleet(labels={"a": "b"})], [1, 1], id="relabelled"),
        pytest.param([fleet(**STORED)], [fleet(name="b")], [1, 1], id="new beside an old one"),
        pytest.param([fleet(**STORED)], [fleet(namespace="other")], [1, 1], id="same name elsewhere"),
        pytest.param([fleet()], [], [1, 0], id="hand-written cluster"),
        pytest.param([fleet()], [fleet()], [1, 0], id="hand-written and applied again"),
        pytest.param([fleet()], [fleet(1)], [1, 1], id="hand-written and changed"),
        pytest.param([], [document("example.com/v1", "Rule", {"allow": True})], [0, 0], id="no pods"),
    ],
)
def test_an_unknown_workload_fails_if_it_is_in_the_change(
    run: Run, before: list[Json], change: list[Json], expected: list[int]
) -> None:
    assert verdicts(run, before, change) == expected, run.err
    assert run(*inputs(run, before, change), "--fail-on", "not-simulated") == 1


def test_an_unknown_workload_in_the_only_file_is_the_change(run: Run) -> None:
    assert run(*inputs(run, [fleet()], [])[:2], "--fail-on", "new-pending") == 1


def test_a_snapshot_keeps_the_failure(run: Run) -> None:
    for flags in ([], ["--anonymize"]):
        path = str(run.directory / f"{len(flags)}.tar.zst")
        assert run(*inputs(run, [], [fleet()]), "--snapshot", path, *flags) == 0
        assert run("-f", path, "--fail-on", "pending") == 1


CRON_JOB = document(
    "batch/v1", "CronJob", {"jobTemplate": {"metadata": QUEUED, "spec": job({"suspend": True})["spec"]}}
)
DEFAULT_QUEUE = document("kueue.x-k8s.io/v1beta2", "LocalQueue", {"clusterQueue": "q"}, "default", **STORED)


@pytest.mark.parametrize(
    ("item", "message"),
    [
        (volcano_job(), "without --volcano-conf"),
        (job({"managedBy": "example.com/other"}), "spec.managedBy"),
        (document("apps/v1", "Deployment", {"replicas": 2}), "no pod template"),
        (job({"suspend": True}, **QUEUED), "Kueue holds it"),
        (CRON_JOB, "Kueue holds it"),
        (job_set(suspend=True, **QUEUED), "Kueue holds it"),
    ],
)
def test_other_unsimulated_templates_fail_only_when_new(run: Run, item: Json, message: str) -> None:
    assert verdicts(run, [], [item]) == [1, 1]
    assert message in run.err
    assert verdicts(run, [item | {"metadata": item["metadata"] | STORED}], [])[1] == 0


def test_a_volcano_job_of_another_scheduler_fails_only_when_new(run: Run) -> None:
    conf = [
        "--volcano-conf",
        run.write("conf", 'actions: "enqueue, allocate"\ntiers: [{plugins: [{name: predicates}]}]'),
    ]
    queue = document("scheduling.volcano.sh/v1beta1", "Queue", {"weight": 1}, "default", **STORED)
    assert verdicts(run, [queue], [volcano_job()], *conf) == [0, 0], run.out
    assert verdicts(run, [], [volcano_job("other")], *conf) == [1, 1]
    assert verdicts(run, [volcano_job("other", **STORED)], [], *conf) == [0, 0]


def test_a_replica_set_without_its_deployment_fails_only_if_it_lacks_more_pods(run: Run) -> None:
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "gone", "uid": "u", "controller": True}
    old, new = (
        document("apps/v1", "ReplicaSet", {"replicas": count, "template": SERVING}, ownerReferences=[owner], **stamp)
        for count, stamp in ((1, STORED), (2, {}))
    )
    assert verdicts(run, [old], []) == [1, 0]
    assert verdicts(run, [old], [new]) == [1, 1]


def test_a_cron_job_whose_next_job_exists_fails(run: Run) -> None:
    cron_job = document("batch/v1", "CronJob", {"jobTemplate": {"spec": job()["spec"]}})
    assert verdicts(run, [], [cron_job]) == [0, 0]
    assert verdicts(run, [job(name="a-next", **STORED)], [cron_job]) == [1, 1]


def test_a_terminating_pod_fails_only_if_its_stateful_set_changes(run: Run) -> None:
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "a", "uid": "u", "controller": True}
    spec, metadata = SERVING["spec"] | {"nodeName": "n2"}, {"deletionTimestamp": "2025-01-02T00:00:00Z", **STORED}
    before = [
        document("apps/v1", "StatefulSet", {"template": SERVING}, uid="u", **STORED),
        document("v1", "Pod", spec, "a-0", ownerReferences=[owner], **metadata),
    ]
    changed = document("apps/v1", "StatefulSet", {"template": {"spec": TEMPLATE["spec"] | {"restartPolicy": "Always"}}})
    assert verdicts(run, before, []) == [0, 0]
    assert verdicts(run, before, [changed]) == [1, 1]


def test_pods_without_a_profile_fail_only_when_new(run: Run) -> None:
    config = ["--config", run.write("config", CONFIG)]
    waiting = document("v1", "Pod", SERVING["spec"], "old", **STORED) | {"status": {"phase": "Pending"}}
    assert verdicts(run, [waiting], [], *config) == [0, 0]
    assert verdicts(run, [waiting], [job()], *config) == [1, 1]
    assert verdicts(run, [job()], [], *config) == [1, 0]


def test_a_manifest_that_a_dump_overrides_fails_if_it_differs(run: Run) -> None:
    for replicas, status in ((1, 0), (2, 1)):
        dump = run.write("dump", json.dumps(job({"parallelism": replicas}, **STORED)))
        assert run(*inputs(run, [], [job({"parallelism": 1})]), "-f", dump, "--fail-on", "new-pending") == status
        dump = run.write("dump", json.dumps(job_set(replicas, **STORED)))
        assert run(*inputs(run, [], [job_set()]), "-f", dump, "--fail-on", "new-pending") == status


@pytest.mark.parametrize(
    ("before", "item", "named"),
    [
        ([], job(**QUEUED), True),
        ([], document("v1", "Pod", SERVING["spec"], **QUEUED), True),
        ([], document("apps/v1", "Deployment", {"template": SERVING}, **QUEUED), True),
        ([], document("apps/v1", "Deployment", {"template": SERVING | {"metadata": QUEUED}}), True),
        ([], document("apps/v1", "StatefulSet", {"template": SERVING}, **QUEUED), True),
        ([], job({"suspend": True}, **QUEUED, **STORED), True),
        ([], job(**QUEUED, **STORED), False),
        ([], job(), False),
        ([], job_set(**QUEUED), True),
        ([], job_set(**QUEUED, **STORED), False),
        ([DEFAULT_QUEUE], job_set(), True),
        ([], document("apps/v1", "DaemonSet", {"template": SERVING}, **QUEUED), False),
        ([], document("v1", "ConfigMap", {}, "b", **QUEUED), False),
        ([DEFAULT_QUEUE], job(), True),
        ([DEFAULT_QUEUE], job(namespace="other"), False),
    ],
)
def test_kueue_is_named_if_it_would_hold_the_workload(run: Run, before: list[Json], item: Json, *, named: bool) -> None:
    assert run(*inputs(run, before, [item]), "--fail-on", "pending", "-o", "json") == 0
    findings = [each for each in json.loads(run.out).get("findings", []) if each["subject"] != "LocalQueue default"]
    assert any(each["kind"] == "NotSimulated" and "Kueue" in each["message"] for each in findings) == named


def test_kueue_is_named_when_an_admitted_deployment_gets_new_pods(run: Run) -> None:
    spec = {"replicas": 0, "template": SERVING | {"metadata": QUEUED}}
    flags = [*inputs(run, [document("apps/v1", "Deployment", spec, **QUEUED, **STORED)], []), "--fail-on"]
    assert run(*flags, "not-simulated") == 0
    assert run(*flags, "not-simulated", "--scale", "deployment/a=1") == 1
    assert "LocalQueue default/team: Kueue gates" in run.err
