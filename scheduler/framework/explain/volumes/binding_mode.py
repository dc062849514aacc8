"""Suggests WaitForFirstConsumer binding, so that a volume follows its pod."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.claims import WAIT_FOR_FIRST_CONSUMER, class_of_claim
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.volumes.analysis import claims_of
from scheduler.framework.names import VOLUME_BINDING, VOLUME_ZONE

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import StorageClass
    from scheduler.framework.explain.survey import Survey

_WAIT: Final = 35


def binding_mode_options(survey: Survey) -> Iterator[Option]:
    """Suggest WaitForFirstConsumer for the StorageClass of each unbound claim that blocks the pod."""
    plugin = survey.refusal.plugin if survey.refusal is not None else ""
    if plugin in (VOLUME_BINDING, VOLUME_ZONE):
        for name in dict.fromkeys(class_of_claim(c.claim) for c in claims_of(survey) if c.claim and not c.volume):
            storage_class = survey.state.objects.get("StorageClass", "", name) if name else None
            if storage_class is not None and storage_class.volume_binding_mode != WAIT_FOR_FIRST_CONSUMER:
                yield (_waiting(storage_class),)


def _waiting(storage_class: StorageClass) -> Suggestion:
    name = storage_class.metadata.name
    words = (
        f"a StorageClass like {name} with volumeBindingMode: {WAIT_FOR_FIRST_CONSUMER} for its claim, so that the "
        "volume follows the pod,"
    )
    return Suggestion(
        kind="waitForFirstConsumer",
        details={"storageClass": name, "volumeBindingMode": WAIT_FOR_FIRST_CONSUMER},
        cost=_WAIT,
        what=lambda _: words,
        solves=frozenset((VOLUME_BINDING, VOLUME_ZONE)),
        objects=(("StorageClass", replace(storage_class, volume_binding_mode=WAIT_FOR_FIRST_CONSUMER)),),
    )
