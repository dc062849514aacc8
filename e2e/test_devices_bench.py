"""The device benchmark at a small size, and the negative control for its check of allocations."""

import json
import subprocess

import pytest

from e2e import tools
from e2e.perf.bench import BERTH, REPOSITORY


@pytest.mark.timeout(900)  # the programs may have to be built first
@pytest.mark.parametrize(
    ("scheduler", "violations"),
    [(BERTH, 0), ("{bench} wrong-scheduler --kubeconfig {kubeconfig} --scheduler-name berth", 20)],
)
def test_only_a_scheduler_that_allocates_passes(tmp_path, scheduler, violations):
    for name, path in tools.ensure(["bench", "etcd", "kube-apiserver"]).items():
        (tmp_path / name).symlink_to(path)
    bench, result = str(tmp_path / "bench"), tmp_path / "result.json"
    command = [bench, "run", f"--bin-dir={tmp_path}", f"--json={result}", "--workload=devices", "--settle=0s"]
    command += ["--nodes=5", "--pods=20", "--init-pods=0", "--scheduler-name=berth"]
    subprocess.run([*command, f"--scheduler={scheduler.replace('{bench}', bench)}"], cwd=REPOSITORY, check=False)
    run = json.loads(result.read_text())
    assert (run["bound"], run["n_violations"]) == (20, violations)
