"""The plugins by their names in scheduler.conf."""

from __future__ import annotations

import pkgutil
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.volcano.session.plugin import Plugin

_CLASSES: Final = {
    "binpack": "binpack:Binpack",
    "capacity": "capacity:Capacity",
    "cdp": "cdp:Cooldown",
    "conformance": "conformance:Conformance",
    "deviceshare": "deviceshare:DeviceShare",
    "drf": "drf:Drf",
    "gang": "gang:Gang",
    "leaststranded": "leaststranded:LeastStranded",
    "network-topology-aware": "network_topology:NetworkTopologyAware",
    "nodegroup": "nodegroup:NodeGroup",
    "nodeorder": "nodeorder:NodeOrder",
    "overcommit": "overcommit:Overcommit",
    "pdb": "pdb:Pdb",
    "predicates": "predicates:Predicates",
    "priority": "priority:Priority",
    "proportion": "proportion:Proportion",
    "resource-strategy-fit": "resource_strategy_fit:ResourceStrategyFit",
    "resourcequota": "resourcequota:NamespaceQuota",
    "sla": "sla:Sla",
    "task-topology": "task_topology:TaskTopology",
    "usage": "usage:Usage",
}


class _Registry(Mapping[str, "type[Plugin]"]):
    """Imports a plugin's module when the plugin is first looked up."""

    def __getitem__(self, name: str) -> type[Plugin]:
        plugin: type[Plugin] = pkgutil.resolve_name(f"{__package__}.{_CLASSES[name]}")
        return plugin

    def __iter__(self) -> Iterator[str]:
        return iter(_CLASSES)

    def __len__(self) -> int:
        return len(_CLASSES)

    def __or__(self, other: Mapping[str, type[Plugin]]) -> dict[str, type[Plugin]]:
        return {**self, **other}


PLUGINS: Final[Mapping[str, type[Plugin]]] = _Registry()
