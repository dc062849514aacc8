"""The plugins by their names in scheduler.conf."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.plugins.binpack import Binpack
from scheduler.volcano.plugins.capacity import Capacity
from scheduler.volcano.plugins.conformance import Conformance
from scheduler.volcano.plugins.drf import Drf
from scheduler.volcano.plugins.gang import Gang
from scheduler.volcano.plugins.leaststranded import LeastStranded
from scheduler.volcano.plugins.nodegroup import NodeGroup
from scheduler.volcano.plugins.nodeorder import NodeOrder
from scheduler.volcano.plugins.overcommit import Overcommit
from scheduler.volcano.plugins.pdb import Pdb
from scheduler.volcano.plugins.predicates import Predicates
from scheduler.volcano.plugins.priority import Priority
from scheduler.volcano.plugins.proportion import Proportion
from scheduler.volcano.plugins.resourcequota import NamespaceQuota
from scheduler.volcano.plugins.sla import Sla

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.volcano.session.plugin import Plugin

PLUGINS: Final[Mapping[str, type[Plugin]]] = {
    "binpack": Binpack,
    "capacity": Capacity,
    "conformance": Conformance,
    "drf": Drf,
    "gang": Gang,
    "leaststranded": LeastStranded,
    "nodegroup": NodeGroup,
    "nodeorder": NodeOrder,
    "overcommit": Overcommit,
    "pdb": Pdb,
    "predicates": Predicates,
    "priority": Priority,
    "proportion": Proportion,
    "resourcequota": NamespaceQuota,
    "sla": Sla,
}
