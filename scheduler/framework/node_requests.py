"""Chooses the waiting pods that ask autoscalers for nodes, when a quota would let only some of them run."""

from __future__ import annotations

import abc
import math
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.concurrency.suspension import with_checkpoints
from scheduler.framework.pod_reasons import Wait

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Mapping

    from scheduler.cache.pods import PodInfo

PATIENCE: Final = 900.0
"""Seconds for which a pod may ask in vain before others go first. Both autoscalers give a node that long to start."""

Admit = Callable[[Sequence["PodInfo"]], Wait | None]
"""Counts pods of one namespace or queue against a quota, all or none. Returns why it takes none, or None."""


class QuotaPlugin(abc.ABC):
    """A PreFilter plugin that enforces a limit which more nodes do not raise."""

    @abc.abstractmethod
    def new_admission(self) -> Admit:
        """Return a function that starts from the present usage, and remembers the pods that it has admitted."""


class Applicant(NamedTuple):
    """The waiting pods of a group, or one pod. The `gang` runs together or not at all, and the `extras` follow singly.

    `gated` says that the pods wait for Volcano's queue gate, so that those which have passed it keep their place.
    """

    key: str
    gang: Sequence[PodInfo]
    extras: Sequence[PodInfo]
    priority: int
    admit: Admit
    nominated: bool = False
    gated: bool = False

    @property
    def kind(self) -> Hashable:
        """A value that is equal for replicas, which need the same kind of node."""
        return (self.gang or self.extras)[0].shape.body


class Verdict(NamedTuple):
    """Why no pod of an applicant asks for a node, or else why single ones do not, by UID."""

    whole: Wait | None = None
    single: Mapping[str, Wait] = {}

    def of(self, uid: str) -> Wait | None:
        """Return why a pod does not ask, or None if it does."""
        return self.whole or self.single.get(uid)


ADMITTED: Final = Verdict()


class Turns:
    """Admits applicants by priority and age.

    No autoscaler may be able to provide the node that a pod asks for, and the pod would keep its share of the quota for
    ever. So after `PATIENCE`, it and its replicas go behind the others.
    """

    def __init__(self) -> None:
        self._asking: dict[str, tuple[float, Hashable]] = {}
        """For the first pod of each applicant that asks, by UID: since when, and the kind of pod."""
        self._passed_over: dict[Hashable, float] = {}

    def judge(self, applicants: Iterable[Applicant], now: float) -> dict[str, Verdict]:
        """Return the verdicts by key. `applicants` must be all that wait, and `now` a time in seconds."""
        applicants = list(applicants)
        started = {uid: since for uid, (since, _) in self._asking.items() if now - since < PATIENCE}
        self._passed_over |= {kind: now for uid, (_, kind) in self._asking.items() if uid not in started}
        if self._passed_over:
            kinds = {one.kind for one in applicants}
            self._passed_over = {kind: at for kind, at in self._passed_over.items() if kind in kinds}
        verdicts, self._asking = {}, {}
        for one in with_checkpoints(sorted(applicants, key=self._place)):
            verdict = verdicts[one.key] = _admit(one)
            for pod in () if verdict.whole else (*one.gang[:1], *one.extras):
                if pod.uid not in verdict.single:
                    self._asking[pod.uid] = started.get(pod.uid, now), one.kind
                    break
        return verdicts

    def _place(self, one: Applicant) -> tuple[bool, float, bool, int, float, str]:
        behind = self._passed_over.get(one.kind, -math.inf) if self._passed_over else 0.0
        return not one.nominated, behind, one.gated, -one.priority, (one.gang or one.extras)[0].created, one.key


def _admit(applicant: Applicant) -> Verdict:
    """Admit as much of an applicant as its quota takes after those that were admitted before."""
    if applicant.gang and (wait := applicant.admit(applicant.gang)):
        return Verdict(wait)
    refused = {pod.uid: wait for pod in applicant.extras if (wait := applicant.admit((pod,)))}
    return Verdict(None, refused) if refused else ADMITTED
