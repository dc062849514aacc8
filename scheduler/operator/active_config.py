"""Holds a running scheduler's active configuration, and applies file reloads and profile overrides.

Every change is validated as at startup (`load_config`, then the plugins themselves) and applied atomically.
"""

from __future__ import annotations

import hashlib
import logging
import time
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from scheduler.assembly.declarations import polls_of, watched_kinds
from scheduler.assembly.profiles import build_profiles
from scheduler.cache.state import ClusterState
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.errors import ConfigError, FieldError, plain
from scheduler.config.ineffective import ineffective_settings
from scheduler.config.load import load_config
from scheduler.config.render import to_json_value
from scheduler.config.types import DEFAULT_SCHEDULER_NAME
from scheduler.framework.handle import Handle

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.assembly.settings import Settings
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

LIVE: Final = ("profiles", "percentageOfNodesToScore")
"""The fields that can change while a scheduler runs; all others are read at its start."""
FILE: Final = "file"
RESOURCE: Final = "resource"
SPEC: Final = "spec"
"""The field that holds the profile in a SchedulerProfile, for error paths."""

_NONE: Final = MappingProxyType[str, "Profile"]({})
_SUCCESS: Final = "success"
_REJECTED: Final = "rejected"


class Change(msgspec.Struct, frozen=True):
    """The result of a reload: the profiles that changed, and the changes that need a restart."""

    profiles: tuple[str, ...] = ()
    restart: tuple[str, ...] = ()


class ActiveConfiguration:
    """The active configuration, initially that of `settings`.

    Overrides are profiles in configuration-file format, keyed by scheduler name, that replace those of the file.
    """

    def __init__(self, scheduler: Scheduler, settings: Settings) -> None:
        if scheduler.handle is None:
            raise ValueError("the scheduler's profiles were not built from a configuration")
        self._scheduler = scheduler
        self._handle = scheduler.handle
        self._metrics = scheduler.metrics
        self._registry = settings.registry
        self._gates = settings.options.feature_gates
        self._source = settings.source
        self._flagged = settings.config
        self._document: Mapping[str, Any] = settings.document
        self._started = self._load(settings.document)
        self._config = self._started
        self._warnings = ineffective_settings(settings.document)  # logged at startup
        self._overrides: Mapping[str, Mapping[str, Any]] = {}
        self._metrics.config_info.read(lambda: {(self.hash,): 1.0})
        # Prometheus sees the first increase of a counter only if it has scraped the zero before.
        for source in (FILE, RESOURCE):
            for result in (_SUCCESS, _REJECTED):
                self._metrics.config_reloads.labels(source, result)

    @property
    def names(self) -> Sequence[str]:
        """The scheduler names of the profiles, which stay the same as long as the process runs."""
        return list(self._scheduler.profiles)

    @property
    def config(self) -> KubeSchedulerConfiguration:
        """The active configuration, with command-line flags applied."""
        live = self._config
        nodes = live.percentage_of_nodes_to_score
        return replace(self._flagged, profiles=live.profiles, percentage_of_nodes_to_score=nodes)

    @property
    def document(self) -> Mapping[str, Any]:
        """The last valid content of the configuration file, without changes that need a restart."""
        return self._document

    @property
    def hash(self) -> str:
        """A short digest of the active configuration."""
        text = msgspec.json.encode(to_json_value(self.config), order="sorted")
        return hashlib.sha256(text).hexdigest()[:16]

    # one profile

    def check(self, given: Mapping[str, Any]) -> None:
        """Validate `given` as an override of the profile of the same name. Raises ConfigError with "spec" paths."""
        self._with(given)

    def in_shadow(self, given: Mapping[str, Any]) -> tuple[Profile, int]:
        """Build a shadow profile; return it with the global percentageOfNodesToScore.

        It has its own plugin instances, whose writes are discarded. Raises ConfigError like `check`.
        """
        config = self._with(given)
        discard = MemoryWriter(MemoryCluster())
        handle = Handle(self._handle.state, discard, self._gates.enabled, polls=self._handle.polls)
        handle = replace(handle, pod_index=self._handle.pod_index, clock=self._handle.clock)
        profile = self._build(config, handle, "")[given["schedulerName"]]
        self._handle.declarations.watch(profile, watched_kinds([profile]))
        self._handle.polls.keep(profile, polls_of([profile]))
        return profile, config.percentage_of_nodes_to_score

    def use(self, overrides: Mapping[str, Mapping[str, Any]]) -> Change:
        """Replace the set of overrides. On ConfigError, nothing changes."""
        if overrides == self._overrides:
            return Change()
        changed = self._activate(_composed(self._document, overrides))
        self._overrides = dict(overrides)
        return Change(changed)

    # the file

    def use_file(self, given: Mapping[str, Any]) -> Change:
        """Apply the parts of a new configuration file that need no restart.

        Overrides stay active. On ConfigError, nothing changes.
        """
        fresh = self._load(given)
        waiting = self._waiting_for_restart(fresh)
        document = self._live_part(given)
        changed = self._activate(_composed(document, self._overrides))
        self._document = document
        self._metrics.config_restart_required.labels().set(1.0 if waiting else 0.0)
        return Change(changed, waiting)

    def count_reload(self, source: str) -> None:
        """Count a successful reload. `source` is FILE or RESOURCE."""
        self._metrics.config_reloads.labels(source, _SUCCESS).inc()
        self._metrics.config_last_success.labels(source).set(time.time())

    def count_rejection(self, source: str) -> None:
        """Count a rejected reload."""
        self._metrics.config_reloads.labels(source, _REJECTED).inc()

    # internals

    def _load(self, document: Mapping[str, Any]) -> KubeSchedulerConfiguration:
        return load_config(document, source=self._source, known_plugins=self._registry, feature_gates=self._gates)

    def _activate(self, document: Mapping[str, Any]) -> tuple[str, ...]:
        """Validate and apply a document, and log the ignored settings that it adds. Return the changed profiles."""
        changed = self._apply(self._validated(document, self._source))
        known, self._warnings = self._warnings, ineffective_settings(document)
        for warning in self._warnings:
            if warning not in known:
                log.warning("%s", warning)
        return changed

    def _with(self, given: Mapping[str, Any]) -> KubeSchedulerConfiguration:
        """Return the validated configuration with `given` replacing the profile of the same name."""
        name = given["schedulerName"]
        place = self.names.index(name)
        composed = _composed(self._document, {**self._overrides, name: given})
        try:
            return self._validated(composed, "")
        except ConfigError as exc:
            raise ConfigError("", [_moved(error, f"profiles[{place}]") for error in exc.errors]) from exc

    def _validated(self, document: Mapping[str, Any], source: str) -> KubeSchedulerConfiguration:
        """Load and validate a document, instantiating plugins on an empty cluster to check their arguments."""
        config = load_config(document, source=source, known_plugins=self._registry, feature_gates=self._gates)
        handle = Handle(ClusterState(release=self._gates.release), MemoryWriter(MemoryCluster()), self._gates.enabled)
        trial = self._build(config, handle, source)
        problems = []
        for place, (name, profile) in enumerate(trial.items()):
            running = self._scheduler.profiles[name]
            (sorter,), (now,) = profile.queue_sort, running.queue_sort
            if sorter.name != now.name or profile.arguments.get(now.name) != running.arguments.get(now.name):
                detail = f"changing the QueueSort plugin ({now.name}) or its arguments requires a restart"
                problems.append(plain(detail, f"profiles[{place}].plugins.queueSort"))
        if problems:
            raise ConfigError(source, problems)
        return config

    def _build(
        self, config: KubeSchedulerConfiguration, handle: Handle, source: str, former: Mapping[str, Profile] = _NONE
    ) -> Mapping[str, Profile]:
        """Build the profiles. An unexpected exception from a plugin also becomes a ConfigError."""
        extenders = self._scheduler.extenders
        try:
            return build_profiles(config, self._registry, handle, source=source, extenders=extenders, former=former)
        except ConfigError:
            raise
        except Exception as exc:
            log.exception("A plugin cannot be created")
            raise ConfigError(source, [plain(f"a plugin cannot be created: {type(exc).__name__}: {exc}")]) from exc

    def _apply(self, config: KubeSchedulerConfiguration) -> tuple[str, ...]:
        """Activate a validated configuration; return the names of the changed profiles."""
        scheduler = self._scheduler
        before = {profile.scheduler_name: profile for profile in self._config.profiles}
        changed = [p.scheduler_name for p in config.profiles if p != before[p.scheduler_name]]
        built = self._build(config, self._handle, self._source, scheduler.profiles)
        for name in changed:
            scheduler.change_profile(built[name])
        scheduler.algorithm.percentage_of_nodes_to_score = config.percentage_of_nodes_to_score
        self._config = config
        return tuple(changed)

    def _waiting_for_restart(self, fresh: KubeSchedulerConfiguration) -> tuple[str, ...]:
        """Return the differences from the startup configuration that need a restart."""
        fields = [field for field in msgspec.structs.fields(fresh) if field.encode_name not in LIVE]
        names = {profile.scheduler_name for profile in fresh.profiles}
        known = set(self.names)
        return (
            *(f.encode_name for f in fields if getattr(fresh, f.name) != getattr(self._started, f.name)),
            *(f'profile "{name}" (new)' for name in sorted(names - known)),
            *(f'profile "{name}" (removed)' for name in sorted(known - names)),
        )

    def _live_part(self, given: Mapping[str, Any]) -> Mapping[str, Any]:
        """Merge the reloadable fields of `given` into the active document. A removed profile stays unchanged."""
        before, after = _profiles(self._document), _profiles(given)
        document = {key: value for key, value in self._document.items() if key not in LIVE}
        document.update({key: given[key] for key in LIVE if key in given})
        document["profiles"] = [after.get(name, before[name]) for name in self.names]
        return document


def _profiles(document: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Return the profiles of a valid document by scheduler name."""
    given = document.get("profiles") or [{}]
    named = [{"schedulerName": DEFAULT_SCHEDULER_NAME, **(profile or {})} for profile in given]
    return {profile["schedulerName"] or DEFAULT_SCHEDULER_NAME: profile for profile in named}


def _composed(document: Mapping[str, Any], overrides: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Any]:
    """Return a valid document with the overrides replacing the profiles of the same names."""
    if not overrides:
        return document
    return {**document, "profiles": [overrides.get(name, given) for name, given in _profiles(document).items()]}


def _moved(error: FieldError, prefix: str) -> FieldError:
    """Rewrite an error's path from the configuration to the SchedulerProfile's spec."""
    if not error.path.startswith(prefix):
        return error
    return replace(error, path=SPEC + error.path.removeprefix(prefix))
