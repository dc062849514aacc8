"""CapacityScheduling: ElasticQuotas with borrowing and reclaim."""

from scheduler.contrib.capacity_scheduling.plugin import CapacityScheduling

__all__ = ["CapacityScheduling"]
