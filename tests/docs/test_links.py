"""Relative links, anchors and backticked repository paths in the Markdown files exist, and the index is complete."""

from __future__ import annotations

import re
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import unquote, urlsplit

import pytest
from markdown_it import MarkdownIt

if TYPE_CHECKING:
    from collections.abc import Iterator

    from markdown_it.token import Token

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = ("charts", "deploy", "docs", "e2e", "scheduler", "tests", ".ci", ".github")
PAGES = sorted([*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))])


def parse(page: Path) -> list[Token]:
    return MarkdownIt().enable("table").parse(page.read_text(encoding="utf-8"))


def anchors(page: Path) -> Iterator[str]:
    """Yield the anchor that GitHub gives each heading."""
    tokens = parse(page)
    seen: Counter[str] = Counter()
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            text = "".join(child.content for child in tokens[index + 1].children or ())
            slug = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
            yield f"{slug}-{seen[slug]}" if seen[slug] else slug
            seen[slug] += 1


def link_targets(token: Token) -> list[str]:
    if token.type in {"html_block", "html_inline"}:
        return re.findall(r'(?:href|src)="([^"]+)"', token.content)
    return [str(token.attrs[name]) for name in ("href", "src") if name in token.attrs]


def is_broken_link(link: str, page: Path) -> bool:
    url = urlsplit(link)
    if url.scheme:
        return False
    target = page.parent / unquote(url.path) if url.path else page
    if not target.exists():
        return True
    return bool(url.fragment) and target.suffix == ".md" and unquote(url.fragment) not in anchors(target)


def is_missing_path(code: str, page: Path, root: Path) -> bool:
    """Return whether `code` looks like a source path but exists under neither the root, the package nor the page."""
    path = code.partition("::")[0]
    if not re.fullmatch(r"[\w.-]+/[\w./*-]*", path):
        return False
    first = path.split("/")[0]
    is_subpackage = path.endswith("/") and (root / "scheduler" / first).is_dir()
    if not (first in FOLDERS or is_subpackage or path.endswith(".py")):
        return False
    return not any(any(base.glob(path)) for base in (root, root / "scheduler", page.parent))


def broken_references(page: Path, root: Path) -> list[str]:
    tokens = [token for block in parse(page) for token in (block, *(block.children or ()))]
    broken = [link for link in links(page) if is_broken_link(link, page)]
    spans = [token.content for token in tokens if token.type == "code_inline"]
    return broken + [code for code in spans if is_missing_path(code, page, root)]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_references_exist(page: Path) -> None:
    assert broken_references(page, ROOT) == []


def links(page: Path) -> list[str]:
    return [link for block in parse(page) for token in (block, *(block.children or ())) for link in link_targets(token)]


def not_indexed_once(folder: Path) -> dict[str, int]:
    """Return the pages of `folder` that its README.md does not link exactly once, with their number of links."""
    counts = Counter(urlsplit(link).path for link in links(folder / "README.md"))
    names = {page.name for page in folder.glob("*.md")} - {"README.md"}
    return {name: counts[name] for name in names if counts[name] != 1}


def test_index_links_every_page_once() -> None:
    assert "install.md" in links(ROOT / "docs/README.md")
    assert not_indexed_once(ROOT / "docs") == {}


def test_index_checker_reports_missing_and_repeated_pages(tmp_path: Path) -> None:
    for name in ("once.md", "twice.md", "missing.md"):
        (tmp_path / name).touch()
    (tmp_path / "README.md").write_text("[a](once.md) [b](twice.md) [c](twice.md#part) `[d](missing.md)`")
    assert not_indexed_once(tmp_path) == {"twice.md": 2, "missing.md": 0}


def test_readme_links_the_sections_of_the_index() -> None:
    _title, *sections = anchors(ROOT / "docs/README.md")
    assert sections == ["start", "concepts", "tasks", "operate", "reference", "extend"]
    linked = [link for link in links(ROOT / "README.md") if link.startswith("docs/README.md#")]
    assert linked == [f"docs/README.md#{section}" for section in sections]


@pytest.mark.parametrize(
    ("template", "valid", "broken"),
    [
        ("[text]({})", "other.md", "gone.md"),
        ("[text]({})", "other.md#the---flag-option", "other.md#comment"),
        ("# Twice\n# Twice\n[text]({})", "#twice-1", "#twice-2"),
        ("| a |\n|---|\n| [text]({}) |", "scheduler/cache", "cache"),
        ("[text][name]\n\n[name]: {}", "https://example.com/gone.md", "gone.md"),
        ("![text]({})", "other.md", "gone.png"),
        ('<img src="{}">', "other.md", "gone.png"),
        ("`{}`", "scheduler/cache", "scheduler/gone"),
        ("`{}`", "cache/nodes.py::name", "cache/gone.py::name"),
        ("`{}`", "cache/*.py", "gone/*.py"),
        ("`{}`", "pods/binding", "docs/gone.md"),
        ("`{}`", "example.com/", "cache/gone/"),
    ],
)
def test_checker_reports_only_broken_references(tmp_path: Path, template: str, valid: str, broken: str) -> None:
    (tmp_path / "scheduler/cache").mkdir(parents=True)
    (tmp_path / "scheduler/cache/nodes.py").touch()
    (tmp_path / "other.md").write_text("## The `--flag` option?\n```\n# comment\n```\n")
    page = tmp_path / "page.md"
    page.write_text(template.format(valid))
    assert broken_references(page, tmp_path) == []
    page.write_text(template.format(broken))
    assert broken_references(page, tmp_path) == [broken]
