"""The NodeMetadata plugin and its arguments."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final, Self

import msgspec
import numpy as np

from scheduler import sdk
from scheduler.contrib.node_metadata.layout import Layout
from scheduler.contrib.node_metadata.number import parse_number
from scheduler.contrib.scaling import min_max

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable

_INVALID: Final = -(2**63)
"""The raw score of a node whose value is missing or unreadable."""
_RFC3339: Final = "2006-01-02T15:04:05Z07:00"
_MAX_AGE: Final = 2**63 // 10**9
"""The seconds, about 292 years, at which a Go duration saturates."""
_STRATEGIES: Final = {"Number": ("Highest", "Lowest"), "Timestamp": ("Newest", "Oldest")}


class NodeMetadataArgs(sdk.PluginArgs, frozen=True):
    """Where the value is, how to read it, and which end is preferred."""

    metadata_key: str = ""
    metadata_source: str = ""
    metadata_type: str = ""
    scoring_strategy: str = ""
    timestamp_format: str = ""

    def defaulted(self, gates: sdk.FeatureGates) -> Self:
        """Read timestamps as RFC 3339 unless a layout is given."""
        del gates
        needs_layout = self.metadata_type == "Timestamp" and not self.timestamp_format
        return msgspec.structs.replace(self, timestamp_format=_RFC3339) if needs_layout else self

    def validate(self, path: str, gates: sdk.FeatureGates) -> list[sdk.FieldError]:
        """Check that all fields are set and fit together."""
        del gates
        errors = [] if self.metadata_key else [sdk.invalid(f"{path}.metadataKey", "", "metadataKey cannot be empty")]
        strategies = _STRATEGIES.get(self.metadata_type) or (*_STRATEGIES["Number"], *_STRATEGIES["Timestamp"])
        for field, value, allowed in (
            ("metadataSource", self.metadata_source, ("Label", "Annotation")),
            ("metadataType", self.metadata_type, tuple(_STRATEGIES)),
            ("scoringStrategy", self.scoring_strategy, strategies),
        ):
            if value not in allowed:
                errors.append(sdk.invalid(f"{path}.{field}", value, f"must be {' or '.join(allowed)}"))
        return errors


class NodeMetadata(sdk.ScorePlugin, sdk.ScoreExplainer):
    """Scores valid values from 1 to 100, and other nodes 0."""

    name = "NodeMetadata"
    depends = sdk.Change.LABELS | sdk.Change.ANNOTATIONS
    sees_labels = False
    normalizes = True
    bounded = True

    def __init__(self, args: NodeMetadataArgs, handle: sdk.Handle) -> None:
        del handle
        self._args = args
        self._read = _time_reader(args.timestamp_format) if args.metadata_type == "Timestamp" else parse_number
        self._sign = 1 if args.scoring_strategy in ("Highest", "Newest") else -1

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Return each node's value. A time is scored as such rather than as an age, so it can be cached."""
        del cycle
        return np.array([self._score(nodes.table.objects[row]) for row in nodes.indices.tolist()], np.int64)

    def score_key(self, cycle: sdk.Cycle) -> Hashable:
        """Share the scores among all pods."""
        del cycle
        return ()

    def normalize(self, cycle: sdk.Cycle, scores: sdk.Scores) -> sdk.Scores:
        """Scale the valid scores to 1..100."""
        del cycle
        return _normalize(scores)

    def normalizer(self, cycle: sdk.Cycle) -> Callable[[sdk.Scores], sdk.Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return _normalize

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Give both nodes' values."""
        parts = []
        for row, raw in zip(pair.rows, pair.raw, strict=True):
            node = pair.state.nodes.node(row)
            value = self._value(node)
            text = "missing" if value is None else "invalid" if raw == _INVALID else value
            parts.append(f"{text} on {node.metadata.name}")
        return f"{self._args.metadata_key} is {' and '.join(parts)}"

    def _value(self, node: sdk.Node) -> str | None:
        values = node.metadata.labels if self._args.metadata_source == "Label" else node.metadata.annotations
        return values.get(self._args.metadata_key)

    def _score(self, node: sdk.Node | None) -> int:
        value = None if node is None else self._value(node)
        try:
            return _INVALID if value is None else self._read(value) * self._sign
        except ValueError:
            return _INVALID


def _time_reader(text: str) -> Callable[[str], int]:
    """Return a parser whose times are at most `_MAX_AGE` from now. Times without a year keep their order instead."""
    layout, now = Layout(text), int(time.time())
    if not layout.has_year:
        return layout.parse
    return lambda value: min(max(layout.parse(value), now - _MAX_AGE), now + _MAX_AGE)


def _normalize(scores: sdk.Scores) -> sdk.Scores:
    normalized, valid = np.zeros(len(scores), np.int64), scores != _INVALID
    normalized[valid] = min_max(scores[valid], 1)
    return normalized
