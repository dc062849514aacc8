"""All fuzz targets and their seed inputs, by name."""

from __future__ import annotations

from typing import Final

from e2e.fuzz import device_selectors, kernels, protocols, values

TARGETS: Final = {
    **values.TARGETS,
    **protocols.TARGETS,
    "device-selectors": device_selectors.device_selectors,
    "kernels": kernels.kernels,
}
SEEDS: Final = {
    **values.SEEDS,
    **protocols.SEEDS,
    "device-selectors": device_selectors.SEEDS,
    "kernels": [b"any bytes seed the argument generator"],
}
