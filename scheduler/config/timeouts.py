"""Defaults of the flags that bound how long a fault can go unnoticed."""

from __future__ import annotations

from typing import Final

STALL_TIMEOUT: Final = 120.0
"""Seconds after which an unfinished attempt or a blocked event loop counts as stuck."""
RECONCILE_PERIOD: Final = 300.0
"""Seconds between two comparisons of the cache with the API server."""
YIELD_TIMEOUT: Final = 10.0
"""Seconds that a pod waits in total for other schedulers' pods that could take its room."""
RESERVATION_TIMEOUT: Final = 300.0
"""Seconds for which a node stays reserved for a pod or gang that is not bound."""
MAX_RESERVED_NODES: Final = 50
"""The percentage of the nodes that may be reserved at once."""
