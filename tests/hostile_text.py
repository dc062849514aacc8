"""Text that would control a terminal, and a detector for it."""

from __future__ import annotations

import unicodedata

HOSTILE = "é日😀\x1b]0;title\x07\r\x7f\x85\x9b\u202e\u2066\u2028\nFORGED"


def controls_in(text: str) -> set[str]:
    """Return the control characters other than newline and tab, according to the Unicode database."""
    bidi = {"LRE", "RLE", "LRO", "RLO", "PDF", "LRI", "RLI", "FSI", "PDI"}
    return {
        char
        for char in set(text) - {"\n", "\t"}
        if unicodedata.category(char) in {"Cc", "Cs", "Zl", "Zp"} or unicodedata.bidirectional(char) in bidi
    }
