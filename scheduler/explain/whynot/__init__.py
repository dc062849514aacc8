"""Explains why a pod fits no node, finds the nearest miss, and suggests verified changes.

    steps = why_not(state, profile, pod)     # a generator of short steps
    result = explain(state, profile, pod)    # the same, run to completion

`state` is a live or simulated ClusterState, `profile` the pod's Profile, and `pod` an unassigned PodInfo. Both return a
`views.WhyNot`, or None if the pod now fits. The state may change between steps; each step reads the current state and
undoes its own trial changes.

Only PreFilter and Filter plugins run, so nothing is reserved, evicted or written. Extenders are not called, which
`WhyNot.not_tried` reports. `text.whynot.parts` renders the result.
"""

from scheduler.explain.whynot.report import explain, why_not

__all__ = ["explain", "why_not"]
