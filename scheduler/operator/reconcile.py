"""Determines which SchedulerProfiles are active or shadows, and the outcome to report for each.

Every event recomputes the result from all resources, so the order of events does not matter.
"""

from __future__ import annotations

import logging
import random
from typing import TYPE_CHECKING, Any, Final

from scheduler.config.errors import ConfigError, not_supported, required
from scheduler.operator.active_config import RESOURCE
from scheduler.operator.shadow_profile import Shadow
from scheduler.operator.status import Accepted, Outcome, ProfileState

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.active_config import ActiveConfiguration

log = logging.getLogger(__name__)

ACTIVE: Final = "Active"
SHADOW: Final = "Shadow"
_OWN_FIELDS: Final = frozenset({"mode", "shadow"})


class ProfileResource:
    """A SchedulerProfile from the API server, parsed without relying on schema validation."""

    def __init__(self, body: Mapping[str, Any]) -> None:
        meta = body.get("metadata") or {}
        spec = body.get("spec")
        status = body.get("status")
        self.name = str(meta.get("name", ""))
        self.uid = str(meta.get("uid", ""))
        self.resource_version = str(meta.get("resourceVersion", ""))
        self.generation = int(meta.get("generation") or 0)
        self.created = str(meta.get("creationTimestamp", ""))
        self.spec: Mapping[str, Any] = spec if isinstance(spec, dict) else {}
        self.status: Mapping[str, Any] = status if isinstance(status, dict) else {}
        self.mode = self.spec.get("mode") or ACTIVE

    @property
    def profile_name(self) -> str:
        """The scheduler name of the profile that it configures."""
        return str(self.spec.get("schedulerName", ""))

    @property
    def profile(self) -> dict[str, Any]:
        """The profile in configuration-file format."""
        return {key: value for key, value in self.spec.items() if key not in _OWN_FIELDS}

    @property
    def shadow_options(self) -> dict[str, int]:
        """The shadow options that are set: the `percentage` of decisions to sample and the number of `examples`."""
        given = self.spec.get("shadow")
        if not isinstance(given, dict):
            return {}
        options = {"percentage": given.get("samplePercentage"), "examples": given.get("examples")}
        return {name: value for name, value in options.items() if isinstance(value, int)}

    @property
    def age(self) -> tuple[str, str]:
        """A sort key that puts the oldest resource first."""
        return self.created, self.name


class ProfileResources:
    """The SchedulerProfiles for this scheduler's profiles.

    After every reconciliation, `changed` is called with each resource's `Outcome`.
    """

    def __init__(
        self, scheduler: Scheduler, running: ActiveConfiguration, changed: Callable[[Mapping[str, Outcome]], None]
    ) -> None:
        self._scheduler = scheduler
        self._running = running
        self._changed = changed
        self._resources: dict[str, ProfileResource] = {}
        self._accepted: dict[str, Accepted] = {}
        self._judged: dict[str, tuple[int, tuple[str, ...]]] = {}
        self._shadows: dict[str, tuple[Accepted, Mapping[str, int], str]] = {}

    # events

    def replace(self, bodies: Sequence[Mapping[str, Any]]) -> None:
        """Replace all resources with the result of a list."""
        self._resources = {resource.name: resource for resource in map(ProfileResource, bodies)}
        self.reconcile()

    def set(self, body: Mapping[str, Any]) -> None:
        """Add or update a resource. A status-only update triggers no reconciliation."""
        resource = ProfileResource(body)
        known = self._resources.get(resource.name)
        self._resources[resource.name] = resource
        if known is None or (known.uid, known.generation) != (resource.uid, resource.generation):
            self.reconcile()

    def remove(self, name: str) -> None:
        """Remove a deleted resource."""
        if self._resources.pop(name, None) is not None:
            self.reconcile()

    # reconciliation

    def reconcile(self) -> None:
        """Compute and activate the combined effect of all resources."""
        self._forget_the_gone()
        outcomes: dict[str, Outcome] = {}
        holders: dict[tuple[str, str], str] = {}
        active: dict[str, tuple[Accepted, ProfileResource]] = {}
        shadows: dict[str, tuple[Accepted, ProfileResource]] = {}
        for resource in sorted(self._resources.values(), key=lambda resource: resource.age):
            if resource.profile_name not in self._running.names:
                continue  # belongs to another scheduler
            problems = self._judge(resource)
            accepted = self._accepted.get(resource.uid)
            if accepted is not None:
                holder = holders.setdefault((resource.profile_name, accepted.mode), resource.name)
                if holder != resource.name:
                    outcomes[resource.name] = Outcome(resource.generation, ProfileState.CONFLICT, other=holder)
                    continue
                if accepted.mode == ACTIVE:
                    active[resource.profile_name] = accepted, resource
                else:
                    shadows[resource.profile_name] = accepted, resource
            standing = ProfileState.INVALID if problems else ProfileState.VALID
            outcomes[resource.name] = Outcome(resource.generation, standing, problems=problems, accepted=accepted)
        self._bring_into_force(active)
        self._cast_shadows(shadows)
        self._changed(outcomes)

    def shadow_of(self, resource: str) -> Shadow | None:
        """Return the resource's running shadow, if any."""
        found = self._resources.get(resource)
        if found is None or found.profile_name not in self._shadows:
            return None
        accepted, *_ = self._shadows[found.profile_name]
        shadow = self._scheduler.shadows.get(found.profile_name)
        return shadow if accepted.uid == found.uid and isinstance(shadow, Shadow) else None

    def get(self, name: str) -> ProfileResource | None:
        """Return the last observed version of a resource."""
        return self._resources.get(name)

    def _forget_the_gone(self) -> None:
        uids = {resource.uid for resource in self._resources.values()}
        self._accepted = {uid: accepted for uid, accepted in self._accepted.items() if uid in uids}
        self._judged = {uid: judged for uid, judged in self._judged.items() if uid in uids}

    def _judge(self, resource: ProfileResource) -> tuple[str, ...]:
        """Validate a resource once per generation and return its errors. The last valid generation stays accepted."""
        judged = self._judged.get(resource.uid)
        if judged is not None and judged[0] == resource.generation:
            return judged[1]
        problems = self._problems(resource.mode, resource.profile)
        self._judged[resource.uid] = resource.generation, problems
        if not problems:
            accepted = Accepted(resource.uid, resource.generation, str(resource.mode), resource.profile)
            self._accepted[resource.uid] = accepted
            self._running.count_reload(RESOURCE)
            log.info("SchedulerProfile %s (generation %d) is accepted", resource.name, resource.generation)
            return ()
        if judged is None:
            self._remember(resource)
        self._running.count_rejection(RESOURCE)
        listed = "\n".join(problems)
        log.error("SchedulerProfile %s (generation %d) is rejected:\n%s", resource.name, resource.generation, listed)
        return problems

    def _remember(self, resource: ProfileResource) -> None:
        """Restore from the status the generation that an earlier scheduler process accepted."""
        accepted = Accepted.of_status(resource.uid, resource.status)
        if accepted is None or accepted.profile.get("schedulerName") != resource.profile_name:
            return
        if not self._problems(accepted.mode, accepted.profile):
            self._accepted[resource.uid] = accepted

    def _problems(self, mode: object, profile: Mapping[str, Any]) -> tuple[str, ...]:
        problems = []
        if mode not in (ACTIVE, SHADOW):
            problems.append(str(not_supported("spec.mode", mode, (ACTIVE, SHADOW))))
        if not isinstance(profile.get("schedulerName"), str):
            problems.append(str(required("spec.schedulerName")))
        else:
            try:
                self._running.check(profile)
            except ConfigError as exc:
                problems += map(str, exc.errors)
        return tuple(problems)

    def _bring_into_force(self, active: Mapping[str, tuple[Accepted, ProfileResource]]) -> None:
        try:
            change = self._running.use({name: accepted.profile for name, (accepted, _) in active.items()})
        except ConfigError as exc:
            log.error("SchedulerProfiles can't be activated together: %s", exc)
            return
        for name in change.profiles:
            if name in active:
                accepted, resource = active[name]
                log.info(
                    "Profile %s now comes from SchedulerProfile %s (generation %d)",
                    name,
                    resource.name,
                    accepted.generation,
                )
            else:
                log.info("Profile %s now comes from the configuration file", name)

    def _cast_shadows(self, wanted: Mapping[str, tuple[Accepted, ProfileResource]]) -> None:
        """Start and stop shadows. A shadow restarts if it or the active configuration changes."""
        shadows = self._scheduler.shadows
        for name in [name for name in shadows if name not in wanted]:
            del shadows[name]
            self._shadows.pop(name, None)
        for name, (accepted, resource) in wanted.items():
            options = resource.shadow_options
            casting = (accepted, options, self._running.hash)
            if self._shadows.get(name) == casting and name in shadows:
                continue
            profile, nodes = self._running.in_shadow(accepted.profile)
            shadows[name] = Shadow(
                profile,
                draw=random.random,
                percentage=options.get("percentage", 100),
                examples=options.get("examples", 5),
                percentage_of_nodes_to_score=nodes,
                series=self._scheduler.metrics.shadow_decisions,
            )
            self._shadows[name] = casting
            log.info("Profile %s is shadowed by SchedulerProfile %s", name, resource.name)
