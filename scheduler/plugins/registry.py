"""All in-tree plugins by name (pkg/scheduler/framework/plugins/registry.go).

Entries are references, so a plugin is imported only when enabled and may live in any layer. A plugin names the type of
its arguments with `args="module:Type"`. kube-scheduler's own types are part of its configuration API, in `config/args`.
A name that release 0.1.0 left free is `replaceable`, because somebody's installed plugin may have it.
"""

from __future__ import annotations

from types import MappingProxyType
from typing import Final

from scheduler.framework.registration import Registration


def _contrib(name: str, module: str, *, has_args: bool = True) -> Registration:
    """Register a plugin in `contrib`. Its module has a class of that name, and one for its arguments."""
    path = f"scheduler.contrib.{module}:{name}"
    return Registration(name, path, args=f"{path}Args" if has_args else None, replaceable=True)


_REGISTRATIONS: Final = (
    Registration("SchedulingGates", "scheduler.plugins.scheduling_gates:make"),
    Registration("PrioritySort", "scheduler.plugins.priority_sort:make"),
    Registration("NodeName", "scheduler.plugins.node_name:make"),
    Registration("NodeUnschedulable", "scheduler.plugins.node_unschedulable:make"),
    Registration("TaintToleration", "scheduler.plugins.taint_toleration:make"),
    Registration("NodeAffinity", "scheduler.plugins.node_affinity:make"),
    Registration("NodePorts", "scheduler.plugins.node_ports:make"),
    Registration(
        "NodeResourcesFit",
        "scheduler.plugins.noderesources.fit:make",
        variants=(("TopologyAwareWorkloadScheduling", "scheduler.gangs.fit:PlacementFit"),),
    ),
    Registration("VolumeRestrictions", "scheduler.plugins.volumerestrictions.plugin:make"),
    Registration("NodeVolumeLimits", "scheduler.plugins.nodevolumelimits.plugin:make"),
    Registration("VolumeBinding", "scheduler.plugins.volumebinding.plugin:make"),
    Registration("VolumeZone", "scheduler.plugins.volumezone.plugin:make"),
    Registration("PodTopologySpread", "scheduler.plugins.podtopologyspread.plugin:make"),
    Registration("InterPodAffinity", "scheduler.plugins.interpodaffinity.plugin:make"),
    Registration("DynamicResources", "scheduler.plugins.dynamic_resources:make"),
    Registration(
        "DefaultPreemption",
        "scheduler.plugins.defaultpreemption.plugin:make",
        variants=(("GenericWorkload", "scheduler.gangs.preemption:GroupPreemption"),),
    ),
    Registration("NodeResourcesBalancedAllocation", "scheduler.plugins.noderesources.balanced_allocation:make"),
    Registration("ImageLocality", "scheduler.plugins.image_locality:make"),
    Registration("DefaultBinder", "scheduler.plugins.default_binder:make"),
    Registration("NodeDeclaredFeatures", "scheduler.plugins.node_declared_features:make"),
    Registration(
        "NodeOrder",
        "scheduler.volcano.nodes.score_plugin:NodeOrder",
        args="scheduler.volcano.nodes.scorer:NodeOrderArgs",
        replaceable=True,
    ),
    Registration("GangScheduling", "scheduler.plugins.gang_scheduling:make", replaceable=True),
    Registration("TopologyPlacementGenerator", "scheduler.plugins.topology_placement:make", replaceable=True),
    Registration("PodGroupPodsCount", "scheduler.plugins.pod_group_pods_count:make", replaceable=True),
    _contrib("Coscheduling", "coscheduling"),
    _contrib("CapacityScheduling", "capacity_scheduling", has_args=False),
    _contrib("PreemptionToleration", "preemption_toleration"),
    _contrib("NodeResourcesAllocatable", "node_resources_allocatable"),
    _contrib("NodeMetadata", "node_metadata"),
    _contrib("PodState", "pod_state", has_args=False),
    _contrib("QOSSort", "qos_sort", has_args=False),
    _contrib("TargetLoadPacking", "trimaran"),
    _contrib("LoadVariationRiskBalancing", "trimaran"),
    _contrib("NodeResourceTopologyMatch", "node_resource_topology"),
    _contrib("LeastStranded", "least_stranded", has_args=False),
)

IN_TREE: Final = MappingProxyType({entry.name: entry for entry in _REGISTRATIONS})
