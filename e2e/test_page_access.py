"""The web UI in Chromium: usable by keyboard, legible in both themes, and on a phone."""

from __future__ import annotations

import pytest

from e2e.page.data import World
from e2e.page.shown import HEAT_ROWS, LOW_CONTRAST, NEXT_PAINT, VIEWS, opened, small

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("view", VIEWS)
async def test_texts_stand_out_enough_in_both_themes(browser, view, theme):
    async with opened(browser, small(), view) as page:
        await page.emulate_media(color_scheme=theme)
        await page.until(f"document.documentElement.dataset.theme === '{theme}'")
        await page.evaluate(NEXT_PAINT)
        assert await page.evaluate(LOW_CONTRAST) == []


@pytest.mark.parametrize("view", VIEWS)
async def test_a_phone_shows_each_view_without_scrolling_sideways(browser, view):
    async with opened(browser, World(nodes=500, pods=5000), view, device_scale_factor=2, is_mobile=True) as page:
        await page.set_viewport_size({"width": 360, "height": 740})
        await page.evaluate(NEXT_PAINT)
        assert await page.evaluate("document.documentElement.scrollWidth") <= 360


@pytest.mark.parametrize("view", VIEWS)
async def test_everything_that_takes_focus_has_a_name(browser, view):
    async with opened(browser, small(), view) as page:
        tree = (await page.devtools.send("Accessibility.getFullAXTree"))["nodes"]
        roles = ("button", "link", "textbox", "searchbox", "grid", "radio", "combobox")
        nameless = [
            node["role"]["value"]
            for node in tree
            if not node["ignored"] and node["role"]["value"] in roles and not node.get("name", {}).get("value")
        ]
        assert nameless == []


async def test_the_tab_key_leads_through_the_page_in_the_order_that_is_seen(browser):
    async with opened(browser, small(), "decision/400") as page:
        order = []
        for _ in range(9):
            await page.press_keys("Tab")
            order.append(await page.focused())
        assert order[:8] == [
            "Skip to content",
            "Berth: the queue",
            "Queue",
            "Decisions",
            "Cluster",
            "Search/",
            "Colours: system default. Change",
            "Keys",
        ]
        assert await page.evaluate("getComputedStyle(document.activeElement).outlineStyle") == "solid"


async def test_keys_open_views_search_and_help(browser):
    async with opened(browser, small()) as page:
        await page.press_keys("3")
        await page.until(VIEWS["cluster"])
        assert await page.focused() == "Cluster"
        await page.press_keys("2")
        await page.until(VIEWS["decisions"])
        await page.press_keys("?")
        await page.until("document.querySelector('dialog.keys').open")
        await page.press_keys("Escape")
        await page.until("!document.querySelector('dialog.keys').open")
        await page.press_keys("t", "t")
        await page.until("document.documentElement.dataset.theme === 'dark'")
        await page.goto(f"{page.address}#/decisions")
        await page.reload()  # a new fragment alone loads nothing
        await page.until("document.documentElement.dataset.theme === 'dark'")


async def test_the_heat_map_is_walked_sorted_and_opened_by_keys(browser):
    async with opened(browser, small(), "decision/400") as page:
        await page.evaluate("document.querySelector('.heat .grid').focus()")
        await page.press_keys("ArrowRight", "ArrowRight", "ArrowRight")
        said = await page.text("#announce")
        assert "NodeAffinity" in said
        assert "raw" in said
        assert "normalized" in said
        await page.press_keys("ArrowUp", "Enter")
        await page.until("document.querySelector('[aria-sort=descending]')?.textContent.startsWith('NodeAffinity')")
        await page.evaluate(NEXT_PAINT)  # the rows follow the heading
        shown = [int(row[3]) for row in await page.evaluate(HEAT_ROWS)]
        assert shown == sorted(shown, reverse=True)
        await page.press_keys("Enter")
        await page.until("document.querySelector('[aria-sort=ascending]')?.textContent.startsWith('NodeAffinity')")
        await page.press_keys("Control+End")
        last = "document.getElementById(document.querySelector('.heat .grid').getAttribute('aria-activedescendant'))"
        assert await page.evaluate(
            f"Number({last}.parentElement.getAttribute('aria-rowindex'))"
        ) == await page.evaluate("Number(document.querySelector('.heat .grid').getAttribute('aria-rowcount'))")
        await page.press_keys("Home", "Enter")
        await page.until("location.hash.startsWith('#/node/')")


async def test_the_map_of_the_cluster_is_walked_by_keys(browser):
    async with opened(browser, small(), "cluster") as page:
        await page.evaluate("document.querySelector('.packing-canvas').focus()")
        first = await page.text("#announce")
        assert "requested" in first
        await page.press_keys("ArrowRight", "ArrowDown")
        assert await page.text("#announce") != first
        await page.press_keys("End", "Enter")
        await page.until("location.hash.startsWith('#/node/')")


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("width", [360, 1360])
async def test_the_search_is_legible_in_both_themes_at_any_width(browser, theme, width):
    async with opened(browser, small(), is_mobile=width < 500) as page:
        await page.emulate_media(color_scheme=theme)
        await page.set_viewport_size({"width": width, "height": 740})
        await page.press_keys("/")
        await page.keyboard.insert_text("a")
        await page.until("document.querySelectorAll('.found [role=option]').length > 10")
        await page.evaluate(NEXT_PAINT)
        assert await page.evaluate(LOW_CONTRAST) == []
        found = "document.querySelector('.found')"
        assert await page.evaluate(f"{found}.scrollWidth <= {found}.clientWidth")
        assert await page.evaluate("document.documentElement.scrollWidth") <= width


@pytest.mark.parametrize("view", VIEWS)
async def test_nothing_moves_by_itself(browser, view):
    async with opened(browser, small(), view) as page:
        assert await page.evaluate("document.getAnimations().length") == 0
        moving = "[...document.querySelectorAll('*')].map((element) => getComputedStyle(element))"
        assert await page.evaluate(f"{moving}.filter((style) => style.transitionDuration !== '0s').length") == 0
        assert await page.evaluate(f"{moving}.filter((style) => style.scrollBehavior !== 'auto').length") == 0
