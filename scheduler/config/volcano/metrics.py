"""Decodes the section `metrics`, which tells the usage plugin where to read the load of nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlsplit

from scheduler.config.duration import Duration
from scheduler.config.errors import child, invalid, plain, show_value
from scheduler.config.secret import Secret
from scheduler.config.volcano.catalog import DURATION
from scheduler.config.volcano.reader import with_hint
from scheduler.config.volcano.types import SKIP_VERIFY, MetricsSource

if TYPE_CHECKING:
    from scheduler.config.volcano.reader import Reader

_PROMETHEUS: Final = "prometheus"
_TYPES: Final = (_PROMETHEUS, "prometheus_adaptor")
_KEYS: Final = ("type", "address", "interval", SKIP_VERIFY)
_NO_LOAD: Final = "the usage plugin"


def decode_metrics(reader: Reader, value: Any) -> MetricsSource | None:
    """Return the source, or None with a warning if Volcano would collect nothing."""
    if isinstance(value, dict) and value.get("type") == "elasticsearch":
        reader.unsupported("metrics.type", 'metrics source "elasticsearch"')
        return None
    fields = reader.mapping(_flat(reader, value), "metrics", _KEYS)
    kind, address = (str(fields.get(key) or "") for key in ("type", "address"))
    if kind not in _TYPES:
        reason = f"metrics.type is {show_value(kind) if kind else 'not set'}, so it has no load data"
        reader.ignore(_NO_LOAD, with_hint(reason, kind, _TYPES))
        return None
    if kind == _PROMETHEUS and not address:
        reader.ignore(_NO_LOAD, "metrics.address is not set, so it has no load data")
        return None
    return MetricsSource(
        kind,
        _address(reader, address) if kind == _PROMETHEUS else None,
        _interval(reader, fields.get("interval")),
        verify=not (fields.get(SKIP_VERIFY) is True or fields.get(SKIP_VERIFY) == "true"),
    )


def _flat(reader: Reader, value: Any) -> dict[str, Any]:
    """Return the entries that are single values. The errors for the others do not quote them, as they may be secret."""
    entries = reader.mapping(value, "metrics")
    nested = [key for key, item in entries.items() if isinstance(item, dict | list)]
    detail = f'expected a single value; Volcano needs flat keys such as "{SKIP_VERIFY}"'
    reader.errors += [plain(detail, child("metrics", key)) for key in nested]
    return {key: item for key, item in entries.items() if key not in nested}


def _address(reader: Reader, text: str) -> Secret:
    """Return the URL, which is shown without its user and password."""
    before, _, host = text.rpartition("@")
    scheme, slashes, _ = before.partition("://")
    address = Secret(text, f"{scheme}://{host}" if slashes else host)
    try:
        url = urlsplit(text)
        valid = url.scheme in ("http", "https") and bool(url.hostname) and url.port != 0
    except ValueError:
        valid = False
    if not valid:
        reader.errors.append(invalid("metrics.address", str(address), "must be an http:// or https:// URL"))
    return address


def _interval(reader: Reader, value: Any) -> Duration:
    if DURATION.accepts(value):
        return Duration.parse(value)
    if value is not None:
        reader.ignore("metrics.interval", f"{show_value(value)} is not {DURATION.description}, so the default applies")
    return MetricsSource.interval
