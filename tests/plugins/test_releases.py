"""The decisions of the default plugins that Kubernetes 1.38 changed, with the values of both releases."""

import msgspec
import pytest

from scheduler.api.objects import PodDisruptionBudget
from scheduler.api.selectors import EVERYTHING
from scheduler.framework.events import QueueingHint
from scheduler.framework.status import Code
from scheduler.plugins.defaultpreemption.budgets import KIND, Budgets, BudgetSource
from scheduler.plugins.defaultpreemption.victims import Order
from scheduler.plugins.podtopologyspread.counts import matching_pods
from tests.builders import info, node, pod, pod_term, state
from tests.plugins.harness import cycle_of, in_tree, raw_scores, verdicts

OLD, NEW = (1, 37), (1, 38)
QUEUE, SKIP = QueueingHint.QUEUE, QueueingHint.SKIP


def budget(selector):
    manifest = {"metadata": {"namespace": "default", "name": "b"}, "spec": {"selector": selector}}
    return msgspec.convert(manifest, PodDisruptionBudget)


@pytest.mark.parametrize(
    ("selector", "victim", "expected"),
    [
        ({}, pod("v").label(app="a"), [False, True]),
        ({}, pod("v"), [False, True]),
        ({"matchExpressions": [{"key": "app", "operator": "DoesNotExist"}]}, pod("v"), [False, True]),
        ({"matchLabels": {"app": "a"}}, pod("v").label(app="a"), [True, True]),
        ({}, pod("v").namespace("other"), [False, False]),
        (None, pod("v").label(app="a"), [False, False]),
    ],
    ids=["empty", "empty and no labels", "no labels", "matching", "other namespace", "absent"],
)
def test_budgets_match_empty_selectors_and_labels_from_1_38(selector, victim, expected):
    objects = state().objects
    objects.set(KIND, budget(selector))
    assert [BudgetSource(objects, release).current().violating([info(victim)])[0] for release in (OLD, NEW)] == expected


@pytest.mark.parametrize(("release", "code"), [(OLD, Code.ERROR), (NEW, Code.UNSCHEDULABLE_AND_UNRESOLVABLE)])
def test_a_node_that_needs_no_victim_is_no_error_from_1_38(release, code):
    assert Order([info(pod("v"))], Budgets(()), 0.0, release).eviction("n", [False]).code is code


class TestSpreadingWithAnEmptySelector:
    INCOMING = pod("p").spreads("zone", labelSelector={})

    def cluster(self, release):
        nodes = [node("a").label(zone="a"), node("b").label(zone="b")]
        return state(nodes, [pod("x").on("a"), pod("y").namespace("other").on("b")], release=release)

    @pytest.mark.parametrize(("release", "feasible"), [(OLD, ["a", "b"]), (NEW, ["b"])])
    def test_the_filter_counts_the_namespaces_pods_from_1_38(self, release, feasible):
        cluster = self.cluster(release)
        found = verdicts(in_tree("PodTopologySpread", cluster), cycle_of(cluster, self.INCOMING))
        assert [name for name, status in found.items() if status is None] == feasible

    @pytest.mark.parametrize(("release", "total"), [(OLD, 0), (NEW, 1)])
    def test_scores_and_explanations_use_the_same_counter(self, release, total):
        assert matching_pods(self.cluster(release), "default", EVERYTHING).total == total


@pytest.mark.parametrize(("release", "fit"), [(OLD, 97), (NEW, 50)])
def test_the_fit_score_counts_pod_level_requests_from_1_38(release, fit):
    cluster = state([node("n").capacity(cpu="4", memory="8Gi")], release=release)
    cycle = cycle_of(cluster, pod("p").set("spec.resources.requests", {"cpu": "3", "memory": "2Gi"}))
    assert raw_scores(in_tree("NodeResourcesFit", cluster), cycle) == {"n": fit}


@pytest.mark.parametrize("release", [OLD, NEW])
def test_the_balance_score_counts_pod_level_requests_on_both(release):
    cluster, requests = (
        state([node("n").capacity(cpu="4", memory="8Gi")], release=release),
        {"cpu": "3", "memory": "2Gi"},
    )
    plugin = in_tree("NodeResourcesBalancedAllocation", cluster)
    whole, summed = pod("p").set("spec.resources.requests", requests), pod("p").requests(requests)
    assert raw_scores(plugin, cycle_of(cluster, whole)) == raw_scores(plugin, cycle_of(cluster, summed))


class TestAffinityHints:
    TERM = pod_term("zone", {"app": "db"}, namespaceSelector={"matchLabels": {"team": "a"}})
    NEAR, APART = pod("p").requires_pods(TERM), pod("p").requires_pods(TERM, anti=True)
    DB = pod("db").label(app="db").namespace("a").on("n")

    @pytest.mark.parametrize(
        ("waiting", "old", "new", "expected"),
        [
            (NEAR, None, DB, QUEUE),
            (NEAR, DB.label(app="web"), DB, QUEUE),
            (APART, DB, None, QUEUE),
            (APART, DB, DB.label(app="web"), QUEUE),
            (pod("p").label(app="db").namespace("a"), APART.on("n"), None, QUEUE),
            (NEAR, None, DB.namespace("unknown"), QUEUE),
            (NEAR, None, DB.namespace("unknown").label(app="web"), SKIP),
            (NEAR, None, DB.namespace("b"), SKIP),
        ],
        ids=["added", "relabelled", "deleted", "unlabelled", "its term", "unknown", "unknown and other", "other team"],
    )
    def test_namespace_selectors_are_resolved_from_1_38(self, waiting, old, new, expected):
        found = []
        for release in (OLD, NEW):
            cluster = state(namespaces={"a": {"team": "a"}, "b": {"team": "b"}}, release=release)
            hint = in_tree("InterPodAffinity", cluster).events_to_register()[0].hint
            found.append(hint(info(waiting), old and info(old), new and info(new)))
        assert found == [SKIP, expected]
