"""The arguments of resource-strategy-fit."""

import pytest

from scheduler.config.errors import ConfigError
from scheduler.config.volcano.load import parse_conf


def parse(arguments):
    return parse_conf(f"actions: allocate\ntiers: [plugins: [{{name: resource-strategy-fit, arguments: {arguments}}}]]")


def test_field_names_ignore_case_and_null_is_zero():
    conf = parse("{resourceStrategyFitWeight: null, resources: {cpu: {Type: MostAllocated, WEIGHT: 2.0}, pods: null}}")
    resources = {"cpu": {"type": "MostAllocated", "weight": 2}, "pods": {}}
    assert (conf.plugins[0].arguments, conf.warnings) == ({"resourceStrategyFitWeight": 0, "resources": resources}, ())


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("{resourceStrategyFitWeight: '2'}", 'Weight: Invalid value: "2": expected an integer, without quotes'),
        ("{resourceStrategyFitWeight: 1.0e+30}", "expected an integer"),
        ("{resources: [cpu]}", "resources: .* expected a mapping"),
        ("{resources: {cpu: MostAllocated}}", "resources.cpu: .* expected a mapping"),
        ("{resources: {cpu: {weight: true}}}", "expected an integer"),
        ("{sra: {enable: 'true'}}", "expected true or false, without quotes"),
        ("{sra: {resources: [a/b]}}", "expected a string"),
        ("{proportional: {resources: a/b, resourceProportion: {a/b.memory: 8Gi}}}", "expected a number"),
    ],
)
def test_what_ends_volcano_is_an_error(arguments, message):
    with pytest.raises(ConfigError, match=message):
        parse(arguments)


@pytest.mark.parametrize(
    ("arguments", "message", "result"),
    [
        ("{resourceStrategyFitWeight: -1}", "negative", {}),
        ("{resourceStrategyFitWeight: 2.5}", "the fraction of", {"resourceStrategyFitWeight": 2}),
        ("{resources: {'*/gpu': {}}}", "one * at its end", {"resources": {"*/gpu": {}}}),
        ("{resources: {cpu: {type: mostallocated}}}", 'did you mean "MostAllocated"', {"resources": {"cpu": {}}}),
        ("{resources: {cpu: {weight: 0}}}", "so 1 applies", {"resources": {"cpu": {}}}),
        ("{sra: {enable: true}}", "needs a positive weight", {"sra": {"enable": True}}),
        ("{sra: {resourceWeight: {a/b: 1}}}", "resourceWeight.a/b is ignored", {"sra": {"resourceWeight": {}}}),
    ],
)
def test_what_volcano_ignores_gives_a_warning(arguments, message, result):
    conf = parse(arguments)
    (warning,) = conf.warnings
    assert message in warning
    assert conf.plugins[0].arguments == result
