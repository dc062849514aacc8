"""The names of plugins."""

from __future__ import annotations

from scheduler.config.plugins import IN_TREE_PLUGINS
from scheduler.framework import names


def test_every_plugin_of_kube_scheduler_has_a_name_here():
    known = {value for name, value in vars(names).items() if name.isupper()}
    assert known == IN_TREE_PLUGINS


def test_plugins_go_by_the_names_that_they_are_registered_under():
    assert names.NODE_RESOURCES_BALANCED_ALLOCATION == "NodeResourcesBalancedAllocation"
    assert names.INTER_POD_AFFINITY == "InterPodAffinity"
