"""Reloading a scheduler.conf."""

from unittest.mock import Mock

import pytest

from scheduler.config.volcano.load import parse_conf
from scheduler.operator.volcano_reload import ConfReload


def reload(*contents):
    """Return the actions of each applied conf, and the number of rejections."""
    applied, running = [], Mock()
    reloader = ConfReload("f", parse_conf("actions: allocate"), applied.append, running)
    for content in contents:
        reloader.reload(content)
    assert running.count_reload.call_count == len(applied)
    return [conf.actions for conf in applied], running.count_rejection.call_count


def test_only_a_changed_conf_is_applied():
    assert reload(b"actions: allocate # same", b"actions: enqueue", b"actions: enqueue") == ([("enqueue",)], 0)


@pytest.mark.parametrize("content", [b"", b"actions: [", b"actions: shuffle", b"\xff", b"actions: !!bool x"])
def test_an_invalid_file_is_rejected_and_the_next_is_applied(content, caplog):
    assert reload(content, b"actions: allocate") == ([("allocate",)], 1)
    assert "last good Volcano conf stays active" in caplog.text


def test_an_edit_that_is_ignored_gets_a_warning(caplog):
    reload(b"actions: allocate\ntier: []")
    assert "tier is ignored" in caplog.text
