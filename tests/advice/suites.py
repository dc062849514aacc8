"""The families of generated cases. To add one, write its generator and appliers in a module, and list it here."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from tests.advice import devices, gang_appliers, gangs, pods
from tests.advice.appliers import APPLIERS
from tests.advice.case import pod_advice

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping
    from random import Random

    from tests.advice.appliers import Applier
    from tests.advice.case import Advice, Case, Json


class Suite(NamedTuple):
    """A generator, its share of the cases, the appliers by kind, and a function that finds the advice in an output."""

    name: str
    generate: Callable[[Random], Case]
    weight: int
    appliers: Mapping[str, Applier] = APPLIERS
    advice: Callable[[Case, Json], Iterable[Advice]] = pod_advice


SUITES = (
    Suite("pods", pods.pending_pods, 5),
    Suite("devices", devices.device_pods, 3),
    Suite("rollouts", pods.rollouts, 1),
    Suite("volumes", pods.volumes, 1),
    *(
        Suite(name, generate, 1, gang_appliers.APPLIERS, gangs.gang_advice)
        for name, generate in gangs.GENERATORS.items()
    ),
)
