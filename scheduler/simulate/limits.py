"""Size limits of a simulation's input. Kubernetes supports 5,000 nodes and 150,000 pods."""

from __future__ import annotations

from typing import Final

MAX_REPLICAS: Final = 200_000
"""The maximum number of pods in one workload."""
MAX_CREATED_PODS: Final = 500_000
"""The maximum number of pods that all workloads and changes create together."""
DEFAULT_FILL_PODS: Final = 10_000
"""The number of pods that `--fill` schedules one at a time unless it is asked for more."""
MAX_ROLES: Final = 50_000
"""The maximum number of roles, such as a JobSet's Jobs, that all objects of described kinds have together."""
MAX_TEMPLATE_BYTES: Final = 1 << 28
"""The maximum size of the pod templates of those roles, as JSON."""
MAX_ADDED_NODES: Final = 20_000
"""The maximum number of nodes that all changes add together."""
MAX_UNPACKED_BYTES: Final = 1 << 30
"""The maximum size of an unpacked snapshot, or of the manifests in an archive."""
MAX_UNPACKED_VALUES: Final = 40_000_000
"""The maximum number of JSON values in them, counted by commas."""
MAX_ARCHIVE_BYTES: Final = 32 << 30
"""The maximum size of an unpacked tar archive, including the logs and other files that are skipped."""
MAX_ARCHIVE_FILES: Final = 1_000_000
"""The maximum number of files in an archive."""


def over_limit(count: int, limit: int, what: str) -> str:
    """Return an error message if `count` of `what` (a plural noun) exceeds `limit`, or ""."""
    return f"{count:,} {what} exceed the limit of {limit:,}" if count > limit else ""
