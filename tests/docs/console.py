"""Reads the `console` blocks of a page, and compares their output with a command's."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from markdown_it import MarkdownIt

ROOT = Path(__file__).resolve().parents[2]


class Step(NamedTuple):
    """A command of a page, and the output that the page shows for it."""

    command: str
    shown: str

    def matches(self, output: str) -> bool:
        """Return whether `output` is what the page shows.

        A line that is only `...` stands for any number of lines. Within a line, `...` stands for any text.
        """
        pattern = "".join(
            r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + r"\n"
            for line in self.shown.splitlines()
        )
        return re.fullmatch(pattern, "".join(f"{line.rstrip()}\n" for line in output.splitlines())) is not None


def section(page: str, heading: str) -> str:
    """Return the text under a second-level heading of a page in docs/."""
    return (ROOT / "docs" / page).read_text(encoding="utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]


def steps(page: str, heading: str = "") -> list[Step]:
    """Return the commands of a section, or of the whole page, in order."""
    text = section(page, heading) if heading else (ROOT / "docs" / page).read_text(encoding="utf-8")
    tokens = MarkdownIt().parse(text)
    blocks = "".join(token.content for token in tokens if token.info == "console")
    parts = re.split(r"^\$ ", re.sub(r"\\\n *", "", blocks), flags=re.MULTILINE)[1:]
    return [Step(*part.split("\n", 1)) for part in parts]


def shell_lines(page: Path) -> list[str]:
    """Return the lines of a page's indented code blocks, without their comments."""
    blocks = (token.content for token in MarkdownIt().parse(page.read_text("utf-8")) if token.type == "code_block")
    return [line.partition(" # ")[0].strip() for block in blocks for line in block.splitlines() if line]
