"""The web UI's views of Volcano queues and pod groups."""

import pytest
from msgspec.structs import replace

from e2e.page.shown import LOW_CONTRAST, opened, small

pytestmark = pytest.mark.asyncio(loop_scope="module")

OVERFLOWING = "[...document.querySelectorAll('html, .scroll')].filter((e) => e.scrollWidth > e.clientWidth).length"


async def test_queues_lead_to_a_waiting_group_and_fit_a_phone(browser):
    world = small()
    async with opened(browser, world, viewport={"width": 390, "height": 780}) as page:
        assert "Volcano" not in await page.text("nav")
        overview = replace(world.overview(), volcano_scheduler="volcano")
        world.overview = lambda: overview
        await page.click("nav >> text=Volcano")
        await page.until("document.querySelector('.amounts')")
        assert (await page.text(".amounts tbody tr")).split() == ["cpu", "4", "2", "5", "4"]
        assert (await page.evaluate(OVERFLOWING), await page.evaluate(LOW_CONTRAST)) == (0, [])
        await page.click("text=ml/train")
        await page.until("document.querySelector('.helps')")
        assert "would exceed its capability" in await page.text("main")
        assert (await page.evaluate(OVERFLOWING), await page.evaluate(LOW_CONTRAST)) == (0, [])
