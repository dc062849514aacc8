"""Metrics that are registered on first use, so that plugins can have their own."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar
from weakref import WeakKeyDictionary

from scheduler.metrics.instruments import Counter, Gauge, Spec

if TYPE_CHECKING:
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

F = TypeVar("F", Counter, Gauge)

_FAMILIES: WeakKeyDictionary[SchedulerMetrics, dict[str, Counter | Gauge]] = WeakKeyDictionary()


def counter(metrics: SchedulerMetrics, name: str, description: str, *labels: str) -> Counter:
    """Return the counter of that name, which ends in _total. Raises ValueError if another metric has the name."""
    if not name.endswith("_total"):
        raise ValueError(f"the name of the counter {name} must end in _total")
    return _family(metrics, Counter, Spec(name, "ALPHA", description, labels))


def gauge(metrics: SchedulerMetrics, name: str, description: str, *labels: str) -> Gauge:
    """Return the gauge of that name. Raises ValueError if another metric has the name."""
    return _family(metrics, Gauge, Spec(name, "ALPHA", description, labels))


def _family(metrics: SchedulerMetrics, kind: type[F], spec: Spec) -> F:
    families = _FAMILIES.setdefault(metrics, {})
    if spec.name not in families:
        families[spec.name] = kind(spec, metrics.registry_of(spec))
    family = families[spec.name]
    if not isinstance(family, kind) or family.spec.labels != spec.labels:
        raise ValueError(f"the metric {spec.name} already exists with another type or other labels")
    return family
