"""The `--make-room` command that `berth explain` prints runs as printed."""

from __future__ import annotations

import asyncio
import json
import shlex
from typing import TYPE_CHECKING

import pytest

from scheduler.cli.main import main
from tests.simulate.plans.objects import GANGS, HALF_FULL, cluster_of, gang, pending, template
from tests.simulate.plans.test_consolidation import Object, write
from tests.simulate.plans.test_room_devices import SCATTERED

if TYPE_CHECKING:
    from tests.cli.runs import Run


CLAIMED = [
    pending("big", 0, spec={"resourceClaims": [{"name": "gpu", "resourceClaimName": "big"}]}),
    template("big", 4) | {"kind": "ResourceClaim", "spec": template("big", 4)["spec"]["spec"]},
]


def offered(capsys: pytest.CaptureFixture[str], *arguments: str) -> list[str]:
    """Run `berth explain`, and return the arguments of the `berth simulate` that it offers."""
    assert main(["explain", *arguments]) == 0
    return shlex.split(capsys.readouterr().out.partition("make room for it:\n  berth simulate ")[2])


def plan_by(run: Run, arguments: list[str]) -> str:
    assert arguments
    assert run(*arguments, "-o", "json") == 0, run.err
    return str(json.loads(run.out)["summary"])


@pytest.mark.parametrize("kind", GANGS)
def test_a_waiting_gang_gets_a_command(run: Run, capsys: pytest.CaptureFixture[str], kind: str) -> None:
    assert "fits after 2 moves" in plan_by(
        run, offered(capsys, "podgroup", "g", "-f", write(run, [*HALF_FULL, *gang(kind)]))
    )


@pytest.mark.parametrize("kind", GANGS)
@pytest.mark.parametrize("spec", [{}, {"nodeSelector": {"no": "such"}}])
def test_other_gangs_get_none(run: Run, capsys: pytest.CaptureFixture[str], kind: str, spec: Object) -> None:
    assert not offered(capsys, "podgroup", "g", "-f", write(run, [*HALF_FULL, *gang(kind, 1, spec)]))


@pytest.mark.parametrize(
    ("objects", "name", "count"),
    [
        ([*HALF_FULL, pending("big", 8)], "big", 1),
        ([*SCATTERED, *CLAIMED], "big", 1),
        *(([*HALF_FULL, *gang(kind)], "m1", 2) for kind in GANGS),
    ],
)
async def test_a_pending_pod_gets_a_command(
    run: Run, capsys: pytest.CaptureFixture[str], objects: list[Object], name: str, count: int
) -> None:
    async with cluster_of(run, objects) as kubeconfig:
        flags = ("--from-cluster", "--kubeconfig", kubeconfig)
        arguments = await asyncio.to_thread(offered, capsys, "pod", f"default/{name}", *flags)
        assert f"fits after {count} move" in await asyncio.to_thread(plan_by, run, arguments)
