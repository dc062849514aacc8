"""The command line of `berth shadow`. Its comparisons are tested on a real cluster."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from scheduler.cli.main import main
from scheduler.shadow.report import Outcome, Tally
from scheduler.shadow.service import ShadowService
from tests.shadow.test_report import observation


@pytest.mark.parametrize(
    ("flags", "said"),
    [
        (["--decisions", "0"], "argument --decisions: '0' is not a number from 1 up"),
        (["--decisions", "x"], "argument --decisions"),
        (["--fail-below", "101"], "argument --fail-below"),
        (["--for", "soon"], "argument --for"),
        (["-o", "yaml"], "argument -o/--output: invalid choice"),
    ],
)
def test_rejects_invalid_flags(flags: list[str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        main(["shadow", *flags])
    assert ended.value.code == 2
    assert said in capsys.readouterr().err


def test_reports_an_unknown_profile(tmp_path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "config.yaml"
    file.write_text("apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n")
    assert main(["shadow", "--config", str(file), "--scheduler-name", "nobody"]) == 2
    assert "--scheduler-name nobody: the configuration has no such profile; it has default-scheduler" in (
        capsys.readouterr().err
    )


def test_rejects_a_port_out_of_range(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["shadow", "--secure-port", "99999"]) == 2
    assert "--secure-port 99999 must be between 0 and 65535" in capsys.readouterr().err


def test_warns_about_feature_gates_before_connecting(capsys: pytest.CaptureFixture[str], tmp_path) -> None:
    assert main(["shadow", "--feature-gates=DRAAdminAccess=true", "--kubeconfig", str(tmp_path / "nowhere")]) == 2
    assert capsys.readouterr().err.startswith("berth: warning: setting GA feature gate.")


def test_kubeconfig_flag_applies_together_with_a_config_file(tmp_path, capsys: pytest.CaptureFixture[str]) -> None:
    """Unlike in kube-scheduler, the flag wins: the file's kubeconfig may exist only in the observed pod."""
    file = tmp_path / "config.yaml"
    file.write_text(
        "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
        "clientConnection: {kubeconfig: /in-the-pod/kubeconfig}\n"
    )
    assert main(["shadow", "--config", str(file), "--kubeconfig", str(tmp_path / "nowhere")]) == 2
    assert str(tmp_path / "nowhere") in capsys.readouterr().err


def test_reports_an_unknown_context(tmp_path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "kubeconfig"
    file.write_text("apiVersion: v1\nkind: Config\nclusters: []\ncontexts: []\nusers: []\n")
    assert main(["shadow", "--kubeconfig", str(file), "--context", "elsewhere"]) == 2
    assert "elsewhere" in capsys.readouterr().err


def test_reports_a_missing_kubeconfig(tmp_path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["shadow", "--kubeconfig", str(tmp_path / "nowhere")]) == 2
    assert "nowhere" in capsys.readouterr().err


@pytest.fixture
def tally(monkeypatch: pytest.MonkeyPatch) -> Tally:
    """The observations that the command will report, on a cluster with version skew."""
    counted = Tally(["other"])

    async def run(_service):
        return replace(counted.report(), version_warning="Version skew: 1.34")

    monkeypatch.setattr(ShadowService, "run", run)
    return counted


@pytest.mark.parametrize("flags", [[], ["--fail-below=0"], ["--fail-below=99", "-o", "json"]])
def test_fails_if_no_decision_was_seen(tally: Tally, flags: list[str], capsys) -> None:
    assert main(["shadow", *flags]) == 1
    assert "no decision of other was compared" in capsys.readouterr().err


@pytest.mark.parametrize(("threshold", "code"), [("29", 0), ("29.1", 1)])
def test_headline_and_threshold_use_exact_agreement(tally: Tally, threshold: str, code: int, capsys) -> None:
    for outcome in [Outcome.AGREED] * 29 + [Outcome.OTHER_ORDER] * 40 + [Outcome.SAMPLED] * 31:
        tally.add(observation(outcome))
    assert main(["shadow", "--fail-below", threshold]) == code
    output = capsys.readouterr().out
    assert output.startswith("29.00% of 100 decisions of other agree exactly")
    assert "Version skew: 1.34" in output
