"""NodeMetadata scores nodes by a number or a time in a label or an annotation. Source: pkg/nodemetadata."""

from scheduler.contrib.node_metadata.plugin import NodeMetadata, NodeMetadataArgs

__all__ = ["NodeMetadata", "NodeMetadataArgs"]
