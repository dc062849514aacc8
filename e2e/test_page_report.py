"""The first view of `berth simulate -o html` in Chromium: the verdict, and what it rests on."""

from __future__ import annotations

import asyncio
import contextlib
import io
import json
from typing import TYPE_CHECKING, Any

import msgspec
import pytest
from msgspec.structs import replace

from e2e.page.browser import Page, new_page
from e2e.page.data import HOSTILE
from e2e.page.shown import LOW_CONTRAST, NEXT_PAINT
from scheduler.cli.main import main
from scheduler.server.page.document import packed, report
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.outcomes import WorkloadOutcome
from scheduler.simulate.report_summary import FailedPods, summarize
from scheduler.simulate.verdict import CheckResult, Verdict
from tests.builders import node

if TYPE_CHECKING:
    from collections.abc import AsyncIterator
    from pathlib import Path

pytestmark = pytest.mark.asyncio(loop_scope="module")

NODES = [{"apiVersion": "v1", "kind": "Node", **node(name).capacity(cpu="4").document} for name in ("n1", "n2")]
OWNER = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "db", "uid": "db", "controller": True}
RUNNING = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "db-1", "labels": {"app": "db"}, "ownerReferences": [OWNER]},
    "spec": {"nodeName": "n1", "containers": [{"name": "c"}]},
    "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
}
BUDGET = {
    "apiVersion": "policy/v1",
    "kind": "PodDisruptionBudget",
    "metadata": {"name": "db"},
    "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}},
}
SCALER = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"}}


def deployment(name: str, replicas: int, **spec: Any) -> dict[str, Any]:
    template = {"spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "3"}}}]}}
    spec = {"replicas": replicas, "template": template, **spec}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


EVERYTHING = [RUNNING, BUDGET, SCALER, deployment("web", 3), deployment("held", 1, paused=True)]
DRAIN = ("--drain", "n1", "--fail-on", "pending", "--fail-on", "preemption")


def simulate(directory: Path, objects: list[dict[str, Any]], *flags: str) -> Path:
    """Write the report of a simulation on two nodes, and return its path."""
    source, file = directory / "cluster.json", directory / "report.html"
    source.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [*NODES, *objects]}))
    with io.TextIOWrapper(file.open("wb")) as out, contextlib.redirect_stdout(out):
        assert main(["simulate", "-f", str(source), *flags, "-o", "html"]) in (0, 1)
    return file


@contextlib.asynccontextmanager
async def shown(browser, file: Path, **options: Any) -> AsyncIterator[Page]:
    """Open a report. On exit, assert that the page had no errors or policy violations."""
    async with new_page(browser, offline=True, **options) as page:
        await page.goto(file.as_uri())
        await page.until("document.querySelector('.outcome')")
        yield page
        assert (page.problems, await page.violations()) == ([], [])


async def texts(page: Page, selector: str) -> list[str]:
    """Return the text of each visible match, on one line."""
    return [" ".join(text.split()) for text in await page.locator(f"{selector} >> visible=true").all_inner_texts()]


async def test_sections_come_in_order_of_importance(browser, tmp_path):
    async with shown(browser, await asyncio.to_thread(simulate, tmp_path, EVERYTHING, *DRAIN)) as page:
        await page.until("document.querySelector('.group')")
        assert await texts(page, "main h2") == [
            "✕ The end state has failures",
            "Failures",
            "Short of replicas",
            "Not simulated",
            "Notes",
            "What-if changes",
            "Waiting, by cause",
        ]
        failed, passed = await texts(page, ".checks li")
        assert failed.startswith("✕ Failed --fail-on pending: 2 pods without a node")
        assert passed == "✓ Passed --fail-on preemption"
        assert await texts(page, ".failures .badge") == ["✕ BlockedDrain", "✕ Unschedulable"]
        assert "Deployment default/web 1 3" in await texts(page, ".summary tbody tr")
        await page.click(".failures a")
        await page.until("document.querySelector('h1').textContent.includes('default/web')")


async def test_nothing_reads_as_fine_beside_a_blocked_drain(browser, tmp_path):
    async with shown(browser, await asyncio.to_thread(simulate, tmp_path, [RUNNING, BUDGET], "--drain", "n1")) as page:
        assert await texts(page, ".outcome.bad h2") == ["✕ The end state has failures"]
        assert (await texts(page, ".figure-box"))[0] == "1 failure"
        text = await page.text("main")
        assert "errors" not in text
        assert "every pod has a node" not in text


@pytest.mark.parametrize(
    ("objects", "flags", "headings"),
    [
        ([deployment("web", 2)], (), ["✓ The end state is fine", "Notes"]),
        ([SCALER], (), ["▲ No failures in what was simulated", "Not simulated"]),
        ([SCALER], ("--fail-on", "not-simulated"), ["✕ A check failed", "Not simulated"]),
        (
            [deployment("web", 1, paused=True)],
            (),
            ["▲ No failures, but replicas are missing", "Short of replicas", "Notes"],
        ),
    ],
    ids=["fine", "not simulated", "failed check", "short"],
)
async def test_only_sections_with_content_appear(browser, tmp_path, objects, flags, headings):
    async with shown(browser, await asyncio.to_thread(simulate, tmp_path, objects, *flags)) as page:
        assert await texts(page, "main h2") == headings


@pytest.mark.parametrize("theme", ["light", "dark"])
async def test_the_summary_is_legible_on_a_phone(browser, tmp_path, theme):
    file = await asyncio.to_thread(simulate, tmp_path, EVERYTHING, *DRAIN)
    async with shown(browser, file, color_scheme=theme, viewport={"width": 360, "height": 740}) as page:
        await page.until(f"document.documentElement.dataset.theme === '{theme}'")
        assert await page.evaluate("document.documentElement.scrollWidth") <= 360
        for tone in ("bad", "warn", "good"):
            await page.evaluate(f"document.querySelector('.outcome').className = 'outcome {tone}'")
            await page.evaluate(NEXT_PAINT)
            assert await page.evaluate(LOW_CONTRAST) == []


async def test_long_lists_expand_and_names_stay_text(browser, tmp_path):
    findings = [Finding(kind, HOSTILE, f"{HOSTILE} {number}") for kind in FindingKind for number in range(11)]
    verdict = Verdict(ok=False, summary=HOSTILE, checks=(CheckResult.of(HOSTILE, HOSTILE),))
    summary = summarize([], findings, [WorkloadOutcome(HOSTILE, 2, 1)] * 11, verdict=verdict, changes=[HOSTILE])
    summary = replace(summary, failed_pods=[FailedPods(HOSTILE, HOSTILE, [f"a/{HOSTILE}"])])
    answers = {"summary": summary, "pending": {"groups": []}, "overview": {}}
    file = tmp_path / "report.html"
    file.write_bytes(report("", {path: packed(msgspec.json.encode(each)) for path, each in answers.items()}).html)
    async with shown(browser, file) as page:
        assert len(await texts(page, ".failures li")) == len(await texts(page, "tbody tr")) == 10
        for _ in range(4):
            await page.click("text=Show all")
        assert len(await texts(page, ".failures li")) == len(summary.failures) + 1
        assert len(await texts(page, "tbody tr")) == 11
        assert all("onerror" in text for text in await texts(page, ".summary :is(li, tbody th)"))
        assert await page.locator("main :is(img, script)").count() == 0
        assert await page.evaluate("window.hacked === undefined")


async def test_a_lost_pod_counts_once_and_its_page_says_why(browser, tmp_path):
    bare = {**RUNNING, "metadata": {"name": "bare"}}
    async with shown(browser, await asyncio.to_thread(simulate, tmp_path, [bare], "--drain", "n1")) as page:
        assert await texts(page, ".failures .badge") == ["✕ LostPod"]
        assert (await texts(page, ".figure-box"))[0] == "1 failure"
        await page.evaluate("location.hash = '#/pod/default/bare'")
        await page.until("document.querySelector('.message')")
        assert await texts(page, ".title .badge") == ["✕ Lost"]
        assert "nothing recreates it" in await page.text(".message")


async def test_the_values_of_a_misspelt_label_come_before_the_suggestions(browser, tmp_path):
    typo = deployment("web", 1)
    typo["spec"]["template"]["spec"]["nodeSelector"] = {"kubernetes.io/hostname": "N1"}
    async with shown(browser, await asyncio.to_thread(simulate, tmp_path, [typo], "--max-reruns=1")) as page:
        await page.evaluate("location.hash = '#/pod/default/web-new-1'")
        await page.click("text=Why, and what would help?")
        await page.until("document.querySelector('.helps')")
        assert await texts(page, ".fresh .sentence + p") == [
            "No node has the label kubernetes.io/hostname=N1; its values are n1 (1 node) and n2 (1 node)"
        ]
        assert ["(not simulated)" in text for text in await texts(page, ".helps li")] == [False, True]
