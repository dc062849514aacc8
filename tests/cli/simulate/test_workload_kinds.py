"""Tests the verdicts of `berth simulate` on objects of described kinds."""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.cli.main import main
from tests.simulate.kinds.samples import POD_COUNTS, description, dump_of, parsed, sample, stored, trainer

if TYPE_CHECKING:
    from tests.cli.runs import Run

EXAMPLES = Path(__file__).parents[3] / "docs/examples"
VOLCANO = ("--volcano-conf", str(EXAMPLES / "volcano/scheduler.conf"))


def nodes(*cpus: int) -> list[dict[str, Any]]:
    return [
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": f"n{number}", "labels": {"rack": f"r{number}"}},
            "status": {"allocatable": {"cpu": str(cpu), "memory": "64Gi", "pods": "99"}},
        }
        for number, cpu in enumerate(cpus, 1)
    ]


def files(run: Run, *inputs: list[dict[str, Any]]) -> list[str]:
    paths = (run.write(f"{number}.json", json.dumps(each)) for number, each in enumerate(inputs))
    return [word for path in paths for word in ("-f", path)]


def placed(run: Run, *flags: str) -> dict[str, str | None]:
    return {each["pod"].removeprefix("default/"): each["node"] for each in run.decisions(*flags)}


@pytest.mark.parametrize("flags", [(), VOLCANO])
@pytest.mark.parametrize(("cores", "status"), [(1, 0), (32, 1)])
def test_a_spark_application_fails_if_its_executors_do_not_fit(run: Run, flags: Any, cores: int, status: int) -> None:
    app = sample(
        "SparkApplication", executor={"instances": 2, "cores": cores}, batchScheduler="volcano" if flags else None
    )
    assert run(*files(run, nodes(4), [app]), *flags, "--fail-on", "pending", "--fail-on", "not-simulated") == status


@pytest.mark.parametrize(("cpus", "flags", "status"), [(2, VOLCANO, 0), (1, VOLCANO, 1), (2, (), 1)])
def test_a_volcano_cron_job_passes_only_if_its_run_is_placed(run: Run, cpus: int, flags: Any, status: int) -> None:
    assert run(*files(run, nodes(cpus), [sample("CronJob")]), *flags, "--fail-on", "pending") == status


@pytest.mark.parametrize(("cpus", "count"), [(3, 3), (2, 0)])
@pytest.mark.parametrize("api", ["Volcano", "Coscheduling", "Kubernetes"])
def test_a_gang_starts_whole_or_not_at_all(run: Run, api: str, cpus: int, count: int) -> None:
    flags = {
        "Volcano": VOLCANO,
        "Coscheduling": ("--config", str(EXAMPLES / "coscheduling/config.yaml")),
        "Kubernetes": ("--feature-gates", "GenericWorkload=true"),
    }[api]
    kind = description(f"{{roles: [{{template: spec.template, replicas: 3}}], gangs: [{{api: {api}}}]}}")
    document = trainer("template: POD")
    document["spec"]["template"]["spec"]["schedulerName"] = "volcano" if api == "Volcano" else "berth"
    result = placed(run, *files(run, nodes(cpus), [kind, document]), *flags)
    assert (len(result), sum(node is not None for node in result.values())) == (3, count)


@pytest.mark.parametrize("kind", POD_COUNTS)
def test_a_drain_moves_the_pods_of_each_kind(run: Run, kind: str) -> None:
    result = placed(
        run, *files(run, [*nodes(9, 9), *dump_of(sample(kind))]), "--drain", "n1", "--fail-on", "new-pending"
    )
    assert list(result.values()) == ["n2"] * POD_COUNTS[kind]
    assert sum(each["available"] for each in json.loads(run.out)["workloads"]) == POD_COUNTS[kind]


def test_exclusive_topology_gives_each_group_its_own_domain(run: Run) -> None:
    document = sample("LeaderWorkerSet")
    document["metadata"]["annotations"] = {"leaderworkerset.sigs.k8s.io/exclusive-topology": "rack"}
    result = placed(run, *files(run, nodes(9, 9), [document]))
    assert sorted(len({node for pod, node in result.items() if pod[2] == group}) for group in "01") == [1, 1]
    assert set(result.values()) == {"n1", "n2"}


def test_new_pending_tells_the_change_from_the_dump(run: Run) -> None:
    dump = [*nodes(2), *dump_of(sample("PyTorchJob"))[:-1]]
    check = ("--fail-on", "new-pending")
    assert run(*files(run, dump), "--fail-on", "pending") == 1
    assert run(*files(run, dump, [sample("PyTorchJob")]), *check) == 0
    assert run(*files(run, dump), "--scale", "pytorchjob/x=3", *check) == 1
    changed = sample("PyTorchJob")
    changed["spec"]["pytorchReplicaSpecs"]["Master"]["template"]["spec"] |= parsed("nodeSelector: {rack: r1}")
    assert run(*files(run, dump, [changed]), *check) == 1
    assert "its pod template changes" in run.err


def spread(document: dict[str, Any], alone: str) -> list[dict[str, Any]]:
    """Return a dump in which one pod runs on n1, and the others on n2."""
    dump = dump_of(document)
    for pod in dump[1:]:
        pod["spec"]["nodeName"] = "n1" if pod["metadata"]["name"] == alone else "n2"
    return dump


def leader_worker_set(**fields: Any) -> dict[str, Any]:
    document = sample("LeaderWorkerSet")
    document["spec"]["leaderWorkerTemplate"] |= fields
    return document


BUDGET = parsed("""
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: all}
    spec: {minAvailable: 1, selector: {}}""")


@pytest.mark.parametrize("budgets", [[], [BUDGET]])
@pytest.mark.parametrize(
    ("document", "evicted", "recreated"),
    [
        (leader_worker_set(), "x-1-2", ["x-1", "x-1-1", "x-1-2"]),
        (leader_worker_set(restartPolicy="None"), "x-1-2", ["x-1-2"]),
        (leader_worker_set(restartPolicy="None"), "x-0", ["x-0", "x-0-1", "x-0-2"]),
        (sample("SparkApplication"), "x-driver", ["x-driver", "x-exec-new-1", "x-exec-new-2"]),
        (sample("SparkApplication"), "x-exec-new-1", ["x-exec-new-1"]),
    ],
)
def test_an_eviction_restarts_the_pods_group(
    run: Run, document: Any, evicted: str, recreated: list[str], budgets: list[Any]
) -> None:
    flags = files(run, [*nodes(9, 9), *spread(document, evicted), *budgets])
    assert placed(run, *flags, "--drain", "n1", "--fail-on", "new-pending") == dict.fromkeys(recreated, "n2")


def test_a_preemption_restarts_the_victims_group(run: Run) -> None:
    urgent = parsed("""
        - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 9}
        - apiVersion: v1
          kind: Pod
          metadata: {name: urgent}
          spec:
            priorityClassName: high
            nodeSelector: {rack: r1}
            containers: [{name: c, resources: {limits: {cpu: 1}}}]""")
    result = placed(run, *files(run, [*nodes(1, 9), *spread(leader_worker_set(), "x-0-1")], urgent))
    assert result == {"urgent": "n1", "x-0": "n2", "x-0-1": "n2", "x-0-2": "n2"}


def test_draining_a_spark_driver_without_retries_loses_it(run: Run) -> None:
    flags = files(run, [*nodes(9, 9), *spread(sample("SparkApplication", restartPolicy={}), "x-driver")])
    assert run(*flags, "--drain", "n1", "--fail-on", "new-pending", "-o", "json") == 1
    assert [each["status"] for each in json.loads(run.out)["decisions"]] == ["Lost"]
    assert "its operator does not recreate it" in run.err
    assert len(placed(run, *flags, "--reschedule")) == 3


@pytest.mark.parametrize(
    ("document", "cpus", "pods", "message"),
    [
        (
            sample("SparkApplication", driver={"cores": 8}),
            4,
            1,
            "x:executor: 2 pods are not created until x-driver runs",
        ),
        (
            sample("MPIJob", launcherCreationPolicy="WaitForWorkersReady"),
            1,
            2,
            "x-launcher: 1 pod is not created until",
        ),
        (sample("LeaderWorkerSet", startupPolicy="LeaderReady"), 1, 4, "x:workers-1: 2 pods are not created until x-1"),
        (
            sample("JobSet", startupPolicy={"startupPolicyOrder": "InOrder"}),
            0,
            1,
            "4 pods are not created until x-driver",
        ),
    ],
)
def test_a_role_waits_for_the_one_before_it(run: Run, document: Any, cpus: int, pods: int, message: str) -> None:
    assert len(placed(run, *files(run, nodes(cpus), [document]))) == pods
    assert message in run.err
    result = placed(run, *files(run, nodes(20), [document]), "--fail-on", "pending")
    assert list(result.values()) == ["n1"] * POD_COUNTS[document["kind"]]


@pytest.mark.parametrize(("limit", "restarts", "lost"), [(2, 0, 0), (1, 0, 2), (0, 0, 2), (0, 1, 0)])
def test_a_drain_fails_a_job_that_runs_out_of_retries(run: Run, limit: int, restarts: int, lost: int) -> None:
    jobs = parsed("[{name: a, template: {spec: {parallelism: 2, completions: 2, template: POD}}}]")
    jobs[0]["template"]["spec"]["backoffLimit"] = limit
    dump = dump_of(sample("JobSet", replicatedJobs=jobs, failurePolicy={"maxRestarts": restarts}))
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "x-a-0"}} | jobs[0]["template"]
    for objects in (dump, [*dump, stored(job, dump[0])]):
        flags = (*files(run, [*nodes(9, 9), *objects]), "--drain", "n1", "--fail-on", "new-pending", "-o", "json")
        assert run(*flags) == bool(lost)
        statuses = sorted(each["status"] for each in json.loads(run.out)["decisions"])
        assert statuses == ["Lost"] * lost + ["Scheduled"] * (2 - lost)


def test_the_demo_creates_the_pods_of_described_kinds(run: Run, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["demo", files(run, [*nodes(9), sample("PyTorchJob")])[1]]) == 0
    assert "3 to schedule" in capsys.readouterr().out
