"""Loads the configuration for `berth run`, from a file or from the built-in default."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from scheduler.assembly.profiles import build_profiles
from scheduler.cache.state import ClusterState
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.document import parse_document
from scheduler.config.features import FeatureGateError, FeatureGates
from scheduler.config.load import load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.framework.handle import Handle
from scheduler.framework.registry import discover
from scheduler.plugins.registry import IN_TREE
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.framework.handle import Factory
    from scheduler.framework.runtime.profile import Profile

NAME: Final = "berth"
"""The default scheduler name and Lease name.

With kube-scheduler's defaults, Berth would schedule kube-scheduler's pods and compete for its Lease.
"""


def all_plugins() -> Mapping[str, Factory]:
    """Return the in-tree plugins and those of installed packages. Raises ValueError if one cannot be loaded."""
    return discover(IN_TREE)


def supported_gates(texts: Iterable[str], release: Release = BASE_RELEASE) -> tuple[FeatureGates, list[str]]:
    """Parse the values of --feature-gates for an emulated release; return the gates and any warnings.

    Raises FeatureGateError for values that kube-scheduler rejects, and for changes to gates that Berth supports only at
    their default.
    """
    gates = FeatureGates.parse(*texts, release=release)
    if unsupported := gates.unsupported():
        listed = ", ".join(unsupported)
        raise FeatureGateError(f"--feature-gates: not supported by Berth: {listed}; see `berth config features`")
    return gates, gates.warnings()


def read_config(path: str, *, gates: FeatureGates, registry: Mapping[str, Factory]) -> KubeSchedulerConfiguration:
    """Load, default and validate the configuration at `path`, or the built-in one if `path` is empty.

    A file means the same as for kube-scheduler, except that the Lease name defaults to "berth". Raises ConfigError, or
    OSError if the file cannot be read.
    """
    return load_config(read_document(path), source=path, known_plugins=registry, feature_gates=gates)


def read_document(path: str) -> Any:
    """Return the file at `path` as JSON values, or the built-in configuration if `path` is empty.

    Raises ConfigError for invalid YAML, or OSError if the file cannot be read.
    """
    return parse_config(Path(path).read_bytes(), source=path) if path else own_document()


def parse_config(content: bytes, *, source: str) -> Any:
    """Parse the content of a configuration file into JSON values. Raises ConfigError."""
    return _with_lease(parse_document(content, source=source))


def own_document() -> Any:
    """Return the built-in configuration, which is used when no file is given."""
    return _with_lease({"apiVersion": API_VERSION, "kind": KIND, "profiles": [{"schedulerName": NAME}]})


def check_plugins(
    config: KubeSchedulerConfiguration, *, gates: FeatureGates, registry: Mapping[str, Factory], source: str
) -> list[Profile]:
    """Validate plugin arguments by building the profiles on an empty cluster, and return them. Raises ConfigError."""
    handle = Handle(ClusterState(release=gates.release), MemoryWriter(MemoryCluster()), gates.enabled)
    return list(build_profiles(config, registry, handle, source=source).values())


def _with_lease(given: Any) -> Any:
    if not isinstance(given, dict):
        return given
    election = given.get("leaderElection")
    if election is None:
        election = {}
    if not isinstance(election, dict) or election.get("resourceName"):
        return given
    return {**given, "leaderElection": {**election, "resourceName": NAME}}
