"""All fuzz targets and their seed inputs, by name."""

from __future__ import annotations

from typing import Final

from e2e.fuzz import kernels, protocols, values

TARGETS: Final = {**values.TARGETS, **protocols.TARGETS, "kernels": kernels.kernels}
SEEDS: Final = {**values.SEEDS, **protocols.SEEDS, "kernels": [b"any bytes seed the argument generator"]}
