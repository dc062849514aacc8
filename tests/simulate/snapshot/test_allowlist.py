"""The allowlist covers the strings that decisions depend on."""

from __future__ import annotations

from scheduler.api.csi_migration import _PLUGINS
from scheduler.simulate.snapshot.allowlist import KEYS, KINDS, WORDS
from scheduler.simulate.workloads import API_VERSIONS


def test_has_the_names_of_migrated_volume_plugins() -> None:
    assert {name for each in _PLUGINS for name in (each.plugin, each.driver)} <= WORDS
    assert {each.topology for each in _PLUGINS if each.topology} <= KEYS


def test_has_the_workload_kinds() -> None:
    assert set(API_VERSIONS) <= KINDS
    assert set(API_VERSIONS.values()) <= WORDS
