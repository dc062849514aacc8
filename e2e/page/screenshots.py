"""Takes the documentation's screenshots: `python -m e2e.page.screenshots docs/images`.

They are taken with the fonts that this machine has for system-ui, or with the font named by --font.
"""

from __future__ import annotations

import argparse
import asyncio
from pathlib import Path

from e2e.page.browser import new_page, running_browser
from e2e.page.data import World
from e2e.page.serving import Api, serving
from e2e.page.shown import NEXT_PAINT, VIEWS

# Name, view, theme, width and height, scale, phone.
_SCREENSHOTS = (
    ("page-decision", "decision/400", "light", (1240, 1240), 1, False),
    ("page-cluster", "cluster", "dark", (1240, 900), 1, False),
    ("page-phone", "", "light", (390, 780), 1.5, True),
)


async def _take(folder: Path, font: str) -> None:
    async with running_browser() as browser, serving(Api(World())) as address:
        for name, view, theme, (width, height), scale, phone in _SCREENSHOTS:
            device = {"viewport": {"width": width, "height": height}, "device_scale_factor": scale, "is_mobile": phone}
            async with new_page(browser, color_scheme=theme, **device) as page:
                await page.goto(f"{address}#/{view}")
                await page.until(VIEWS[view])
                if font:
                    await page.evaluate(f"document.documentElement.style.setProperty('--sans', {page.quoted(font)})")
                    await page.press_keys("t", "t", "t")  # cycling the theme redraws each canvas
                await page.evaluate(f"document.fonts.ready.then(() => {NEXT_PAINT})")
                await page.screenshot(path=folder / f"{name}.png")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Take the documentation's screenshots.")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--font", default="", help="instead of system-ui")
    given = parser.parse_args()
    given.folder.mkdir(parents=True, exist_ok=True)
    asyncio.run(_take(given.folder, given.font))
