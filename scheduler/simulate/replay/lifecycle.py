"""Creates a replay's pods, ends them after their duration, and submits preempted ones again."""

from __future__ import annotations

import itertools
import math
from collections import deque
from functools import partial
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.conditions import POD_SCHEDULED, find_condition
from scheduler.api.objects import Pod
from scheduler.api.times import format_time
from scheduler.assembly.errors import ManifestError
from scheduler.client.kinds import PODS
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import AdmissionError, Rejection
from scheduler.simulate.devices.claims import creation_failure
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.replay.groups import Groups
from scheduler.simulate.replay.timers import Timers
from scheduler.simulate.replay.waits import Waits
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.framework.timers import Timer
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.replay.trace import Arrival, Trace
    from scheduler.simulate.simulation import Simulation

_MAX_PREEMPTIONS: Final = 10
"""A pod that is preempted this often while no time passes is in a cycle with its preemptor."""


class _Run(msgspec.Struct, eq=False):
    """A pod that has arrived and not finished. It has been pending `since` then, or else is running."""

    arrival: Arrival
    pod: Pod
    since: float | None
    waited: float = 0.0
    end: Timer | None = None
    obstacle: str = ""
    preempted: tuple[float, int] = (-1.0, 0)
    """The time of its last preemption, and their number at that time."""


class Lifecycle:
    """The pods of a trace in a simulation. `epoch` is the clock's time at the first arrival.

    A pod whose scheduler has no profile goes to the Volcano profile if `volcano` names one, or else to the first.
    """

    def __init__(self, simulation: Simulation, view: ControllerView, trace: Trace, epoch: float, volcano: str) -> None:
        self._cluster, self._view, self._epoch = simulation.cluster, view, epoch
        self._names = [*([volcano] if volcano else []), *simulation.scheduler.profiles]
        self._groups = Groups(simulation, view.world(), trace, volcano)
        self._trace, self._position = trace, 0
        self._serial = itertools.count(1)
        self._over_quota: dict[int, deque[_Run]] = {}
        """The pods that a quota has rejected, by the identity of their template."""
        self._retried_at = (0, 0)
        self._counted: set[str] = set()
        """The victims of the last turn, which their controllers may not have taken yet."""
        self._abandoned: list[_Run] = []
        self.runs: dict[str, _Run] = {}
        """The pods in the cluster, by UID."""
        self.departures = Timers()
        self.waits = Waits()
        self.pending = self.finished = self.preemptions = 0
        self.first_victim = ""

    @property
    def next_due(self) -> float:
        """The time of the next arrival or departure, or infinity."""
        arrivals = self._trace.arrivals
        arrival = arrivals[self._position].time if self._position < len(arrivals) else math.inf
        return min(arrival, self.departures.next_due)

    def advance(self, now: float) -> None:
        """Remove the pods that finish by `now`, and then create those that arrive."""
        self.departures.advance(now)
        self._retry_over_quota()
        arrivals = self._trace.arrivals
        while self._position < len(arrivals) and (arrival := arrivals[self._position]).time <= now:
            self._position += 1
            for index in range(arrival.count):
                self._arrive(arrival, arrival.name if arrival.count == 1 else f"{arrival.name}-{index}")

    def started(self, pod: Pod) -> None:
        """Start a pod's duration."""
        if (run := self.runs.get(pod.metadata.uid)) is not None and run.since is not None:
            run.waited, run.since = run.waited + self.departures.now - run.since, None
            self.pending -= 1
            if run.arrival.duration < math.inf:
                run.end = self.departures.call_later(run.arrival.duration, partial(self._finish, pod.metadata.uid))

    def step(self) -> bool:
        """Submit the replay's preempted pods again, and leave other victims to their controllers."""
        if not (removed := self._cluster.removed):
            return False
        uids, now = [uid for uid in removed if uid in self.runs], self.departures.now
        self.preemptions += len(removed.keys() - self._counted)
        self._counted = set(removed)
        self.first_victim = self.first_victim or "/".join(key_of(next(iter(removed.values()))))
        for uid in uids:
            del removed[uid]
            run = self.runs.pop(uid)
            if run.end is not None:
                run.end.cancel()
            if run.since is None:
                run.since, self.pending = now, self.pending + 1
            run.preempted = now, 1 + (run.preempted[1] if run.preempted[0] == now else 0)
            if run.preempted[1] < _MAX_PREEMPTIONS:
                self._submit(run)
            else:
                run.obstacle = "it is preempted and placed again in a cycle"
                self._abandoned.append(run)
        return bool(uids)

    def close(self, messages: Mapping[str, str]) -> Iterator[tuple[str, str]]:
        """Count the waits of the remaining pods, and yield the name and reason of each that is not running.

        `messages` has the reasons that the simulation knows, by pod.
        """
        for run in itertools.chain(self.runs.values(), *self._over_quota.values(), self._abandoned):
            self.waits.add(run.arrival.template, run.waited if run.since is None else math.inf)
            if run.since is not None:
                name = "/".join(key_of(run.pod))
                pod = self._cluster.get(PODS, *key_of(run.pod)) or run.pod
                condition = creation_failure(pod) or find_condition(pod, POD_SCHEDULED)
                yield name, run.obstacle or (condition.message if condition else "") or messages.get(name, "")

    def findings(self) -> list[Finding]:
        """Return a note on the scheduler names that were replaced."""
        names = {arrival.template.spec.scheduler_name for arrival, _ in self._trace.mix} - {"", *self._names}
        message = f"no profile has this name, so its pods are replayed with {self._names[0]}"
        return [Finding(FindingKind.NOTE, f"schedulerName {name}", message) for name in sorted(names)]

    def _arrive(self, arrival: Arrival, name: str) -> None:
        template, now = arrival.template, self.departures.now
        spec = template.spec
        if spec.scheduler_name not in self._names:
            spec = replace(spec, scheduler_name=self._names[0])
        self.pending += 1
        created = format_time(self._epoch + now)
        metadata = replace(template.metadata, name=name, uid=self._uid(), creation_timestamp=created)
        self._submit(_Run(arrival, self._groups.join(Pod(metadata=metadata, spec=spec), created), now))

    def _uid(self) -> str:
        return f"replay-{next(self._serial):09}"  # Volcano breaks ties by UID.

    def _submit(self, run: _Run) -> None:
        if not self._create(run):
            self._over_quota.setdefault(id(run.arrival.template), deque()).append(run)

    def _create(self, run: _Run) -> bool:
        """Submit a pod to admission. Return False if it has to wait for quota."""
        world, meta = self._view.world(), run.pod.metadata
        uid = self._uid() if run.preempted[1] else meta.uid
        if (is_taken := key_of(run.pod) in world.pods) or uid != meta.uid:
            name = f"{meta.name}-{uid}" if is_taken else meta.name
            run.pod = replace(run.pod, metadata=replace(meta, name=name, uid=uid))
        try:
            result = try_create(world, run.pod)
        except AdmissionError as exc:
            raise ManifestError(f"{run.arrival.place}: {exc}") from exc
        if not isinstance(result, Rejection):
            self.runs[uid], run.obstacle = run, ""
            return True
        run.obstacle = f"it is not created: {result.message}"
        if result.step != "ResourceQuota":
            self._abandoned.append(run)
        return result.step != "ResourceQuota"

    def _retry_over_quota(self) -> None:
        """Create the waiting pods that fit their quota, oldest first."""
        state = self._cluster.deletions, self.finished
        if not self._over_quota or state == self._retried_at:
            return
        self._retried_at, candidates = state, dict(self._over_quota)
        while candidates:
            key = min(candidates, key=lambda each: candidates[each][0].pod.metadata.uid)
            if self._create(candidates[key][0]):
                candidates[key].popleft()
                if candidates[key]:
                    continue
                del self._over_quota[key]
            del candidates[key]

    def _finish(self, uid: str) -> None:
        run = self.runs.pop(uid)
        run.end = None
        self.finished += 1
        self.waits.add(run.arrival.template, run.waited)
        self._groups.finish(self._view.world().pods[key_of(run.pod)])
