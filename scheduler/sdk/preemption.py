"""The API for PostFilter plugins that preempt by their own rules. See docs/custom-preemption.md.

- `PreemptionPlugin` is the base class.
- `PreemptionArgs` are DefaultPreemption's arguments, which limit the number of candidate nodes.
"""

from scheduler.config.args.default_preemption import DefaultPreemptionArgs as PreemptionArgs
from scheduler.plugins.defaultpreemption.custom import PreemptionPlugin

__all__ = ["PreemptionArgs", "PreemptionPlugin"]
