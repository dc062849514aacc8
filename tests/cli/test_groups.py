"""`berth explain podgroup` and the choice of its source."""

from pathlib import Path

import pytest

from scheduler.cli.main import main
from tests.cli.test_explain import scheduler  # noqa: F401 (a fixture)
from tests.fakes.groups import FakeGroups, write_manifests


def test_explains_a_group_from_a_running_scheduler(scheduler, capsys):  # noqa: F811
    scheduler.pod_group = FakeGroups().pod_group
    assert main(["explain", "podgroup", "train", "-n", "ml"]) == 0
    assert capsys.readouterr().out.startswith("ml/train cannot start")


def test_a_group_in_files_follows_the_given_conf(tmp_path, capsys):
    command = ["explain", "pg", "g", "-f", write_manifests(tmp_path)]
    assert main(command) == 0
    out, err = capsys.readouterr()
    assert "raising spec.capability of queue q to cpu=3" in out
    assert "Assuming the default conf" in err
    conf = tmp_path / "scheduler.conf"
    conf.write_text("{actions: allocate, tiers: [{plugins: [{name: gang}]}]}")
    assert main([*command, "--volcano-conf", str(conf)]) == 0
    assert "default/g can start now" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["pg", "g", "--recorded"], "apply only to explain pod"),
        (["pod", "p", "-f", "x"], "--filename applies only"),
        (["pod", "p", "--volcano-conf", "x"], "--volcano-conf applies only"),
        (["pg", "g", "-f", "x", "--volcano-conf", "missing.conf"], "missing.conf"),
    ],
)
def test_rejects_invalid_flags(arguments, problem, capsys):
    assert main(["explain", *arguments]) == 2
    assert problem in capsys.readouterr().err


def test_files_pass_through_admission_and_controllers(tmp_path, capsys):
    (tmp_path / "in.yaml").write_text("""
{apiVersion: v1, kind: ResourceQuota, metadata: {name: no-pods, namespace: lab}, spec: {hard: {pods: 0}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: lab}
spec: {template: {spec: {containers: [{name: c}]}}}
""")
    example = Path(__file__).parents[2] / "docs" / "examples" / "volcano"
    assert main(["explain", "pg/train", "-f", str(example), "-f", str(tmp_path)]) == 0
    assert "exceeded quota: no-pods" in capsys.readouterr().err
