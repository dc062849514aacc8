"""Reads a scheduler.conf, or the ConfigMap that contains it."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from scheduler.config.document import parse_document
from scheduler.config.errors import ConfigError, plain
from scheduler.config.volcano.decode import decode_conf

if TYPE_CHECKING:
    from scheduler.config.volcano.types import VolcanoConf

CONFIG_MAP_KEY: Final = "volcano-scheduler.conf"
DEFAULT_CONF: Final = """\
actions: enqueue, allocate, backfill
tiers:
  - plugins:
      - name: priority
      - name: gang
        enablePreemptable: false
      - name: conformance
  - plugins:
      - name: overcommit
      - name: drf
        enablePreemptable: false
      - name: predicates
      - name: proportion
      - name: nodeorder
      - name: binpack
"""
"""The actions and plugins that Volcano's Helm chart enables by default."""


def load_conf(path: str | Path) -> VolcanoConf:
    """Read the conf from a file. Raises ConfigError. The caller reports the result's `warnings`."""
    try:
        content = Path(path).read_bytes()
    except OSError as exc:
        raise ConfigError(str(path), [plain(f"cannot be read: {exc.strerror}")]) from exc
    return parse_conf(content, str(path))


def parse_conf(text: str | bytes, source: str = "scheduler.conf") -> VolcanoConf:
    """Parse a conf or its ConfigMap. `source` names the text in errors and warnings. Raises ConfigError."""
    document = parse_document(text, source=source, keep_floats=True)
    if isinstance(document, dict) and "kind" in document and "actions" not in document:
        key = _conf_key(document, source)
        source = f"{source}[{key}]"
        document = parse_document(document["data"][key], source=source, keep_floats=True)
    return decode_conf(document, source)


def _conf_key(manifest: dict[str, Any], source: str) -> str:
    """Return the ConfigMap key that holds the conf: Volcano's usual key, the only `*.conf`, or the only key."""
    if manifest["kind"] != "ConfigMap":
        detail = f"expected a Volcano scheduler.conf or its ConfigMap, found kind {manifest['kind']}"
        raise ConfigError(source, [plain(detail)])
    data = manifest.get("data")
    keys = [key for key, value in data.items() if isinstance(value, str)] if isinstance(data, dict) else []
    if CONFIG_MAP_KEY in keys:
        return CONFIG_MAP_KEY
    candidates = [key for key in keys if key.endswith(".conf")] or keys
    if len(candidates) != 1:
        detail = f'expected the conf as text under "{CONFIG_MAP_KEY}", found {", ".join(keys) or "no text"}'
        raise ConfigError(source, [plain(detail, "data")])
    return str(candidates[0])
