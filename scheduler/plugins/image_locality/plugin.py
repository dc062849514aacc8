"""ImageLocality: prefer nodes that have the pod's images, by their size and by how many nodes have them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.framework import names
from scheduler.framework.arithmetic import MAX_NODE_SCORE
from scheduler.framework.interface import ScorePlugin

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.api.objects import Pod
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Scores

NAME: Final = names.IMAGE_LOCALITY
MIB: Final = 1 << 20
MIN_THRESHOLD: Final = 23 * MIB
MAX_CONTAINER_THRESHOLD: Final = 1000 * MIB


def normalized_image_name(name: str) -> str:
    """Return the name with the tag ":latest" if it has neither tag nor digest."""
    return f"{name}:latest" if name.rfind(":") <= name.rfind("/") else name


def image_names(pod: Pod) -> tuple[str, ...]:
    """Return the images of init containers, containers and image volumes, each as often as it occurs."""
    spec = pod.spec
    images = [container.image for container in (*spec.init_containers, *spec.containers)]
    images += [volume.image.reference for volume in spec.volumes if volume.image is not None]
    return tuple(normalized_image_name(image) for image in images)


def images_of(shape: PodShape) -> tuple[str, ...]:
    """Return the image names of a shape."""
    known: tuple[str, ...] | None = shape.common.get(NAME)
    if known is None:
        known = shape.common[NAME] = image_names(shape.pod)
    return known


class ImageLocality(ScorePlugin):
    """Source: pkg/scheduler/framework/plugins/imagelocality/image_locality.go.

    A node's score depends on how many other nodes have the images. A change to those images therefore invalidates all
    cached scores through `epoch`, and other node updates invalidate none.
    """

    name = NAME
    explainer_path = "scheduler.plugins.image_locality.explain:ImageLocalityExplainer"
    sees_labels = False
    bounded = True

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return the number of nodes and the versions of the pod's images."""
        table = cycle.state.nodes
        states = table.images.states
        versions = []
        for image in images_of(cycle.shape):
            state = states.get(image)
            versions.append(state.version if state is not None else -1)
        return table.count, *versions

    def score_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the pod's images."""
        return images_of(cycle.shape)

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Score from 0 (at most 23 MiB in total) to 100 (1000 MiB per image, present on every node)."""
        images = images_of(cycle.shape)
        table = nodes.table
        sums = np.zeros(table.size, np.int64)
        for image in images:
            state = table.images.states.get(image)
            if state is not None:
                spread = float(len(state.rows)) / float(table.count)
                sums[state.indices()] += int(float(state.size) * spread)
        scores = np.zeros(len(nodes), np.int64)
        sums = sums[nodes.rows]
        above = (sums > MIN_THRESHOLD).nonzero()[0]  # usually few nodes have an application's image
        if len(above):
            upper = MAX_CONTAINER_THRESHOLD * len(images)
            scores[above] = MAX_NODE_SCORE * (np.minimum(sums[above], upper) - MIN_THRESHOLD) // (upper - MIN_THRESHOLD)
        return scores


def make(args: Any, handle: Handle) -> ImageLocality:
    """Create the plugin. It takes no arguments."""
    del args, handle
    return ImageLocality()
