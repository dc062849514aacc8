"""The production and status-update benchmarks, and the sizing benchmark, at a small size."""

import json
import subprocess

import pytest

from e2e import tools
from e2e.perf import sizing
from e2e.perf.bench import BERTH, REPOSITORY


@pytest.mark.timeout(900)  # the programs may have to be built first
@pytest.mark.parametrize(("workload", "bound", "updates"), [("production", 20, 0), ("status-updates", 0, 20)])
def test_a_run_completes_and_reports_cpu_per_pod_or_update(tmp_path, workload, bound, updates):
    for name, path in tools.ensure(["bench", "etcd", "kube-apiserver"]).items():
        (tmp_path / name).symlink_to(path)
    result = tmp_path / "result.json"
    command = [str(tmp_path / "bench"), "run", f"--bin-dir={tmp_path}", f"--json={result}", f"--workload={workload}"]
    command += ["--settle=0s", "--nodes=5", "--pods=20", "--apps=7", "--scheduler-name=berth", f"--scheduler={BERTH}"]
    subprocess.run(command, cwd=REPOSITORY, check=True)
    run = json.loads(result.read_text())
    assert (run["complete"], run["bound"], run.get("updates", 0), run["n_violations"]) == (True, bound, updates, 0)
    assert run["scheduler_cpu_ms_per_pod"] == pytest.approx(1000 * run["scheduler_cpu"]["total_s"] / 20)


def test_the_sizing_cluster_keeps_its_size_and_records_each_decision():
    cluster = sizing.Cluster(sizing.Size(nodes=6, pods=30, applications=10))
    cluster.sync()
    for number in range(40):
        cluster.replace(number)
    state = cluster.bench.state
    assert (len(state.nodes), len(state.pods), len(state.assumed), len(cluster.bench.store)) == (6, 30, 0, 40)
    assert len({pod.shape.body for pod in state.pods}) == 10


def test_sizing_prints_a_line_for_each_size(capsys):
    assert sizing.main(["--size", "6:30:10", "--pairs", "3"]) == 0
    _, line = capsys.readouterr().out.splitlines()
    nodes, pods, applications, imported, synced, peak, *_ = map(float, line.split())
    assert (nodes, pods, applications) == (6, 30, 10)
    assert 0 < imported <= synced <= peak


@pytest.mark.parametrize("size", ["5", "5:0:1", "a:b:c", "1:2:3:4"])
def test_a_malformed_size_is_rejected(size, capsys):
    with pytest.raises(SystemExit):
        sizing.main(["--size", size])
    assert "is not NODES:PODS:APPLICATIONS" in capsys.readouterr().err
