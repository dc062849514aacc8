"""Short chaos runs, and the same harness with a safeguard switched off."""

from __future__ import annotations

import gc
from typing import TYPE_CHECKING

import pytest

from e2e.chaos import checker, lost_room, tenant
from e2e.chaos.__main__ import main
from e2e.chaos.faults import KINDS, NEIGHBORS
from e2e.chaos.history import PREEMPTOR, RIVAL, Audit, Gang, Lease, Node, Pod, Write
from e2e.chaos.runner import Plan, count_faults, run

if TYPE_CHECKING:
    from pathlib import Path

pytestmark = [
    pytest.mark.alone,
    pytest.mark.timeout(900),
    pytest.mark.usefixtures("chaos_programs", "helm"),
    # asyncio can leak the proxy's sockets when a port closes during a handshake. Berth runs in other processes.
    pytest.mark.filterwarnings("ignore:unclosed:ResourceWarning"),
]


@pytest.fixture
def chaos_programs():
    """Have conftest.py build the control plane before the first test starts, and collect leaked sockets after each."""
    yield
    gc.collect()


def test_random_faults_cause_no_violation(tmp_path: Path):
    history = run(Plan(faults=30, seed=1, kinds=tuple(kind for kind in KINDS if kind not in NEIGHBORS)), tmp_path)
    assert checker.check(history) == [], f"logs and history: {tmp_path}"
    assert count_faults(history).total() >= 30
    assert len({record.holder for record in history if isinstance(record, Lease) and record.holder}) > 1
    assert any(isinstance(record, Write) and record.protocol == "HTTP/2" for record in history)
    bound = {record.gang for record in history if isinstance(record, Pod) and record.node}
    queues = {record.queue for record in history if isinstance(record, Gang) and record.name in bound}
    assert queues == {"train", "batch", "in-tree", "coscheduling", "vgpu"}
    assert any(isinstance(record, Pod) and record.driver and record.node for record in history)
    reserved = {record.name for record in history if isinstance(record, Node) and record.reservation}
    assert any(isinstance(record, Pod) and record.role == PREEMPTOR and record.node in reserved for record in history)
    assert [record for record in history if isinstance(record, Audit)][-1].gauges["pending"] == 0


def test_lost_room_and_a_misbehaving_tenant_cause_no_violation(tmp_path: Path):
    history = run(Plan(faults=len(NEIGHBORS), seed=1, kinds=NEIGHBORS), tmp_path)
    assert checker.check(history) == [], f"logs and history: {tmp_path}"
    assert any(isinstance(record, Audit) and set(record.misbehavior) == set(tenant.FAULTS) for record in history)
    shared = {record.node for record in history if isinstance(record, Pod) and record.node and not record.role}
    assert any(isinstance(record, Pod) and record.role == RIVAL and record.node in shared for record in history)


@pytest.mark.long
def test_the_run_fails_without_the_last_check_before_a_bind(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-bind-check", "--faults=12", f"--output={tmp_path}", "--kinds", *lost_room.FAULTS]) == 1
    assert f"{checker.ROOM_GONE}: berth-" in capsys.readouterr().out


@pytest.mark.long
def test_the_run_fails_if_preemptors_reserve_nothing(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-reservations", "--faults=50", "--kinds=request-429", f"--output={tmp_path}"]) == 1
    assert f"{checker.UNRESERVED_ROOM}: " in capsys.readouterr().out


@pytest.mark.long
def test_the_run_fails_if_taints_are_written_without_a_precondition(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-precondition", "--faults=5", "--kinds=taint-conflict", f"--output={tmp_path}"]) == 1
    assert f"{checker.LOST_TAINT}: " in capsys.readouterr().out


def test_the_run_fails_with_the_fence_switched_off(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-fence", "--faults=1", "--kinds=sigstop", f"--output={tmp_path}"]) == 1
    assert f"{checker.DEPOSED_WRITE}: berth-" in capsys.readouterr().out


@pytest.mark.long
def test_the_run_fails_if_devices_in_flight_count_as_free(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-holds", "--faults=10", "--kinds=claim-delayed", f"--output={tmp_path}"]) == 1
    assert f"{checker.DOUBLE_ALLOCATION}: " in capsys.readouterr().out


@pytest.mark.long
def test_the_run_fails_if_vgpu_shares_are_not_counted(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-ledger", "--faults=5", "--kinds=request-429", f"--output={tmp_path}"]) == 1
    assert f"{checker.DOUBLE_SHARE}: " in capsys.readouterr().out


@pytest.mark.long
def test_the_run_fails_if_members_are_scheduled_one_by_one(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["--no-groups", "--faults=5", "--kinds=extender-slow", "--recovery=15", f"--output={tmp_path}"]) == 1
    output = capsys.readouterr().out
    for kind in ("in-tree", "coscheduling"):
        assert f"{checker.BLOCKED_GANGS}: {kind}-" in output
