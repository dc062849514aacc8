"""Tracks the images on each node (pkg/scheduler/backend/cache/cache.go, addNodeImageStates)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt
from msgspec.structs import replace

if TYPE_CHECKING:
    from scheduler.api.objects import ContainerImage, Node


class ImageState:
    """An image's rows, and its size in bytes as first reported by a node.

    `version` is the table's version when the rows last changed. `entry` is the first node's status entry for it.
    """

    __slots__ = ("_indices", "entry", "rows", "size", "version")

    def __init__(self, size: int, entry: ContainerImage | None = None) -> None:
        self.size = size
        self.entry = entry
        self.rows: set[int] = set()
        self.version = 0
        self._indices: npt.NDArray[np.intp] | None = None

    def indices(self) -> npt.NDArray[np.intp]:
        """The rows as an array; read only."""
        if self._indices is None:
            self._indices = np.fromiter(self.rows, np.intp, len(self.rows))
        return self._indices

    def touch(self, version: int) -> None:
        """Note that the rows changed."""
        self.version = version
        self._indices = None


class ImageTable:
    """All images of the cluster by name. `version` increases with every change."""

    __slots__ = ("states", "version")

    def __init__(self) -> None:
        self.states: dict[str, ImageState] = {}
        self.version = 0

    def deduplicated(self, node: Node) -> Node:
        """Return an equal node that shares its image entries with the known nodes. They are most of a node's memory."""
        if not node.status.images:
            return node
        states, images = self.states, []
        for image in node.status.images:
            state = states.get(image.names[0]) if image.names else None
            entry = None if state is None else state.entry
            images.append(entry if entry is not None and entry == image else image)
        return replace(node, status=replace(node.status, images=tuple(images)))

    def add(self, row: int, node: Node) -> None:
        """Add a node's images."""
        if node.status.images:
            self.version += 1
        for image in node.status.images:
            for name in image.names:
                state = self.states.get(name)
                if state is None:
                    state = self.states[name] = ImageState(image.size_bytes, image)
                state.rows.add(row)
                state.touch(self.version)

    def remove(self, row: int, node: Node) -> None:
        """Remove a node's images. An image on no node is dropped, including its size."""
        if node.status.images:
            self.version += 1
        for image in node.status.images:
            for name in image.names:
                state = self.states.get(name)
                if state is not None:
                    state.rows.discard(row)
                    state.touch(self.version)
                    if not state.rows:
                        del self.states[name]
