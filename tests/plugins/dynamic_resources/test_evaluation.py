"""The verdicts for nodes."""

import numpy as np

from scheduler.plugins.dynamic_resources.budget import Budgets
from scheduler.plugins.dynamic_resources.demand import demand_of
from scheduler.plugins.dynamic_resources.evaluation import Evaluation, Verdict
from tests.builders import info
from tests.fakes.devices import allocated, claim, cluster_with, first_available, gpu, gpus, resource_slice, user


def test_verdicts_and_scores():
    slices = [resource_slice("a", gpus(3)), resource_slice("b", gpus(1)), resource_slice("c", [gpu("x"), gpu("x")])]
    claims = claim("old", status=allocated("a", "gpu-0")), claim("new", first_available({"count": 2}, {}))
    cluster = cluster_with(*slices, *claims, nodes="abcd")
    pod = info(user("p", "old", "new"), cluster)
    evaluation = Evaluation(pod, demand_of(pod, cluster.objects), cluster, Budgets(0), 600)
    verdicts = [Verdict.FITS, Verdict.ELSEWHERE, Verdict.INVALID_POOL, Verdict.NO_DEVICES]
    assert evaluation.filter(np.arange(4)).tolist() == verdicts
    assert (evaluation.scores[:2].tolist(), list(evaluation.unusable)) == ([8, 7], ["old"])
