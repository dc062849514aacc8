from scheduler.simulate.outcomes import WorkloadOutcome, workload_outcomes
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.workloads import workload_of
from scheduler.simulate.world import World


def test_pending_pods_are_desired_but_not_available():
    template = {"spec": {"containers": [{"name": "main", "image": "app"}]}}
    value = {"kind": "Deployment", "metadata": {"name": "web"}, "spec": {"replicas": 2, "template": template}}
    world = World([], [workload_of(value, "web.yaml")])
    make_missing_pods(world)
    assert workload_outcomes(world) == [WorkloadOutcome("Deployment default/web", 2, 0)]
