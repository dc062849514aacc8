"""The thresholds and defaults for batching work during a burst of pods."""

from __future__ import annotations

from typing import Final

BUSY: Final = 160
"""The attempts per second that count as a burst. With fewer than two pods per batch, waiting gains nothing."""
ROUND: Final = 32
"""The target batch size. Larger batches add latency and save almost no more CPU."""
INTERVAL: Final = 0.0
"""The default maximum interval between batches, in seconds. Batches save CPU but add latency, so they are off."""
LONGEST: Final = 0.1
"""The longest allowed interval, in seconds. Watches are not read between batches."""
EVENT_DELAY: Final = 5.0
"""The maximum seconds that an event is delayed while the API server has many pods to bind."""
