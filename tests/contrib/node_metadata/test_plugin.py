"""NodeMetadata, in the situations of the original's tests and README."""

import pytest
from msgspec.structs import replace

from scheduler.config.features import FeatureGates
from scheduler.contrib.node_metadata import NodeMetadata, NodeMetadataArgs
from tests.builders import node, state
from tests.contrib.scoring import build, scores

NUMBER = NodeMetadataArgs("k", "Label", "Number", "Highest")
TIME = NodeMetadataArgs("k", "Annotation", "Timestamp", "Newest")
DAYS = [f"2026-01-0{day}T00:00:00Z" for day in (1, 2, 3)]


@pytest.mark.parametrize(
    ("args", "values", "expected"),
    [
        (NUMBER, ["100", "50", "0"], [100, 50, 1]),
        (replace(NUMBER, scoring_strategy="Lowest"), ["100", "50", "-0.9", None], [1, 50, 100, 0]),
        (NUMBER, ["5", "5.9", "five", "1__0", "NaN", "1e30"], [1, 1, 0, 0, 0, 0]),
        (NUMBER, ["0", "5_0", "0x19p2", "0x19"], [1, 50, 100, 0]),
        (TIME, [f"{year}-01-01T00:00:00Z" for year in ("0001", "1000", "8000", "9999")], [1, 1, 100, 100]),
        (replace(TIME, timestamp_format="15:04"), ["01:00", "02:00"], [1, 100]),
        (NUMBER, [None, None], [0, 0]),
        (TIME, [*DAYS, "soon"], [1, 50, 100, 0]),
        (replace(TIME, scoring_strategy="Oldest"), DAYS, [100, 50, 1]),
        (replace(TIME, timestamp_format="2006-01-02"), ["2026-01-01", "2026-02-01", DAYS[0]], [1, 100, 0]),
    ],
)
def test_scores(args, values, expected):
    field = "metadata.labels" if args.metadata_source == "Label" else "metadata.annotations"
    nodes = [node(f"n{i}").merge(field, {} if value is None else {"k": value}) for i, value in enumerate(values)]
    cluster = state(nodes)
    assert scores(build(NodeMetadata, cluster, args), cluster) == expected


@pytest.mark.parametrize(
    ("args", "field"),
    [
        (replace(NUMBER, metadata_key=""), "metadataKey"),
        (replace(NUMBER, metadata_source="Taint"), "metadataSource"),
        (replace(NUMBER, metadata_type="Text"), "metadataType"),
        (replace(NUMBER, scoring_strategy="Newest"), "scoringStrategy"),
    ],
)
def test_invalid_arguments(args, field):
    (error,) = args.validate("args", FeatureGates())
    assert f"args.{field}" in str(error)
