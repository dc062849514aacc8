"""The API for PostFilter plugins that preempt by their own rules. See docs/custom-preemption.md.

- `PreemptionPlugin` is the base class.
- `PreemptionArgs` are DefaultPreemption's arguments, which limit the number of candidate nodes.
- `parse_time(text)` converts an RFC 3339 time, such as that of a condition, to seconds since the epoch.
"""

from scheduler.api.times import parse_time
from scheduler.config.args.default_preemption import DefaultPreemptionArgs as PreemptionArgs
from scheduler.plugins.defaultpreemption.custom import PreemptionPlugin

__all__ = ["PreemptionArgs", "PreemptionPlugin", "parse_time"]
