"""The sentences of `berth explain`."""

import numpy as np
import pytest

from scheduler.contrib.least_stranded import LeastStranded
from scheduler.sdk import ScorePair
from tests.builders import info, state
from tests.contrib.least_stranded.gpus import job, machine, manifests, placed
from tests.contrib.least_stranded.test_mix import gpu_node, gpu_pod
from tests.plugins.harness import handle


def explain(items):
    """Return the note on the first pod's node, as `berth explain` gets it before the pod is placed."""
    notes = []

    class Noting(LeastStranded):
        def score(self, cycle, nodes):
            raw = super().score(cycle, nodes)
            rows = nodes.indices[np.argsort(-raw)[:2]]
            notes.append(self.score_note(ScorePair(cycle.state, None, cycle.pod, tuple(rows), (0, 0))))
            return raw

    placed(items, plugins={"LeastStranded": Noting})
    return notes[0]


@pytest.mark.parametrize(("shared", "devices"), [(False, "8 nvidia.com/gpu"), (True, "8 gpu.example.com devices")])
def test_a_whole_node_is_named_even_if_the_runner_up_ties(shared, devices):
    items = manifests([machine("big"), machine("a", 2), machine("b", 2)], [job(1)], shared=shared)
    assert f"preserves a whole node with {devices} (big)" in explain(items)


def test_room_for_a_shape_is_named():
    nodes = [machine("tight", 4, cores=10), machine("roomy", 4, cores=96)]
    items = manifests(nodes, [job(1, cores=8), job(1, cores=3), job(1, cores=3), job(1, cores=3)], gated=[1, 2, 3])
    text = "preserves room on tight for a pod with 1 nvidia.com/gpu and about 3 CPU (the cluster has 3 such pods)"
    assert text in explain(items)


def test_a_bound_pod_is_explained_as_if_it_were_not_there_yet():
    cluster = state([gpu_node("small", 1), gpu_node("big")], [gpu_pod("p").on("small")])
    plugin, bound = LeastStranded(None, handle(cluster)), next(iter(cluster.pods))
    pair = ScorePair(cluster, None, bound, (0, 1), (-1, -2))
    assert plugin.describe_scores(pair) == "on small, it preserves a whole node with 8 nvidia.com/gpu (big)"
    cluster.set_pod(info(gpu_pod("later", 8).on("big"), cluster))
    assert (plugin.describe_scores(pair), plugin.score_note(pair)) == ("", "")
