"""The web UI's views of Volcano queues and pod groups."""

import asyncio

import pytest
from msgspec.structs import replace

from e2e.page.shown import LOW_CONTRAST, opened, small
from e2e.test_page_report import shown, simulate, texts
from tests.gangs.explain.inputs import FLAGS, KINDS, KUBERNETES, RACK, gang, node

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


@pytest.mark.parametrize("kind", KINDS)
async def test_a_report_leads_from_a_member_to_its_gang(browser, tmp_path, kind):
    racks = [node("a1", 2, "a"), node("b1", 2, "b")]
    members = gang(kind, "g", 3, cpu=2, in_one_rack=kind == KUBERNETES, nodeSelector={"kubernetes.io/os": "linux"})
    for one in racks:
        one["metadata"]["labels"]["kubernetes.io/os"] = "linux"
    file = await asyncio.to_thread(simulate, tmp_path, [*racks, *members], *FLAGS[kind])
    async with shown(browser, file, viewport={"width": 390, "height": 780}) as page:
        await page.evaluate("location.hash = '#/pod/default/g-2'")
        await page.click("text=Why, and what would help?")
        await page.until("document.querySelector('.helps')")
        assert "default/g cannot start: it needs 3 members" in await page.text("main")
        await page.click("main a >> text=/^default\\/g$/")
        await page.until(
            "document.querySelector('h1').textContent.includes('Pod group') && document.querySelector('.helps')"
        )
        assert any(text.startswith("adding") for text in await texts(page, ".helps li"))
        domains = [row[:8] for row in await texts(page, f"[aria-label='Room by {RACK}'] tbody tr")]
        assert domains == (["a 1 1 of", "b 1 1 of"] if kind == KUBERNETES else [])
        assert await page.evaluate(LOW_CONTRAST) == []
        assert await page.evaluate("document.documentElement.scrollWidth <= innerWidth")
