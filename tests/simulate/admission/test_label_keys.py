"""Label keys of pods that share a spec."""

from __future__ import annotations

from scheduler.simulate.admission.label_keys import affinity_terms
from tests.simulate.admission.objects import applied, new_pod


def test_each_pod_gets_its_own_label_value():
    term = {"topologyKey": "zone", "labelSelector": {}, "matchLabelKeys": ["rev"]}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    world = applied(*(new_pod(rev, meta={"labels": {"rev": rev}}, affinity=affinity) for rev in "ab"))
    terms = [term for pod in world.pods.values() for term in affinity_terms(pod.spec)]
    assert [each.values for term in terms for each in term.label_selector.match_expressions] == [("a",), ("b",)]
