"""Builds the Kubernetes profile that the arguments of Volcano's predicates plugin imply."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.config.args.inter_pod_affinity import InterPodAffinityArgs
from scheduler.config.args.node_affinity import NodeAffinityArgs
from scheduler.config.args.node_resources_fit import NodeResourcesFitArgs
from scheduler.config.args.pod_topology_spread import PodTopologySpreadArgs
from scheduler.config.args.volume_binding import VolumeBindingArgs
from scheduler.config.features import FeatureGates
from scheduler.config.volcano.types import Switch
from scheduler.framework import names
from scheduler.framework.interface import POINTS
from scheduler.framework.runtime.profile import Profile
from scheduler.plugins.dynamic_resources import DynamicResources
from scheduler.plugins.registry import IN_TREE

if TYPE_CHECKING:
    from scheduler.config.args.base import PluginArgs
    from scheduler.config.volcano.types import Arguments, PluginOption
    from scheduler.framework.handle import Handle

_VOLUME_WEIGHT: Final = "volumebinding.weight"
_VOLUME_SHAPE: Final = "volumebinding.shape"


def build_profile(predicates: PluginOption | None, handle: Handle, name: str, former: Profile | None = None) -> Profile:
    """Return the filters, Reserve, PreBind and Bind plugins. Raises ValueError for invalid arguments.

    Whatever the conf, it has NodeResourcesFit for the check before binding, and DynamicResources, so that no claim is
    ignored. Plugins of `former` with unchanged arguments are reused, since they may have work in flight.
    """
    arguments: dict[str, PluginArgs | None] = {}
    weights = {}
    if predicates is not None and predicates.enabled(Switch.PREDICATE):
        arguments = _filters(predicates.arguments)
        if names.VOLUME_BINDING in arguments and _scores_volumes(predicates.arguments):
            weights[names.VOLUME_BINDING] = predicates.arguments.get_int(_VOLUME_WEIGHT, 1)
    arguments[names.NODE_RESOURCES_FIT] = NodeResourcesFitArgs()
    arguments[names.DYNAMIC_RESOURCES] = arguments[names.DEFAULT_BINDER] = None
    plugins = {}
    for plugin, args in arguments.items():
        if former is not None and (plugin, args) in former.arguments.items():
            plugins[plugin] = former.plugins[plugin]
        elif plugin == names.DYNAMIC_RESOURCES:
            plugins[plugin] = DynamicResources(None, handle, for_groups=True)
        else:
            plugins[plugin] = IN_TREE[plugin](args, handle)
    points = {
        point: [plugin for plugin, instance in plugins.items() if isinstance(instance, POINTS[point])]
        for point in ("preFilter", "filter", "reserve", "preBind", "bind")
    }
    points["score"] = list(weights)
    profile = Profile(name, plugins=plugins, points=points, weights=weights, arguments=arguments)
    profile.remake = lambda state: build_profile(predicates, msgspec.structs.replace(handle, state=state), name)
    return profile


def _filters(arguments: Arguments) -> dict[str, PluginArgs | None]:
    """Return the enabled filters with their arguments, in Volcano's order."""
    optional = (
        ("NodeAffinity", names.NODE_AFFINITY, NodeAffinityArgs()),
        ("TaintToleration", names.TAINT_TOLERATION, None),
        ("NodePorts", names.NODE_PORTS, None),
        ("PodAffinity", names.INTER_POD_AFFINITY, InterPodAffinityArgs()),
        ("NodeVolumeLimits", names.NODE_VOLUME_LIMITS, None),
        ("VolumeZone", names.VOLUME_ZONE, None),
        ("PodTopologySpread", names.POD_TOPOLOGY_SPREAD, PodTopologySpreadArgs()),
        ("VolumeBinding", names.VOLUME_BINDING, _volume_binding_args(arguments)),
    )
    enabled = {name: args for key, name, args in optional if arguments.get_bool(f"predicate.{key}Enable", default=True)}
    return {names.NODE_UNSCHEDULABLE: None, **enabled}


def _scores_volumes(arguments: Arguments) -> bool:
    """Return whether the conf sets up storage scoring, whose feature gate is off by default in Volcano."""
    return _VOLUME_WEIGHT in arguments or _VOLUME_SHAPE in arguments


def _volume_binding_args(arguments: Arguments) -> VolumeBindingArgs:
    prefix, gates = "volumebinding.", FeatureGates()
    given = {key.removeprefix(prefix): value for key, value in arguments.items() if key.startswith(prefix)}
    try:
        args = msgspec.convert(given, VolumeBindingArgs).defaulted(gates)
    except msgspec.ValidationError as exc:
        raise ValueError(f"predicates: volumebinding: {exc}") from exc
    if errors := args.validate("volumebinding", gates):
        raise ValueError(f"predicates: {'; '.join(map(str, errors))}")
    return args
