"""The names of the vGPU resources, from the device plugin's ConfigMap."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.api.kinds import Kind
from scheduler.config.document import parse_document
from scheduler.config.errors import ConfigError

if TYPE_CHECKING:
    from scheduler.cache.objects import ObjectStore

log = logging.getLogger(__name__)

_KEY: Final = "device-config.yaml"


class ResourceNames(NamedTuple):
    """The resources through which a container asks for shares. An empty name is not in use."""

    number: str = "volcano.sh/vgpu-number"
    memory: str = "volcano.sh/vgpu-memory"
    cores: str = "volcano.sh/vgpu-cores"
    percentage: str = ""


class _ConfigMap(msgspec.Struct):
    data: dict[str, str] = {}


class _Nvidia(msgspec.Struct, rename="camel"):
    resource_count_name: str
    resource_memory_name: str | None = None
    resource_core_name: str | None = None
    resource_memory_percentage_name: str | None = None


class _Document(msgspec.Struct):
    nvidia: _Nvidia


CONFIG_MAPS: Final = Kind("v1", "ConfigMap", "configmaps", optional=True, type=_ConfigMap)


class DeviceConfig:
    """Follows one ConfigMap. `names` are the last that were read, at first the defaults.

    `error` is set while it is invalid or cannot be watched.
    """

    def __init__(self, store: ObjectStore, namespace: str, name: str) -> None:
        self.kind = CONFIG_MAPS.named(namespace, name)
        self.names = ResourceNames()
        self.error = ""
        self._store, self._namespace, self._name = store, namespace, name
        self._version = -1

    def refresh(self) -> None:
        """Read the ConfigMap if it may have changed."""
        if self._version == (version := self._store.version(CONFIG_MAPS.key)):
            return
        self._version, self.error = version, self._store.errors.get(CONFIG_MAPS.key, "")
        stored = self._store.get(CONFIG_MAPS.key, self._namespace, self._name)
        if stored is None:
            return
        try:
            self.names = _read_names(CONFIG_MAPS.read(stored))
        except (ValueError, ConfigError) as exc:
            self.error = f"ConfigMap {self._namespace}/{self._name} is invalid: {' '.join(str(exc).split())}"
            log.error("No vGPU is assigned: %s", self.error)


def _read_names(config_map: _ConfigMap) -> ResourceNames:
    if _KEY not in config_map.data:
        raise ValueError(f"it has no key {_KEY}")
    given = msgspec.convert(parse_document(config_map.data[_KEY], source=_KEY), _Document).nvidia
    others = given.resource_memory_name, given.resource_core_name, given.resource_memory_percentage_name
    return ResourceNames(given.resource_count_name, *(name or "" for name in others))
