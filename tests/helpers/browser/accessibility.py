"""Finds a page's faults by WCAG 2.2 AA, and what makes it scroll sideways."""

from __future__ import annotations

from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import Page

# Only the contrast depends on the palette, and it does not depend on the width.
LOOKS = ((320, "light"), (1280, "dark"))
AXE = """async () => (await axe.run(document, {
    resultTypes: ["violations"],
    runOnly: {type: "tag", values: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]},
})).violations.flatMap(({id, nodes}) => nodes.map(node => `${id}: ${node.target.join(" ")}: ${node.failureSummary}`))"""
# How far the page can be moved sideways, and what reaches furthest.
SIDEWAYS = """() => {
    const root = document.documentElement, over = root.scrollWidth - root.clientWidth;
    if (over <= 0) return null;
    const reaching = [...document.querySelectorAll("body *")].filter(
        e => e.getBoundingClientRect().right > root.clientWidth + 1);
    return `${over} px: ${reaching.slice(-3).map(e => e.outerHTML.slice(0, 120)).join(" | ")}`;
}"""


def faults(page: Page) -> list[str]:
    """Of the page as it is loaded, in both palettes and all widths."""
    found: dict[str, None] = {}
    page.wait_for_load_state()
    page.evaluate(AXE_SCRIPT)
    for width, scheme in LOOKS:
        page.set_viewport_size({"width": width, "height": 800})
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        found |= dict.fromkeys(f"{scheme}, {width} px: {fault}" for fault in page.evaluate(AXE))
    for width, font_size in ((320, 100), (640, 100), (1280, 100), (1280, 200)):
        page.set_viewport_size({"width": width, "height": 800})
        page.evaluate("size => { document.documentElement.style.fontSize = size }", f"{font_size}%")
        if over := page.evaluate(SIDEWAYS):
            found[f"at {width} px with letters at {font_size} % it scrolls sideways by {over}"] = None
    return list(found)
