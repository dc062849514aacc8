"""The ImageLocality plugin."""

from scheduler.plugins.image_locality.plugin import (
    MAX_CONTAINER_THRESHOLD,
    MIB,
    MIN_THRESHOLD,
    NAME,
    ImageLocality,
    image_names,
    images_of,
    make,
    normalized_image_name,
)

__all__ = [
    "MAX_CONTAINER_THRESHOLD",
    "MIB",
    "MIN_THRESHOLD",
    "NAME",
    "ImageLocality",
    "image_names",
    "images_of",
    "make",
    "normalized_image_name",
]
