"""GPU packing on Alibaba's trace, with the real `berth simulate`: pods ask for all GPUs, and some cannot be placed.

    python -m e2e.perf.packing TRACE_FOLDER
    python -m e2e.perf.packing TRACE_FOLDER --workloads cpu250:shared --profiles stranded --seeds 7,8
    python -m e2e.perf.packing TRACE_FOLDER --one-by-one
    python -m e2e.perf.packing TRACE_FOLDER --workloads default:shared --profiles shares

Profiles: `stranded` is LeastStranded, `most` MostAllocated and `ratio` RequestedToCapacityRatio. The last two cannot
see shared GPUs, which are DRA claims. `shares` is MostAllocated that can: nodes and pods also declare their thousandths
of a GPU as an extended resource. With whole GPUs, it is the same as `most`.

The folder is `data/csv` of hkust-adsl/kubernetes-scheduler-simulator. The trace and the protocol are from Qizhen Weng,
Lingyun Yang, Yinghao Yu, Wei Wang, Xiaochuan Tang, Guodong Yang and Liping Zhang, "Beware of Fragmentation", USENIX
ATC 2023.
"""

from __future__ import annotations

import argparse
import csv
import json
import os
import random
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

GPU, DRIVER, MODEL = "nvidia.com/gpu", "gpu.example.com", "nvidia.com/gpu.product"
SHARES = "example.com/milli-gpu"
RECOMMENDED = Path(__file__).parents[2] / "docs/examples/gpu-packing/config.yaml"
WORKLOADS = "default:whole,cpu250:whole,gpuspec33:whole,default:shared,cpu250:shared"
_EQUAL = [{"name": name, "weight": 1} for name in ("cpu", "memory", GPU)]
_RISING = {"shape": [{"utilization": 0, "score": 0}, {"utilization": 100, "score": 10}]}
STRATEGIES = {
    "most": {"type": "MostAllocated", "resources": _EQUAL},
    "shares": {"type": "MostAllocated", "resources": [*_EQUAL, {"name": SHARES, "weight": 1}]},
    "ratio": {
        "type": "RequestedToCapacityRatio",
        "resources": [*_EQUAL[:2], {"name": GPU, "weight": 5}],
        "requestedToCapacityRatio": _RISING,
    },
}


class Pod(NamedTuple):
    """Milli-CPU, MiB, a number of GPUs, thousandths of each, and the required models."""

    cpu: int
    memory: int
    gpus: int
    share: int
    models: str


class Figures(NamedTuple):
    """Percent of the GPUs allocated, and of the pods with eight and with no GPUs placed; CPU milliseconds per pod."""

    allocated: float
    eight: float
    without: float
    cpu: float


def read(folder: Path, name: str) -> list[dict[str, str]]:
    """Return the rows of a file of the trace."""
    with (folder / f"openb_{name}.csv").open(newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def draw(rows: Sequence[dict[str, str]], gpus: int, seed: int, *, shared: bool) -> list[Pod]:
    """Return the shuffled trace and then random draws from it, until they would ask for more than `gpus`."""
    rng = random.Random(seed)
    pods = [
        Pod(
            int(row["cpu_milli"]),
            int(row["memory_mib"]),
            int(row["num_gpu"]),
            int(row["gpu_milli"]) if shared else 1000,
            row.get("gpu_spec", ""),
        )
        for row in rows
    ]
    chosen, left = [], 1000 * gpus
    for pod in [*rng.sample(pods, len(pods)), *rng.choices(pods, k=3 * len(pods))]:
        if (left := left - pod.gpus * pod.share) < 0:
            break
        chosen.append(pod)
    return chosen


def cluster(
    nodes: Sequence[dict[str, str]], pods: Sequence[Pod], *, shared: bool, visible: bool = False
) -> Iterator[dict[str, Any]]:
    """Yield the nodes. With `shared`, their GPUs are DRA devices, and each kind of request has a claim template.

    `visible` also offers shared GPUs as SHARES. That total rejects no pod that the devices could hold.
    """
    for node in nodes:
        name, count = node["sn"], int(node["gpu"])
        amounts = _amounts(int(node["cpu_milli"]), int(node["memory_mib"]), 0 if shared else count) | {"pods": "110"}
        if shared and visible:
            amounts[SHARES] = str(1000 * count)
        metadata = {"name": name, "labels": {MODEL: node["model"]}}
        yield {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": {"allocatable": amounts}}
        if shared:
            gpu = {"allowMultipleAllocations": True, "capacity": {"milli": {"value": "1000"}}}
            pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
            devices = [gpu | {"name": f"gpu-{index}"} for index in range(count)]
            yield _dra("ResourceSlice", name, {"driver": DRIVER, "nodeName": name, "pool": pool, "devices": devices})
    if shared:
        yield _dra("DeviceClass", DRIVER, {})
        for count, share in sorted({(pod.gpus, pod.share) for pod in pods if pod.gpus}):
            exact = {"deviceClassName": DRIVER, "count": count, "capacity": {"requests": {"milli": str(share)}}}
            claim = {"devices": {"requests": [{"name": "gpu", "exactly": exact}]}}
            yield _dra("ResourceClaimTemplate", f"gpu-{count}-{share}", {"spec": claim})


def manifest(index: int, pod: Pod, *, shared: bool, visible: bool = False) -> dict[str, Any]:
    """Return the manifest of a pod. `visible` also requests its shared GPUs as SHARES."""
    amounts = _amounts(pod.cpu, pod.memory, 0 if shared else pod.gpus)
    if shared and visible and pod.gpus:
        amounts[SHARES] = str(pod.gpus * pod.share)
    container = {"name": "main", "image": "job", "resources": {"requests": amounts, "limits": amounts}}
    spec: dict[str, Any] = {"schedulerName": "berth", "containers": [container]}
    if shared and pod.gpus:
        spec["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": f"gpu-{pod.gpus}-{pod.share}"}]
    if pod.models:
        term = {"matchExpressions": [{"key": MODEL, "operator": "In", "values": sorted({*pod.models.split("|")})}]}
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        spec["affinity"] = {"nodeAffinity": required}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"p{index:06}"}, "spec": spec}


def config(profile: str, folder: Path) -> Path:
    """Return the configuration file of a profile: `stranded`, or one of the STRATEGIES."""
    if profile == "stranded":
        return RECOMMENDED
    fit = {"name": "NodeResourcesFit", "args": {"scoringStrategy": STRATEGIES[profile]}}
    head = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    body = {"percentageOfNodesToScore": 100, "profiles": [{"schedulerName": "berth", "pluginConfig": [fit]}]}
    path = folder / f"{profile}.json"
    path.write_text(json.dumps(head | body), encoding="utf-8")
    return path


def berth(folder: Path, *arguments: object) -> tuple[str, float]:
    """Run `berth simulate`, and return its output and CPU seconds. Raises CalledProcessError if it fails."""
    command = [sys.executable, "-m", "scheduler", "simulate", *map(str, arguments)]
    with (folder / "out").open("w+", encoding="utf-8") as out, subprocess.Popen(command, stdout=out) as process:
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, command)
    return (folder / "out").read_text(encoding="utf-8"), used.ru_utime + used.ru_stime


def measure(nodes: Sequence[dict[str, str]], pods: Sequence[Pod], profile: str, seed: int, *, shared: bool) -> Figures:
    """Schedule the pods in their order."""
    visible = profile == "shares"
    manifests = (manifest(index, pod, shared=shared, visible=visible) for index, pod in enumerate(pods))
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        path = write(folder / "input.json", [*cluster(nodes, pods, shared=shared, visible=visible), *manifests])
        text, seconds = berth(folder, "-f", path, "--config", config(profile, folder), "--seed", seed)
    lines = [line.split() for line in text.splitlines() if line.startswith("default/p")]
    if errors := [line for line in lines if line[2] == "Error"]:
        raise RuntimeError(" ".join(errors[0]))
    placed = [pods[int(line[0].removeprefix("default/p"))] for line in lines if line[2] == "Scheduled"]

    def percent(gpus: int) -> float:
        return 100 * sum(pod.gpus == gpus for pod in placed) / max(sum(pod.gpus == gpus for pod in pods), 1)

    allocated = sum(pod.gpus * pod.share for pod in placed) / 10 / sum(int(node["gpu"]) for node in nodes)
    return Figures(allocated, percent(8), percent(0), 1000 * seconds / len(pods))


def replay(nodes: Sequence[dict[str, str]], pods: Sequence[Pod], profile: str, seed: int, *, shared: bool) -> Figures:
    """Let one pod arrive each second, so that no profile knows the later ones."""
    visible = profile == "shares"
    manifests = [manifest(index, pod, shared=shared, visible=visible) for index, pod in enumerate(pods)]
    for index, each in enumerate(manifests):
        each["metadata"]["annotations"] = {"berth.dev/arrival": f"{index}s"}
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        inputs = ["-f", write(folder / "cluster.json", list(cluster(nodes, pods, shared=shared, visible=visible)))]
        inputs += ["--replay", write(folder / "pods.json", manifests), "--config", config(profile, folder)]
        text, seconds = berth(folder, *inputs, "--seed", seed, "-o", "compact-json")
    (result,) = json.loads(text)["replays"]

    def percent(size: str) -> float:
        waiting = result["waitingBySize"].get(size)
        return 100 - 100 * waiting["neverStarted"] / waiting["pods"] if waiting else 0

    allocated = 100 * result["measures"]["allocated"][f"devices of {DRIVER}" if shared else GPU]["peak"]
    claim = f"8000 {SHARES}, claim gpu-8-1000" if visible else "claim gpu-8-1000"
    eight = percent(claim if shared else f"8 {GPU}")
    return Figures(allocated, eight, percent("no devices"), 1000 * seconds / len(pods))


def write(path: Path, items: Sequence[dict[str, Any]]) -> Path:
    """Write manifests as a List, and return the path."""
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}), encoding="utf-8")
    return path


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the means for each workload and profile. The profiles take turns within each seed."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.packing", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("trace", type=Path, help="the folder with the openb_*.csv files")
    parser.add_argument("--workloads", default=WORKLOADS, help="(default %(default)s)")
    parser.add_argument("--profiles", default="most,ratio,shares,stranded", help="(default %(default)s)")
    parser.add_argument("--seeds", default="0,1,2,3,4", help="(default %(default)s)")
    parser.add_argument("--one-by-one", action="store_true", help="replay arrivals; by default all pods are pending")
    options = parser.parse_args(arguments)
    run = replay if options.one_by_one else measure
    nodes = read(options.trace, "node_list_gpu_node")
    gpus = sum(int(node["gpu"]) for node in nodes)
    print(f"{'workload':18}{'profile':10}{'GPUs %':>8}{'8-GPU pods %':>14}{'no-GPU pods %':>15}{'CPU ms/pod':>12}")
    for workload in options.workloads.split(","):
        rows, shared = read(options.trace, f"pod_list_{workload.partition(':')[0]}"), workload.endswith(":shared")
        results: dict[str, list[Figures]] = {profile: [] for profile in options.profiles.split(",")}
        for seed in map(int, options.seeds.split(",")):
            for profile, found in results.items():
                found.append(run(nodes, draw(rows, gpus, seed, shared=shared), profile, seed, shared=shared))
        for profile, found in results.items():
            mean = Figures(*map(statistics.mean, zip(*found, strict=True)))
            figures = f"{mean.allocated:8.2f}{mean.eight:14.1f}{mean.without:15.1f}{mean.cpu:12.2f}"
            print(f"{workload:18}{profile:10}{figures}", flush=True)
    return 0


def _amounts(cpu: int, memory: int, gpus: int) -> dict[str, str]:
    return {"cpu": f"{cpu}m", "memory": f"{memory}Mi"} | ({GPU: str(gpus)} if gpus else {})


def _dra(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


if __name__ == "__main__":
    sys.exit(main())
