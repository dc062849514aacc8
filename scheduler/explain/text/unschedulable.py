"""Renders a recorded attempt that found no node."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.explain.text.grid import Styled
from scheduler.explain.text.whynot import rejections

if TYPE_CHECKING:
    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import Decision


def refused(decision: Decision) -> list[Part]:
    """Render an attempt's message, its rejected nodes by reason (largest group first), and any preemption victims."""
    parts: list[Part] = [Styled(decision.summary.message)] if decision.summary.message else []
    if decision.rejected:
        groups = sorted(decision.rejected, key=lambda group: (-len(group.nodes), group.plugin, group.reasons))
        parts.append(rejections(groups))
    post_filter = decision.post_filter
    if post_filter is not None and post_filter.victims:
        place = f" on {post_filter.nominated_node}" if post_filter.nominated_node else ""
        parts.append(Styled(f"preemption{place} evicts {', '.join(post_filter.victims)}"))
    elif post_filter is not None and post_filter.message:
        parts.append(Styled(post_filter.message, "dim"))
    return parts
