"""The report of `berth simulate --replay -o html` in Chromium."""

from __future__ import annotations

import asyncio
import contextlib
import io
import shutil
from pathlib import Path

import pytest

from e2e.page.browser import new_page
from e2e.page.shown import LOW_CONTRAST
from scheduler.cli.main import main

pytestmark = pytest.mark.asyncio(loop_scope="module")

EXAMPLE = Path(__file__).parents[1] / "docs/examples/replay"
MARKUP = "<img src=x onerror=alert(1)>&amp;"


def write_report(directory: Path) -> Path:
    """Replay the example and a pod that never starts, with markup in its name and in a configuration's."""
    jobs, file = directory / "jobs.csv", directory / "report.html"
    jobs.write_text(f"{(EXAMPLE / 'jobs.csv').read_text()}{MARKUP},0,1h,1,1,1Gi,9\n")
    configs = (EXAMPLE / "spread.yaml", shutil.copy(EXAMPLE / "pack.yaml", directory / MARKUP))
    flags = ["-f", str(EXAMPLE / "nodes.yaml"), "--replay", str(jobs), *(f"--config={each}" for each in configs)]
    with io.TextIOWrapper(file.open("wb")) as out, contextlib.redirect_stdout(out):
        assert main(["simulate", *flags, "-o", "html"]) == 0
    return file


@pytest.mark.parametrize(("scheme", "ground"), [("light", "rgb(245, 247, 249)"), ("dark", "rgb(13, 19, 26)")])
async def test_the_report_charts_each_side_and_shows_names_as_text(browser, tmp_path, scheme, ground):
    file = await asyncio.to_thread(write_report, tmp_path)
    async with new_page(browser, offline=True, color_scheme=scheme) as page:
        await page.goto(file.as_uri())
        assert "nvidia.com/gpu stranded" in await page.locator("figure h2").all_inner_texts()
        assert await page.locator("figure polyline").count() == 2 * await page.locator("figure").count() == 16
        assert MARKUP in await page.text(".legend")
        assert f"default/{MARKUP}" in await page.text("main")
        assert await page.locator("img, script").count() == 0
        assert await page.evaluate("getComputedStyle(document.documentElement).backgroundColor") == ground
        assert await page.evaluate(LOW_CONTRAST) == []
        await page.screenshot(path=tmp_path / "report.png", full_page=True)
        assert (page.problems, await page.violations()) == ([], [])
