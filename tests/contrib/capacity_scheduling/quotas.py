"""ElasticQuotas, and a scheduler that enforces them."""

from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS
from tests.contrib.preempting import Cluster, configuration


def quota(namespace, minimum=None, maximum=None, name="q", **metadata):
    """A stored quota. A number stands for CPUs."""
    limits = {"min": minimum, "max": maximum}
    spec = {key: {"cpu": value} if isinstance(value, int) else value for key, value in limits.items()}
    return ELASTIC_QUOTAS.stored({"metadata": {"namespace": namespace, "name": name, **metadata}, "spec": spec})


def cluster(*cpus, **options):
    return Cluster(configuration("elastic-quotas"), *cpus, **options)
