"""The smoke suite on the local control plane. `make test-older` repeats this file on older API servers."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

import pytest

from e2e import smoke
from e2e.berth import Berth
from e2e.chart import CHART, configuration

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.chart import Helm
    from e2e.controlplane import ControlPlane

pytestmark = pytest.mark.timeout(300)


def test_berth_passes_with_the_roles_and_configuration_of_the_chart(complete_cluster: ControlPlane, helm: Helm):
    version = complete_cluster.api.get("/version")
    assert complete_cluster.options.kubernetes in ("", f"1.{version.get('emulationMinor', version['minor'])}")
    kubeconfig = f"--kubeconfig={complete_cluster.kubeconfig()}"
    helm("install", "berth", str(CHART), "--namespace=kube-system", kubeconfig)
    with Berth(complete_cluster, "--scheduler-profiles", config=configuration(helm.render())) as scheduler:
        assert smoke.main([kubeconfig]) == 0
        assert re.findall(r"^[EF]\d{4} .*", scheduler.log, re.MULTILINE) == []


def test_without_a_scheduler_the_suite_fails_and_cleans_up(complete_cluster: ControlPlane):
    with pytest.raises(smoke.SmokeError, match="Is the scheduler absent running"):
        smoke.run(complete_cluster.kubeconfig(), "absent", timeout=10)
    assert "berth-smoke" not in complete_cluster.kubectl("get", "priorityclasses,storageclasses")
    assert "berth-smoke" not in complete_cluster.kubectl("get", "namespaces", "--field-selector=status.phase=Active")


def test_a_missing_kubeconfig_is_reported(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert smoke.main(["--kubeconfig", str(tmp_path / "missing")]) == 1
    assert "missing: no such file" in capsys.readouterr().err
