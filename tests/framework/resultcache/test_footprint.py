"""Vectors are counted once, and a profile's memory stays within its limit however many applications it schedules."""

import gc
import tracemalloc

import numpy as np
import pytest

from scheduler.cycle.algorithm import Algorithm
from scheduler.framework.resultcache.footprint import Footprint, vectors_in
from scheduler.framework.resultcache.shape_cache import ShapeCaches
from tests.builders import info, node, pod, pod_term, state
from tests.plugins.harness import default_profile


def test_a_shared_vector_counts_until_its_last_owner_goes():
    footprint, shared = Footprint(), np.zeros(100, np.int64)
    footprint.set("a", [shared, shared, np.zeros(10, np.uint8)])
    footprint.set("b", [shared, [1000, 2000]])
    assert footprint.bytes == 800 + 10 + 80
    footprint.set("a", [shared])
    footprint.remove("b")
    assert footprint.bytes == 800
    footprint.remove("a")
    footprint.remove("a")
    assert footprint.bytes == 0


def test_values_without_vectors_are_skipped():
    class Holder:
        def vectors(self):
            return [[1], [2]]

    assert list(vectors_in([None, Holder(), {}])) == [[1], [2]]


HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
NODES = 1000
LIMIT = 256 << 10


def application(app):
    labels = {"app": f"app-{app}"}
    selector = {"labelSelector": {"matchLabels": labels}}
    base = pod("p").label(**labels).cpu(f"{app + 1}m").memory("1Mi").image(f"app-{app}:1")
    return [
        base,
        base.spreads(ZONE, soft=True, **selector).prefers_pods(5, pod_term(HOST, labels), anti=True),
        base.spreads(HOST, **selector),
        base.spreads(ZONE, **selector).requires_pods(pod_term(HOST, labels), anti=True),
    ][app % 4]


def vector_bytes(max_bytes, percentage):
    """Return the NumPy memory left after three pods each of 100 applications, without garbage collection."""
    cluster = state([node(f"n{n}").label(**{HOST: f"n{n}"}).zone(f"z{n % 3}") for n in range(NODES)])
    profile = default_profile(cluster)
    profile.caches = ShapeCaches(512, sees_labels=False, max_bytes=max_bytes)
    algorithm = Algorithm(cluster, percentage_of_nodes_to_score=percentage, strict=True)
    gc.disable()
    tracemalloc.start()
    try:
        for number in range(300):
            waiting = info(application(number // 3).set("metadata.uid", str(number)), cluster)
            decision = algorithm.decide(profile, waiting)
            cluster.assume(waiting, cluster.nodes.name(int(decision.leaders[0])))
            decision.cycle.rejections = None  # as the scheduler does
        arrays = tracemalloc.take_snapshot().filter_traces([tracemalloc.DomainFilter(True, np.lib.tracemalloc_domain)])
        return sum(trace.size for trace in arrays.traces)
    finally:
        tracemalloc.stop()
        gc.enable()


@pytest.mark.parametrize("percentage", [100, 30])
def test_memory_does_not_grow_with_applications_times_nodes(percentage):
    unmeasured = 8 * 8 * 8 * NODES  # the eight newest shapes, with up to eight vectors each
    assert vector_bytes(LIMIT, percentage) < LIMIT + unmeasured


def test_without_the_limit_it_does():
    assert vector_bytes(1 << 30, 100) > 10 * LIMIT
