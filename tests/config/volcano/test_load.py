"""Reading a scheduler.conf or its ConfigMap."""

import json

import pytest
import yaml

from scheduler.config.errors import ConfigError
from scheduler.config.volcano.load import DEFAULT_CONF, load_conf, parse_conf


@pytest.mark.parametrize("dump", [json.dumps, yaml.safe_dump])
@pytest.mark.parametrize(
    "data",
    [
        {"volcano-scheduler-ci.conf": "actions: shuffle", "volcano-scheduler.conf": DEFAULT_CONF},
        {"notes": "", "my.conf": DEFAULT_CONF},
        {"scheduler": DEFAULT_CONF},
    ],
)
def test_a_config_map_equals_the_conf_inside_it(dump, data):
    assert parse_conf(dump({"kind": "ConfigMap", "data": data})) == parse_conf(DEFAULT_CONF)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("kind: KubeSchedulerConfiguration", "found kind KubeSchedulerConfiguration"),
        ("kind: ConfigMap", "found no text"),
        ("kind: ConfigMap\ndata: {a.conf: x, b.conf: x}", "found a.conf, b.conf"),
        ("kind: ConfigMap\ndata: {a.conf: 'actions: x'}", r"f\[a.conf\]: actions: unknown action"),
    ],
)
def test_manifest_errors(text, message):
    with pytest.raises(ConfigError, match=message):
        parse_conf(text, "f")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_files_saved_on_windows(tmp_path, encoding):
    file = tmp_path / "scheduler.conf"
    file.write_text(DEFAULT_CONF, encoding=encoding, newline="\r\n")
    assert load_conf(file) == parse_conf(DEFAULT_CONF)
    assert not load_conf(file).warnings


def test_a_missing_file_is_named(tmp_path):
    with pytest.raises(ConfigError, match="absent: cannot be read"):
        load_conf(tmp_path / "absent")
