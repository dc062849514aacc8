"""The API for PostFilter plugins that preempt by their own rules. See docs/plugins.md.

- `PreemptionPlugin` is the base class.
- `PreemptionArgs` are DefaultPreemption's arguments, which limit the number of candidate nodes.
- `guard_preemption(cycle, guard)` lets a `PreemptionGuard` prevent other plugins' evictions that cannot help.
- `most_placeable` tells a guard how many pods of a group could fit after every possible eviction.
"""

from scheduler.config.args.default_preemption import DefaultPreemptionArgs as PreemptionArgs
from scheduler.framework.preemption_guards import PreemptionGuard, guard_preemption
from scheduler.plugins.defaultpreemption.custom import PreemptionPlugin
from scheduler.plugins.defaultpreemption.group_room import most_placeable

__all__ = ["PreemptionArgs", "PreemptionGuard", "PreemptionPlugin", "guard_preemption", "most_placeable"]
