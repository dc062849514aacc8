"""`berth page` in Chromium, through the real API server's port forward, with nothing but a user's kubeconfig."""

from __future__ import annotations

import asyncio
import os
import signal
import socket
import sys
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

import pytest

from e2e.barriers import wait_for_nodes
from e2e.berth import ROOT, Berth, configuration, placements, pod
from e2e.controlplane import wait_until
from e2e.forwarding import ForwardingNode
from e2e.page.browser import new_page
from e2e.test_explain import bind, explained, person  # noqa: F401 (a fixture)

if TYPE_CHECKING:
    from collections.abc import AsyncIterator
    from pathlib import Path

    from e2e.controlplane import ControlPlane

pytestmark = [pytest.mark.usefixtures("rights"), pytest.mark.asyncio(loop_scope="module")]


@asynccontextmanager
async def berth_page(kubeconfig: Path, *flags: str) -> AsyncIterator[str]:
    """The command at work; the address that it printed. It must end well when it is interrupted."""
    command = [sys.executable, "-m", "scheduler", "page", "--no-browser", f"--kubeconfig={kubeconfig}", *flags]
    process = await asyncio.create_subprocess_exec(
        *command,
        stdout=asyncio.subprocess.PIPE,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        # Tests that a shell runs in the background have been told to ignore it, and would hand that on.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    assert process.stdout is not None
    address = (await process.stdout.readline()).decode().strip()
    try:
        yield address
    finally:
        process.send_signal(signal.SIGINT)
        assert await process.wait() == 0


async def test_the_page_shows_what_the_scheduler_did_with_a_users_rights(
    control_plane: ControlPlane,
    explained: Berth,  # noqa: F811
    emptied: str,
    nodes: list[str],
    browser: str,
) -> None:
    wait_for_nodes(control_plane, nodes[0], "berth")
    control_plane.api.create(pod("web-1", emptied))
    control_plane.api.create(pod("big-1", emptied, cpu="900"))
    wait_until("web-1 to be bound", lambda: placements(control_plane, emptied).get("web-1"))
    placed = placements(control_plane, emptied)["web-1"]
    bind(control_plane, person("jane"))
    async with berth_page(control_plane.kubeconfig("jane")) as address, new_page(browser) as page:
        await page.goto(f"{address}#/decisions")
        await page.until("document.querySelectorAll('.decisions tbody tr').length >= 2")
        await page.evaluate(f"location.hash = '#/pod/{emptied}/web-1'")
        await page.until(f"document.querySelector('.facts')?.innerText.includes('{placed}')")
        await page.until("document.querySelector('.recorded .sentence')")
        await page.evaluate(f"location.hash = '#/pod/{emptied}/big-1'")
        await page.until("document.querySelector('h1').textContent.includes('big-1')")
        await page.click(".help button")
        await page.until("document.querySelector('.helps')?.innerText.includes('CPU')")
        await page.evaluate("location.hash = '#/'")
        await page.until(f"document.querySelector('.groups')?.innerText.includes('{emptied}/big-1')")
        await page.evaluate("location.hash = '#/cluster'")
        await page.until(f"document.querySelector('.grid-body')?.innerText.includes('{placed}')")
        await page.press_keys("/")
        await page.keyboard.insert_text("eb-1")
        await page.until(f"document.querySelector('.found')?.innerText.includes('on {placed}')")
        overview = await page.evaluate("fetch('explain/v1/overview').then((response) => response.json())")
        assert overview["clusterVersion"] == overview["kubernetesVersion"]
        assert await page.evaluate("document.getElementById('skew').hidden")
        assert page.problems == []
        assert await page.violations() == []


@pytest.mark.usefixtures("kubelet_stand_in")
async def test_the_page_reports_a_failover_and_recovers(
    control_plane: ControlPlane, emptied: str, nodes: list[str], browser: str
) -> None:
    admin = control_plane.kubeconfig()
    election = {"leaderElect": True, "resourceName": "berth", "resourceNamespace": emptied, "retryPeriod": "500ms"}
    config = configuration(leaderElection=election, profiles=[{"schedulerName": "failover"}])
    rows = "document.querySelector('.decisions tbody')?.innerText"
    with (
        ForwardingNode(control_plane, "failover") as node,
        Berth(control_plane, name="page-old", config=config, kubeconfig=admin) as old,
    ):
        wait_until("a leader", lambda: "Scheduling pods of" in old.log, timeout=60)
        with Berth(control_plane, name="page-new", config=config, kubeconfig=admin) as new:
            # Both processes have this host's name, so the Lease leads to berth-0 for as long as that pod exists.
            for name, replica in (("berth-0", old), ("berth-1", new)):
                node.stand_for(emptied, name, replica.port, hostname=socket.gethostname())
            # Both leaders record their first attempt with the same number, result and node.
            selector = {"kubernetes.io/hostname": nodes[0]}
            control_plane.api.create(pod("before", emptied, scheduler="failover", nodeSelector=selector))
            async with berth_page(admin, f"--scheduler-namespace={emptied}") as address, new_page(browser) as page:
                await page.goto(f"{address}#/decisions")
                await page.until(f"{rows}.includes('before')")
                assert old.stop() == 0
                await page.until("document.querySelector('main').innerText.includes('no leader responded')")
                assert (await page.text(".state")).startswith("no response")
                control_plane.api.create(pod("after", emptied, scheduler="failover", nodeSelector=selector))
                wait_until("the new leader to bind", lambda: placements(control_plane, emptied)["after"])
                control_plane.api.delete(f"/api/v1/namespaces/{emptied}/pods/berth-0", grace=0)
                await page.until(f"{rows}.includes('after') && !{rows}.includes('before')")
                assert await page.text(".state") == "live"
                assert "no leader responded" not in await page.text("main")
                assert all("503" in problem for problem in page.problems), page.problems
