"""The API for plugins that enforce a quota, so that autoscalers add no nodes for pods above it. See docs/plugins.md."""

from scheduler.framework.node_requests import Admit, QuotaPlugin
from scheduler.framework.pod_reasons import Wait

__all__ = ["Admit", "QuotaPlugin", "Wait"]
