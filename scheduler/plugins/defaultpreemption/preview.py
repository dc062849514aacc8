"""The result of a preemption dry run that evicts nothing."""

from __future__ import annotations

from collections.abc import Mapping  # noqa: TC003 - msgspec resolves annotations at run time

import msgspec

from scheduler.framework.interface import Eviction  # noqa: TC001 - likewise
from scheduler.framework.status import Status  # noqa: TC001 - likewise
from scheduler.plugins.defaultpreemption.choice import Cost  # noqa: TC001 - likewise


class PreemptionPreview(msgspec.Struct, frozen=True, kw_only=True):
    """The predicted result of a preemption attempt.

    - `message`: the message that kube-scheduler would report.
    - `ineligible`: why the pod may not preempt now. If set, the fields below are empty.
    - `might_help`: the number of nodes where an eviction could change the result.
    - `tried`: how many of those were tried before there were enough candidates.
    - `candidates`: the candidates and their costs, cheapest first. A real attempt breaks ties at random.
    - `refused`: the number of tried nodes that were rejected, by status.
    - `errors`: the error messages of the dry run.
    - `cleared`: by candidate node, the pods ("namespace/name") that would lose their nomination to it.
    """

    message: str
    ineligible: str = ""
    might_help: int = 0
    tried: int = 0
    candidates: tuple[tuple[Cost, Eviction], ...] = ()
    refused: Mapping[Status, int] = {}
    errors: tuple[str, ...] = ()
    cleared: Mapping[str, tuple[str, ...]] = {}
