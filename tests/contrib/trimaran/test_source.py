from scheduler.contrib.trimaran.metrics_api import MetricsApi
from scheduler.contrib.trimaran.report import Load, Report
from scheduler.contrib.trimaran.source import LoadSource
from tests.builders import state
from tests.contrib.trimaran.loads import END, small
from tests.plugins.harness import handle


def test_a_node_is_measured_if_it_has_a_field_that_the_plugin_needs():
    cluster = state([small("a"), small("b"), small("c")])
    owner = handle(cluster)
    owner.polls.live = True
    cpu, memory = (LoadSource(owner, MetricsApi(), [field], lambda _shape: (0, 0)) for field in (1, 2))
    cpu.poll.publish(Report({"a": Load(cpu_mean=5), "b": Load(memory_mean=5)}, END), "down")
    assert cpu.unmeasured(cpu.columns(cluster)).tolist() == [False, True, True]
    assert memory.unmeasured(memory.columns(cluster)).tolist() == [True, False, True]
    assert memory.missing(["c", "a"]) == "nodes without load data score 0: a, c (metrics.k8s.io: down)"
