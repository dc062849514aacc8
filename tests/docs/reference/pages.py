"""The generated pages of docs/."""

from __future__ import annotations

from scheduler.cli.main import build_parser
from tests.docs.reference import commands, gates, metrics


def generate() -> dict[str, str]:
    """Return the text of each page, by its file name."""
    return {
        "reference-commands.md": commands.render(build_parser()),
        "reference-gates.md": gates.render(),
        "reference-metrics.md": metrics.render(),
    }
