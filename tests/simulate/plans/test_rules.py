"""The rules for the pods that a plan moves, and its warnings about rules that the input does not show."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import Pod
from scheduler.cache.shapes import fingerprint
from tests.simulate.plans.objects import cluster_of, gpu_nodes, gpu_pod
from tests.simulate.plans.test_consolidation import (
    CA,
    EMPTY_DIR,
    JOB,
    PINNED,
    Object,
    budget,
    node,
    plan_of,
    pod,
    two_nodes,
    write,
)
from tests.simulate.snapshot.test_archive import zstd

if TYPE_CHECKING:
    from tests.cli.runs import Run

SAFE = {f"{CA}/safe-to-evict": "true"}
EVICT = {"descheduler.alpha.kubernetes.io/evict": ""}
HOST_PATH = {"volumes": [{"name": "v", "hostPath": {"path": "/srv/secret-place"}}]}
IN_MEMORY = {"volumes": [{"name": "v", "emptyDir": {"medium": "Memory"}}]}
TWO_DIRS = {"volumes": [{"name": "v", "emptyDir": {}}, {"name": "w", "emptyDir": {}}]}
DISK = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]}
ON_A = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "host", "operator": "In", "values": ["a"]}]}]}
FAIL = {"action": "FailJob", "onPodConditions": [{"type": "DisruptionTarget"}]}
CSI = {"csi": {"driver": "disk.example.com", "volumeHandle": "1"}}


def annotated(annotations: Object, spec: Object | None = None) -> Object:
    return pod("p", "a", meta={"annotations": annotations}, spec=spec)


def owned_by(version: str, kind: str, spec: Object | None = None, **meta: Object) -> Object:
    owner = {"apiVersion": version, "kind": kind, "name": "x", "uid": "x", "controller": True}
    return pod("own", "a", meta={"ownerReferences": [owner], **meta}, spec=spec)


def unready(name: str) -> Object:
    return pod(name, "a") | {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}}


def lenient(minimum: int) -> Object:
    strict = budget("one", minimum)
    return strict | {"spec": strict["spec"] | {"unhealthyPodEvictionPolicy": "AlwaysAllow"}}


def job(annotations: Object | None = None, **spec: object) -> list[Object]:
    running = pod("p", "a", meta={"ownerReferences": [JOB], "annotations": annotations or {}})
    template = {"spec": {"containers": running["spec"]["containers"], "restartPolicy": "Never"}}
    meta = {"name": "j", "uid": "j"}
    return [
        running,
        {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": {"template": template, **spec}},
    ]


def disk(source: Object, mode: str = "ReadWriteOnce") -> list[Object]:
    spec = {"accessModes": [mode], "capacity": {"storage": "1Gi"}, "claimRef": {"namespace": "default", "name": "data"}}
    meta = {"name": "data", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
    claim = {"accessModes": [mode], "volumeName": "pv", "resources": {"requests": {"storage": "1Gi"}}}
    bound = {"apiVersion": "v1", "status": {"phase": "Bound"}}
    return [
        bound | {"kind": "PersistentVolume", "metadata": {"name": "pv"}, "spec": spec | source},
        bound | {"kind": "PersistentVolumeClaim", "metadata": meta, "spec": claim},
    ]


def input_of(run: Run, objects: list[Object], form: str) -> str:
    path, snapshot = two_nodes(run, *objects), str(run.directory / "c.tar.zst")
    if form == "files":
        return path
    assert run("-f", path, "--snapshot", snapshot, *(["--anonymize"] if form == "anonymized" else [])) == 0, run.err
    return snapshot


FORMS = pytest.mark.parametrize("form", ["files", "snapshot", "anonymized"])


@FORMS
@pytest.mark.parametrize(
    ("objects", "flags", "moves"),
    [
        ([unready("p"), budget("one", 1)], [], 1),
        ([unready("p"), lenient(2)], [], 1),
        ([pod("p", "a", spec=DISK), *disk(CSI)], [], 1),
        ([pod("p", "a", spec=DISK), pod("q", "a", spec=DISK), *disk(CSI, "ReadWriteMany")], [], 2),
        ([pod("p", "a"), owned_by("apps/v1", "DaemonSet", HOST_PATH)], [], 1),
        ([pod("p", "a"), owned_by("v1", "Node", annotations={"kubernetes.io/config.mirror": "x"})], [], 1),
        ([owned_by("apps/v1", "StatefulSet")], [], 1),
        ([owned_by("v1", "ReplicationController")], [], 1),
        (job(), ["--may-move=jobs"], 1),
        (job(SAFE), [], 1),
        (job(EVICT), [], 1),
        ([annotated(SAFE, HOST_PATH)], [], 1),
        ([annotated(EVICT, EMPTY_DIR)], [], 1),
        ([annotated({f"{CA}/safe-to-evict-local-volumes": "v,w"}, TWO_DIRS)], [], 1),
        ([annotated({"karpenter.sh/do-not-disrupt": "false"})], [], 1),
        ([pod("p", "a", spec=IN_MEMORY)], [], 1),
    ],
)
def test_pods_that_may_move(run: Run, objects: list[Object], flags: list[str], moves: int, form: str) -> None:
    plan = plan_of(run, input_of(run, objects, form), *flags)
    assert plan["moves"] == moves, plan["stays"]


@FORMS
@pytest.mark.parametrize(
    ("objects", "flags", "reason"),
    [
        ([unready("p"), budget("one", 2)], [], "requires 2 available"),
        ([pod("p", "a"), unready("q"), lenient(2)], [], "requires 2 available"),
        ([pod("p", "a", spec=DISK), *disk({"local": {"path": "/d"}, "nodeAffinity": {"required": ON_A}})], [], "affin"),
        ([pod("p", "a", spec=DISK), *disk({"hostPath": {"path": "/d"}})], [], "hostPath"),
        ([pod("p", "a", spec={"volumes": [{"name": "v", "ephemeral": {}}]})], [], "ephemeral"),
        ([owned_by("example.com/v1", "Database")], [], "operator may not recreate it"),
        (job(), ["--may-move=local-storage"], "lose its work"),
        (job(backoffLimit=0), ["--may-move=jobs"], "backoff limit"),
        (job(SAFE, backoffLimit=0), [], "backoff limit"),
        (job(podFailurePolicy={"rules": [FAIL]}), ["--may-move=jobs"], "Job"),
        (job()[:1], ["--may-move=jobs"], "not in the input"),
        ([annotated({f"{CA}/safe-to-evict-local-volumes": "v"}, TWO_DIRS)], [], "emptyDir"),
        ([annotated(SAFE | PINNED["annotations"])], [], "do-not-disrupt"),
        ([annotated(SAFE), budget("one", 2)], [], "requires 2 available"),
        ([pod("p", "a", meta={"annotations": SAFE, "ownerReferences": []})], [], "no controller"),
        ([annotated({"karpenter.sh/do-not-disrupt": "30m"})], [], "do-not-disrupt"),
        ([annotated({"karpenter.sh/do-not-evict": "true"})], [], "do-not-evict"),
    ],
)
def test_pods_that_must_stay(run: Run, objects: list[Object], flags: list[str], reason: str, form: str) -> None:
    plan = plan_of(run, input_of(run, objects, form), *flags)
    assert not plan["commands"]
    assert any(reason in why and not why.startswith("it has") for why in plan["stays"].values()), plan["stays"]


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        (node("a", annotations={"karpenter.sh/do-not-consolidate": "true"}), "do-not-consolidate"),
        (node("a", annotations={f"{CA}/scale-down-disabled": "true"}), "scale-down-disabled"),
        (node("a", labels={"node-role.kubernetes.io/control-plane": ""}), "control plane"),
        (node("a") | {"status": node("a")["status"] | {"conditions": [{"type": "Ready", "status": "False"}]}}, "ready"),
    ],
)
def test_nodes_that_must_stay(run: Run, source: Object, reason: str) -> None:
    plan = plan_of(run, write(run, [source, node("b", **PINNED), pod("p", "a"), pod("fixed", "b")]))
    assert (plan["moves"], reason in plan["stays"]["a"]) == (0, True)


@pytest.mark.parametrize(("mode", "moves"), [("ReadWriteOnce", 0), ("ReadWriteMany", 2)])
def test_pods_that_share_a_disk_are_not_separated(run: Run, mode: str, moves: int) -> None:
    targets = [each for name in "bc" for each in (node(name, **PINNED), pod(f"on-{name}", name, 4))]
    sharing = [node("a"), pod("p", "a", 3, spec=DISK), pod("q", "a", 3, spec=DISK), *disk(CSI, mode)]
    assert plan_of(run, write(run, [*targets, *sharing]))["moves"] == moves


@pytest.mark.parametrize(("taken", "moves"), [([0], 1), ([0, 1], 0)])
def test_a_pod_with_a_claim_moves_only_to_a_free_device(run: Run, taken: list[int], moves: int) -> None:
    objects = [*gpu_nodes("ab", 2), *gpu_pod("p", "a", [0]), *gpu_pod("fixed", "b", taken, meta=PINNED)]
    plan = plan_of(run, write(run, objects))
    assert plan["moves"] == moves
    assert moves or "cannot allocate all claims" in plan["stays"]["a"]


def test_an_anonymized_snapshot_gives_a_warning_and_has_no_host_path(run: Run) -> None:
    objects = [pod("p", "a", spec=HOST_PATH), *disk({"hostPath": {"path": "/srv/secret-place"}})]
    for form in ("snapshot", "anonymized"):
        plan_of(run, path := input_of(run, objects, form))
        assert ("pseudonyms" in run.err) == (form == "anonymized")
        assert "take it again" not in run.err
        content = zstd.decompress(Path(path).read_bytes())
        assert b"hostPath" in content
        assert b"secret-place" not in content


def test_an_older_snapshot_gives_a_warning(run: Run) -> None:
    plan_of(run, str(Path(__file__).parents[2] / "compat/release_0_1/snapshot.tar.zst"))
    assert "lacks do-not-evict annotations" in run.err


@pytest.mark.parametrize("forbidden", ["", "PodDisruptionBudget"])
async def test_unread_budgets_give_a_warning(run: Run, forbidden: str) -> None:
    async with cluster_of(run, [node("a"), pod("p", "a")], forbidden) as kubeconfig:
        assert await asyncio.to_thread(run, "--from-cluster", "--kubeconfig", kubeconfig, "--consolidate") == 0
    assert ("may block its evictions" in run.err) == bool(forbidden)


def test_a_missing_workload_gives_a_warning(run: Run) -> None:
    plan_of(run, two_nodes(run, pod("p", "a")))
    assert "identical replacements are assumed" in run.err


def test_local_volumes_do_not_split_shapes() -> None:
    pods = (decode_as(Pod, pod("p", "a", spec=spec)) for spec in ({}, EMPTY_DIR, IN_MEMORY, HOST_PATH, DISK))
    *local, claimed = (fingerprint(each, None) for each in pods)
    assert len(set(local)) == 1
    assert claimed not in local
