"""The section `metrics`."""

import pytest

from scheduler.config.errors import ConfigError
from scheduler.config.volcano.decode import decode_conf
from scheduler.config.volcano.load import parse_conf


def parse(metrics):
    return parse_conf(f"actions: allocate\ntiers: [plugins: [name: usage]]\nmetrics: {metrics}")


def test_a_source_is_printed_without_its_credentials():
    conf = parse("{type: prometheus, address: 'https://u:secret@p:9090', interval: 1m, tls.insecureSkipVerify: true}")
    shown = {"type": "prometheus", "address": "https://p:9090", "interval": "1m0s", "tls.insecureSkipVerify": "true"}
    assert (conf.to_document()["metrics"], conf.warnings) == (shown, ())
    assert conf.metrics.address.reveal() == "https://u:secret@p:9090"
    assert "secret" not in repr(conf)


def test_defaults_round_trip():
    conf = parse("{type: prometheus, address: 'http://p'}")
    assert (conf.metrics.interval.seconds, conf.metrics.verify) == (30, True)
    assert decode_conf(conf.to_document(), "f") == conf


@pytest.mark.parametrize(
    ("metrics", "message"),
    [
        ("{type: elasticsearch, elasticsearch: {password: secret}}", 'not implement .* source "elasticsearch"'),
        ("{type: prometheus_adaptor, elasticsearch: {password: secret}}", "metrics.elasticsearch: .* flat keys"),
        ("{type: prometheus, address: 'u:secret@p:9090'}", '"p:9090": must be an http'),
        ("{type: prometheus, address: 'http://p:port'}", "must be an http"),
        ("prometheus", "expected a mapping"),
    ],
)
def test_errors_quote_no_secret(metrics, message):
    with pytest.raises(ConfigError, match=message) as caught:
        parse(metrics)
    assert "secret" not in str(caught.value)


@pytest.mark.parametrize(
    ("metrics", "message", "has_source"),
    [
        ("null", "metrics.type is not set, so it has no load data", False),
        ("{type: prometheus_adapt}", 'did you mean "prometheus_adaptor"', False),
        ("{type: prometheus}", "metrics.address is not set", False),
        ("{type: prometheus_adaptor, interval: 30}", "30 is not a positive duration", True),
    ],
)
def test_warnings(metrics, message, has_source):
    conf = parse(metrics)
    (warning,) = conf.warnings
    assert message in warning
    assert (conf.metrics is not None) == has_source
