"""Reports the claims that PostFilter deallocated."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import asdict

from scheduler.explain.record import PostFilterRecord, post_filter_record
from scheduler.plugins.dynamic_resources.plugin import DynamicResources

if TYPE_CHECKING:
    from scheduler.cycle.algorithm import Decision
    from scheduler.framework.runtime.profile import Profile


class DeallocationRecord(PostFilterRecord, frozen=True):
    """The result of the PostFilter plugins, with the "namespace/name" of each deallocated or deleted claim."""

    deallocated_claims: tuple[str, ...] = ()


def with_deallocations(profile: Profile, decision: Decision) -> PostFilterRecord | None:
    """Return the record of what the PostFilter plugins did, or None if they did not run."""
    found = post_filter_record(decision.cycle.post_filter)
    if found is None:
        return None
    plugins = [plugin for plugin in profile.post_filter if isinstance(plugin, DynamicResources)]
    claims = tuple(claim for plugin in plugins for claim in plugin.deallocating(decision.cycle))
    return DeallocationRecord(**asdict(found), deallocated_claims=claims) if claims else found
