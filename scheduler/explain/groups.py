"""The interface through which each kind of gang is explained, and the lookup of a scheduler's explainers."""

from __future__ import annotations

import abc
import math
import time
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from msgspec.structs import asdict

from scheduler.api.times import format_time
from scheduler.explain.views import Decision, Evaluation, Help, Summary, WhyNot
from scheduler.framework.explain.wording import listed

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group_scheduler import GroupScheduler
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.steps import Steps
    from scheduler.explain.views import GroupExplanation

SCHEDULED: Final = "Scheduled"
ADMITTED: Final = "Admitted"
PIPELINED: Final = "Pipelined"
UNSCHEDULABLE: Final = "Unschedulable"
"""The results of a `GroupExplanation`. The last two are also states of `Members`, like the following."""
PLACED: Final = "Placed"
FITS: Final = "Fits"
GATED: Final = "Gated"
NOT_TRIED: Final = "NotTried"

MAX_DRY_RUNS: Final = 100
LIVE_SECONDS: Final = 5.0
LOCAL_SECONDS: Final = 60.0
"""The time for a search for suggestions in a running scheduler, and in a command."""


class GroupOptions(NamedTuple):
    """The arguments of a `GangExplainer`."""

    clock: Callable[[], float] = time.time
    seconds: float = LOCAL_SECONDS
    dry_runs: int = MAX_DRY_RUNS
    replay: bool = False


class AmbiguousGroupError(LookupError):
    """PodGroups of several API groups have the requested name."""

    def __init__(self, key: str, api_groups: Iterable[str]) -> None:
        self.api_groups = sorted(api_groups)
        super().__init__(f"{key} names a PodGroup in each of {listed(self.api_groups)}")


class GangExplainer(abc.ABC):
    """Explains the groups of one group scheduler, by namespace/name, with dry runs of the code that decides.

    Run each step between attempts. `seconds` and `dry_runs` limit a search for suggestions. `replay` is for a
    simulation that has not run: the pods that precede a gang in the queue are then placed first in every dry run.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        runner: GroupScheduler,
        clock: Callable[[], float] = time.time,
        seconds: float = math.inf,
        *,
        dry_runs: int = MAX_DRY_RUNS,
        replay: bool = False,
    ) -> None:
        self.api_group = runner.api_group
        self.options = GroupOptions(clock, seconds, dry_runs, replay)
        self.confirm: Callable[[Sequence[Any]], bool | None] | None = None
        """If set, it gets the changes of each suggestion, and returns whether they hold, or None if it cannot tell."""
        self._scheduler = scheduler
        self._state = scheduler.state

    @abc.abstractmethod
    def group_of(self, pod: PodInfo) -> str:
        """Return the group that a pod belongs to, or ""."""

    @abc.abstractmethod
    def explains(self, pod: PodInfo) -> bool:
        """Return whether `evaluate` applies to the pod."""

    @abc.abstractmethod
    def owns(self, key: str) -> bool:
        """Return whether the group is known to be this scheduler's."""

    @abc.abstractmethod
    def waiting(self) -> Mapping[str, Sequence[PodInfo]]:
        """Return the members that are not bound yet, for each group that waits or has any."""

    @abc.abstractmethod
    def group(self, key: str, *, advise: bool = True) -> Steps[GroupExplanation | None]:
        """Explain a group, with suggestions if `advise` is set. Return None if it is unknown."""

    @abc.abstractmethod
    def evaluate(self, pod: PodInfo) -> Steps[Evaluation]:
        """Explain a pod through its group. Suggestions are changes that place this pod."""

    def _evaluation(self, pod: PodInfo, prospect: tuple[str, str, str], group: GroupExplanation | None) -> Evaluation:
        """Return a member's evaluation. `prospect` is its result, its node and a phrase that describes them."""
        result, node, text = prospect
        now = format_time(self.options.clock())
        summary = Summary(
            id=0,
            time=now,
            pod=pod.key,
            uid=pod.uid,
            profile=pod.scheduler_name,
            result=result,
            node=node,
            message=f"{pod.key} {text}",
        )
        return Evaluation(time=now, decision=Decision(summary=summary), group=group)


def gang_explainers(scheduler: Scheduler, options: GroupOptions | None = None) -> list[GangExplainer]:
    """Return an explainer for each of the scheduler's kinds of gang."""
    arguments = (options or GroupOptions())._asdict()
    runners = (one for one in scheduler.group_schedulers.values() if one.group_explainer_path)
    return [resolve_name(one.group_explainer_path)(scheduler, one, **arguments) for one in runners]


def owner_of(explainers: Iterable[GangExplainer], key: str, api_group: str = "") -> GangExplainer | None:
    """Return the explainer of a group, or None. Raises AmbiguousGroupError unless `api_group` decides between them."""
    found = [one for one in explainers if api_group in ("", one.api_group) and one.owns(key)]
    if found[1:]:
        raise AmbiguousGroupError(key, (one.api_group for one in found))
    return found[0] if found else None


def group_of(explainers: Iterable[GangExplainer], pod: PodInfo) -> tuple[str, str]:
    """Return the namespace/name and the API group of a pod's PodGroup, or two empty strings."""
    return next(((key, one.api_group) for one in explainers if (key := one.group_of(pod))), ("", ""))


def member_reasons(view: GroupExplanation, pod: str) -> WhyNot:
    """Return a group's explanation in the form of a pending member's, with the changes that place that member."""
    needs_all = sum(members.count for members in view.members) <= view.min_member
    helps = (
        Help(opens=0, **asdict(one))
        for one in view.helps
        if view.member == pod or (not view.member and needs_all and "lowerMin" not in one.kind)
    )
    sentence = "; ".join([f"PodGroup {view.sentence}", *(blocker.sentence for blocker in view.blockers)])
    return WhyNot(sentence=sentence, facts=view.facts, helps=tuple(helps), tried=view.tried, not_tried=view.not_tried)
