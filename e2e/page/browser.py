"""Playwright on the system's Chromium, with the checks and shortcuts that the web UI's tests share."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
from typing import TYPE_CHECKING, Any

from playwright.async_api import TimeoutError as PlaywrightTimeoutError
from playwright.async_api import async_playwright

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from playwright import async_api
    from playwright.async_api import Browser, CDPSession, ConsoleMessage

_NAMES = ("chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome")
# Runs before the document's scripts. It records violations of the content security policy, makes timers fire
# `speedup` times as fast, and lists the delays of pending timers in `timers`.
_INIT_SCRIPT = """
window.violations = [];
window.speedup = 20;
window.timers = new Map();
const setTimer = window.setTimeout;
const clearTimer = window.clearTimeout;
window.setTimeout = (call, delay = 0, ...rest) => {
  const id = setTimer(() => { window.timers.delete(id); call(...rest); }, delay / window.speedup);
  window.timers.set(id, delay);
  return id;
};
window.clearTimeout = (id) => { window.timers.delete(id); clearTimer(id); };
document.addEventListener("securitypolicyviolation", (event) => {
  window.violations.push(`${event.effectiveDirective}: ${event.blockedURI} ${event.sample}`);
});
"""


class BrowserError(RuntimeError):
    """Chromium is not installed."""


def find_browser() -> str:
    """Return the path of Chromium: $CHROMIUM, or one on PATH. Raises BrowserError."""
    if explicit := os.environ.get("CHROMIUM"):
        if not os.access(explicit, os.X_OK):
            raise BrowserError(f"$CHROMIUM is {explicit}, which can't be run")
        return explicit
    for name in _NAMES:
        if found := shutil.which(name):
            return found
    raise BrowserError(
        "Chromium was not found: install it (Debian and Ubuntu: apt-get install chromium), "
        "or set CHROMIUM to the path of a Chromium or Chrome"
    )


@contextlib.asynccontextmanager
async def running_browser() -> AsyncIterator[Browser]:
    """Launch the system's Chromium, headless and with an empty profile. No browser is downloaded."""
    sandbox = os.geteuid() != 0  # Chromium cannot use its sandbox as root
    async with (
        async_playwright() as playwright,
        await playwright.chromium.launch(
            executable_path=find_browser(), chromium_sandbox=sandbox, args=["--disable-gpu", "--disable-quic"]
        ) as browser,
    ):
        yield browser


class Page:
    """A Playwright page that records its errors and requests. Other attributes are those of the Playwright page."""

    def __init__(self, page: async_api.Page, devtools: CDPSession) -> None:
        self._page = page
        self.devtools = devtools
        self.problems: list[str] = []
        self.requests: list[str] = []
        page.on("pageerror", lambda error: self.problems.append(error.stack or error.message))
        page.on("console", self._on_console)
        # Playwright's own request event omits favicons.
        devtools.on("Network.requestWillBeSent", lambda event: self.requests.append(event["request"]["url"]))

    def __getattr__(self, name: str) -> Any:
        return getattr(self._page, name)

    async def until(self, condition: str, seconds: float = 30) -> None:
        """Wait until a JavaScript expression is true; an exception counts as false. Raises AssertionError."""
        try:
            await self._page.wait_for_function(
                f"() => {{ try {{ return Boolean({condition}); }} catch {{ return false; }} }}", timeout=seconds * 1000
            )
        except PlaywrightTimeoutError as exc:
            body = (await self.text("body"))[:2000]
            raise AssertionError(f"timed out waiting for {condition}\nproblems: {self.problems}\n{body}") from exc

    async def text(self, selector: str) -> str:
        """Return the rendered text of the first matching element, or "" if there is none."""
        return await self._page.evaluate("(selector) => document.querySelector(selector)?.innerText ?? ''", selector)

    async def press_keys(self, *keys: str) -> None:
        """Press keys in order."""
        for key in keys:
            await self._page.keyboard.press(key)

    async def metrics(self) -> dict[str, float]:
        """Collect garbage, then return Chromium's counters, such as Nodes and LayoutCount."""
        await self._page.request_gc()
        return {item["name"]: item["value"] for item in (await self.devtools.send("Performance.getMetrics"))["metrics"]}

    async def violations(self) -> list[str]:
        """Return the violations of the content security policy."""
        return await self._page.evaluate("window.violations")

    @staticmethod
    def quoted(text: str) -> str:
        """Return `text` as a JavaScript literal."""
        return json.dumps(text)

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type == "error":
            self.problems.append(f"{message.text} {message.location['url']}")


@contextlib.asynccontextmanager
async def new_page(browser: Browser, **options: Any) -> AsyncIterator[Page]:
    """Open a page in a new browser context. `options` are those of `Browser.new_context`."""
    options.setdefault("viewport", {"width": 1360, "height": 900})
    async with await browser.new_context(**options) as context:
        await context.add_init_script(_INIT_SCRIPT)
        page = await context.new_page()
        devtools = await context.new_cdp_session(page)
        for domain in ("Network", "Performance"):
            await devtools.send(f"{domain}.enable")
        yield Page(page, devtools)
