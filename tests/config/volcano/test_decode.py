"""Errors and warnings for a scheduler.conf."""

import pytest

from scheduler.config.errors import ConfigError
from scheduler.config.volcano import catalog
from scheduler.config.volcano.decode import decode_conf
from scheduler.config.volcano.load import parse_conf


def conf(*plugins, rest=""):
    return f"actions: allocate, preempt\ntiers: [{{plugins: [{', '.join(plugins)}]}}]\n{rest}"


def test_a_conf_round_trips():
    document = {
        "actions": "enqueue, allocate",
        "tiers": [
            {"plugins": [{"name": "gang", "enablePreemptable": False}]},
            {"plugins": [{"name": "binpack", "arguments": {"binpack.weight": 3}}]},
        ],
        "configurations": [{"name": "allocate", "arguments": {"predicateErrorCacheEnable": False}}],
    }
    result = decode_conf(document, "f")
    assert (result.to_document(), result.warnings) == (document, ())
    assert result.action_arguments("allocate") == {"predicateErrorCacheEnable": False}
    assert result.action_arguments("enqueue") == {}
    assert result.plugin("drf") is None


def test_every_unsupported_action_and_plugin_is_named_in_one_error():
    plugins = [{"name": name} for name in catalog.UNSUPPORTED_PLUGINS]
    with pytest.raises(ConfigError) as caught:
        decode_conf({"actions": ",".join(catalog.UNSUPPORTED_ACTIONS), "tiers": [{"plugins": plugins}]}, "f")
    named = [error.detail.split('"')[1] for error in caught.value.errors if "does not implement" in error.detail]
    assert named == [*catalog.UNSUPPORTED_ACTIONS, *catalog.UNSUPPORTED_PLUGINS]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "not a Volcano scheduler.conf"),
        ("tiers: []", "actions: Required value"),
        ("actions: [allocate]", "comma-separated string"),
        ("actions: alocate", 'unknown action "alocate", did you mean "allocate"'),
        ("actions: allocate,", 'unknown action ""'),
        ("actions: allocate\nactions: enqueue", "already set"),
        ("actions: allocate\ntiers: {plugins: []}", "tiers: .* expected a list"),
        (conf("gang"), "expected a mapping"),
        (conf("{name: [gang]}"), "expected a string"),
        (conf("{name: gang, arguments: [a]}"), "arguments: .* expected a mapping"),
        (conf("{name: gang, enableJobOrder: 'false'}"), "without quotes"),
        (conf("{name: drf, enableHierarchy: true}"), "hierarchical drf"),
        (conf("{name: deviceshare, arguments: {deviceshare.GPUExclusiveRules: [{a: b}]}}"), "Rules: .* exclusive GPUs"),
        (
            conf(rest="configurations: [{name: preempt, arguments: {enableTopologyAwarePreemption: 'true'}}]"),
            "topology-aware preemption",
        ),
    ],
)
def test_errors(text, message):
    with pytest.raises(ConfigError, match=message):
        parse_conf(text)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (conf("{name: binpack, enabledNodeOrder: false}"), 'did you mean "enableNodeOrder"'),
        (conf("{name: binpack, arguments: {binpack.weight: '2'}}"), '"2" is not an integer'),
        (conf("{name: binpack, arguments: {binpack.weight: 2.0}}"), "2.0 is not an integer"),
        (conf("{name: binpack, arguments: {binpack.wieght: 2}}"), 'did you mean "binpack.weight"'),
        (conf("{name: binpack, arguments: {binpack.resources.a/b: 2}}"), "binpack.resources.a/b is ignored"),
        (conf("{name: binpack}", "{name: Gang}"), 'no built-in plugin "Gang", did you mean "gang"'),
        (conf("{name: binpack}", rest="configuration: []"), 'did you mean "configurations"'),
        (conf("{name: binpack}", rest="configurations: [{name: shuffle}]"), '"shuffle" is not in actions'),
        (conf("{name: binpack}", rest="metrics: {type: prometheus}"), "metrics is ignored"),
    ],
)
def test_what_volcano_ignores_is_dropped_with_a_warning(text, message):
    result = parse_conf(text)
    (warning,) = result.warnings
    assert message in warning
    assert result == parse_conf(conf("{name: binpack}"))


def test_a_repeated_plugin_uses_the_last_arguments_and_a_repeated_action_the_first():
    rest = "configurations: [{name: allocate}, {name: allocate, arguments: {predicateErrorCacheEnable: false}}]"
    result = parse_conf(conf("{name: binpack}", "{name: binpack, arguments: {binpack.weight: 2}}", rest=rest))
    assert [option.arguments for option in result.plugins] == [{"binpack.weight": 2}] * 2
    assert result.action_arguments("allocate") == {}
    assert len(result.warnings) == 2


def test_an_argument_of_an_earlier_release_is_explained_without_a_hint():
    (warning,) = parse_conf(conf("{name: predicates, arguments: {predicate.GPUSharingEnable: true}}")).warnings
    assert warning.endswith("Volcano no longer reads it, and Berth lacks the older GPU sharing (volcano.sh/gpu-memory)")


def test_nested_arguments_are_checked_one_by_one():
    arguments = "{thresholds: {cpu: 70.5, mem: 70, CPUUsageAvg.5m: 9}, estimator: {be_cpu: much, be_mem: 1Gi}}"
    result = parse_conf(conf(f"{{name: usage, arguments: {arguments}}}", rest="metrics: {type: prometheus_adaptor}"))
    assert result.plugins[0].arguments == {"thresholds": {"mem": 70}, "estimator": {"be_mem": "1Gi"}}
    ignored = [warning.split()[1].partition("arguments.")[2] for warning in result.warnings]
    assert ignored == ["thresholds.CPUUsageAvg.5m", "thresholds.cpu", "estimator.be_cpu"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("{}", "needs the argument deviceshare.VGPUEnable"),
        ("{deviceshare.VGPUEnable: true, deviceshare.SchedulePolicy: pack}", '"pack" is not binpack or spread'),
    ],
)
def test_deviceshare_says_what_has_no_effect(arguments, message):
    (warning,) = parse_conf(conf(f"{{name: deviceshare, arguments: {arguments}}}")).warnings
    assert message in warning
