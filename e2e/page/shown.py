"""Opens the web UI on a synthetic cluster, and defines the expressions that tests evaluate in it."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import TYPE_CHECKING, Any

from e2e.page.browser import Page, new_page
from e2e.page.data import World
from e2e.page.serving import Api, serving

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from playwright.async_api import Browser

VIEWS = {
    "": "document.querySelectorAll('.group').length === 4",
    "decisions": "document.querySelector('.decisions tbody tr')",
    "decision/400": "document.querySelector('.heat .grid-row')",
    "decision/399": "document.querySelector('.message')",
    "pod/ml/trainer-0": "document.querySelector('.history')",
    "cluster": "document.querySelector('.packing-canvas').height > 10 && document.querySelector('.grid-row')",
    "node/pool-a-0003": "document.querySelectorAll('.figure').length > 2 && document.querySelector('h2')",
}
"""For each view, a condition that is true once it has rendered."""
LOW_CONTRAST = (Path(__file__).parent / "contrast.js").read_text()
"""Texts with too little contrast."""
LONG_TIMERS = "[...window.timers.values()].filter((delay) => delay > 1000)"
"""The delays of pending timers that exceed one second."""
NEXT_PAINT = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"
HEAT_ROWS = """[...document.querySelectorAll('.heat .grid-row')]
  .sort((a, b) => a.dataset.row - b.dataset.row)
  .map((row) => [...row.children].map((cell) => cell.textContent))"""
"""The texts of the heat map's visible rows."""


class Opened:
    """An open page and the fake API behind it."""

    def __init__(self, page: Page, api: Api, address: str) -> None:
        self.page = page
        self.api = api
        self.address = address

    def __getattr__(self, name: str) -> Any:
        return getattr(self.page, name)

    async def show(self, view: str, ready: str = "") -> None:
        """Go to a view, as a link would."""
        await self.page.evaluate(f"location.hash = {Page.quoted('#/' + view)}")
        await self.page.until(ready or VIEWS[view])

    async def polled(self, times: int = 4) -> list[int]:
        """Wait for `times` more API requests, and return their statuses."""
        before = len(self.api.requests)
        while len(self.api.requests) < before + times:
            await self.page.evaluate(NEXT_PAINT)
        return [status for _, status in self.api.requests[before:]]

    async def focused(self) -> str:
        """Return the label of the focused element."""
        active = "document.activeElement"
        return str(await self.page.evaluate(f"{active}.getAttribute('aria-label') || {active}.textContent.trim()"))


@contextlib.asynccontextmanager
async def opened(
    browser: Browser, world: World, view: str = "", ready: str = "", **options: Any
) -> AsyncIterator[Opened]:
    """Open a view. On exit, assert that the page had no errors or policy violations."""
    api = Api(world)
    async with serving(api) as address, new_page(browser, **options) as page:
        await page.goto(f"{address}#/{view}")
        await page.until(ready or VIEWS[view])
        yield Opened(page, api, address)
        assert page.problems == [], page.problems
        assert await page.violations() == []


def small() -> World:
    """Return a small cluster."""
    return World(nodes=60, pods=600)
