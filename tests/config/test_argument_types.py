"""Decoding and rendering of field types that only registered plugin arguments use."""

import enum
from typing import Annotated, Literal

import msgspec
import pytest
import yaml

from scheduler.config.args.base import PluginArgs
from scheduler.config.args.registry import ArgsRegistry
from scheduler.config.duration import Duration
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.config.render import to_yaml
from scheduler.config.types import API_VERSION, KIND


class Source(enum.Enum):
    LABEL = "Label"
    ANNOTATION = "Annotation"


class Resource(msgspec.Struct):
    name: str

    def __post_init__(self):
        if not self.name:
            raise ValueError("name is empty")


class Args(PluginArgs, frozen=True):
    least: int = msgspec.field(default=1, name="leastrequested.weight")
    mode: Literal["Least", "Most"] = "Least"
    source: Source = Source.LABEL
    percent: Annotated[int, msgspec.Meta(ge=0, le=100)] = 1
    margin: Annotated[float, msgspec.Meta(gt=0)] = 1.0
    key: Annotated[str, msgspec.Meta(min_length=1)] | None = None
    requests: dict[str, int | str] = msgspec.field(default_factory=dict)
    resources: list[Resource] = msgspec.field(default_factory=list)
    zones: frozenset[str] = frozenset()
    period: Duration = Duration()


def load(args):
    profile = {"plugins": {"score": {"enabled": [{"name": "A"}]}}, "pluginConfig": [{"name": "A", "args": args}]}
    document = {"apiVersion": API_VERSION, "kind": KIND, "profiles": [profile]}
    types = ArgsRegistry({"A": Args})
    return load_config(document, source="", known_plugins={"A"}, args=types, feature_gates=FeatureGates())


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("leastrequested.weight", 0),
        ("mode", "Most"),
        ("source", "Annotation"),
        ("margin", 0.123456789012),
        ("margin", 1e300),
        ("requests", {"cpu": "100m", "pods": 1}),
        ("resources", [{"name": "cpu"}]),
        ("zones", ["a", "b", "c"]),
        ("period", "30s"),
    ],
)
def test_a_value_is_rendered_as_given_and_loads_again(field, value):
    config = load({field: value})
    rendered = yaml.safe_load(to_yaml(config))["profiles"][0]["pluginConfig"][0]["args"]
    assert rendered[field] == value
    assert load(rendered) == config


@pytest.mark.parametrize(
    ("args", "message"),
    [
        ({"leastrequestd.weight": 1}, 'did you mean "leastrequested.weight"'),
        ({"mode": "least"}, 'args.mode: Unsupported value: "least": supported values: "Least", "Most"'),
        ({"source": "Field"}, 'args.source: Invalid value: "Field"'),
        ({"percent": 101}, "args.percent: Invalid value: 101: .*<= 100"),
        ({"margin": 0}, "args.margin: Invalid value: 0: .*> 0"),
        ({"key": ""}, "args.key: .*length >= 1"),
        ({"requests": {"cpu": True}}, "args.requests: Invalid value"),
        ({"resources": [{}]}, r"args.resources\[0\].name: Required value"),
        ({"resources": [{"name": 1}]}, r"args.resources\[0\].name: .* into string$"),
        ({"resources": [{"name": ""}]}, r"args.resources\[0\]: .*name is empty"),
        ({"resources": [{"name": "cpu", "x": 1}]}, r"unknown field .*args.resources\[0\].x"),
    ],
)
def test_an_invalid_value_is_reported_with_its_path(args, message):
    with pytest.raises(ConfigError, match=message):
        load(args)
