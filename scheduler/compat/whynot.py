"""Released why-not functions whose work is now split among plugins."""

from __future__ import annotations

from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterator


def taint_options(survey: Any) -> Iterator[Any]:
    """Yield the suggestions for cordons and taints."""
    yield from resolve_name("scheduler.plugins.node_unschedulable.explain:NodeUnschedulableExplainer")().suggest(survey)
    yield from resolve_name("scheduler.plugins.taint_toleration.suggest:taint_options")(survey)


def volume_options(survey: Any) -> Iterator[Any]:
    """Yield the suggestions for binding modes and ReadWriteOncePod claims."""
    yield from resolve_name("scheduler.framework.explain.volumes.binding_mode:binding_mode_options")(survey)
    yield from resolve_name("scheduler.plugins.volumerestrictions.explain:VolumeRestrictionsExplainer")().suggest(
        survey
    )


def volume_phrases(survey: Any, status: Any, rows: Any) -> Iterator[Any]:
    """Yield the descriptions of a volume plugin's rejection."""
    yield from resolve_name("scheduler.explain.whynot.words:words_of")(survey, status, rows)
