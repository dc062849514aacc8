"""The Volcano flags."""

import argparse

import pytest

from scheduler.config.volcano.flags import add_volcano_flags


def operator_mode(suffix):
    parser = argparse.ArgumentParser(exit_on_error=False)
    add_volcano_flags(parser)
    return parser.parse_args([f"--volcano-operator{suffix}"]).volcano_operator


def test_operator_takes_auto_or_a_boolean():
    assert [operator_mode(suffix) for suffix in ("", "=auto", "=False", "=1")] == ["true", "auto", "false", "true"]
    with pytest.raises(argparse.ArgumentError, match="expected auto, true or false"):
        operator_mode("=maybe")
