"""The default limits for recorded decisions."""

from __future__ import annotations

from typing import Final

RECORDS: Final = 10_000
BYTES: Final = 64 << 20
