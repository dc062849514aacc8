"""All in-tree plugins by name (pkg/scheduler/framework/plugins/registry.go).

Entries are references, so a plugin is imported only when enabled and may live in any layer. A plugin names the type of
its arguments with `args="module:Type"`. kube-scheduler's own types are part of its configuration API, in `config/args`.
"""

from __future__ import annotations

from types import MappingProxyType
from typing import Final

from scheduler.framework.registration import Registration

_REGISTRATIONS: Final = (
    Registration("SchedulingGates", "scheduler.plugins.scheduling_gates:make"),
    Registration("PrioritySort", "scheduler.plugins.priority_sort:make"),
    Registration("NodeName", "scheduler.plugins.node_name:make"),
    Registration("NodeUnschedulable", "scheduler.plugins.node_unschedulable:make"),
    Registration("TaintToleration", "scheduler.plugins.taint_toleration:make"),
    Registration("NodeAffinity", "scheduler.plugins.node_affinity:make"),
    Registration("NodePorts", "scheduler.plugins.node_ports:make"),
    Registration("NodeResourcesFit", "scheduler.plugins.noderesources.fit:make"),
    Registration("VolumeRestrictions", "scheduler.plugins.volumerestrictions.plugin:make"),
    Registration("NodeVolumeLimits", "scheduler.plugins.nodevolumelimits.plugin:make"),
    Registration("VolumeBinding", "scheduler.plugins.volumebinding.plugin:make"),
    Registration("VolumeZone", "scheduler.plugins.volumezone.plugin:make"),
    Registration("PodTopologySpread", "scheduler.plugins.podtopologyspread.plugin:make"),
    Registration("InterPodAffinity", "scheduler.plugins.interpodaffinity.plugin:make"),
    Registration("DynamicResources", "scheduler.plugins.dynamic_resources:make"),
    Registration("DefaultPreemption", "scheduler.plugins.defaultpreemption.plugin:make"),
    Registration("NodeResourcesBalancedAllocation", "scheduler.plugins.noderesources.balanced_allocation:make"),
    Registration("ImageLocality", "scheduler.plugins.image_locality:make"),
    Registration("DefaultBinder", "scheduler.plugins.default_binder:make"),
    Registration("NodeDeclaredFeatures", "scheduler.plugins.node_declared_features:make"),
    Registration(
        "NodeOrder",
        "scheduler.volcano.nodes.score_plugin:NodeOrder",
        args="scheduler.volcano.nodes.scorer:NodeOrderArgs",
    ),
)

IN_TREE: Final = MappingProxyType({entry.name: entry for entry in _REGISTRATIONS})
