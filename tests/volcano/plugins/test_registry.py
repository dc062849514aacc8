"""The registry and the conf's reader know the same plugins."""

from __future__ import annotations

from scheduler.config.volcano import catalog
from scheduler.volcano.plugins.registry import PLUGINS


def test_every_accepted_plugin_is_implemented():
    assert PLUGINS.keys() == catalog.PLUGINS.keys()
