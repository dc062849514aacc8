"""Opening sessions and running PreFilter."""

import pytest

from scheduler.config.volcano.types import PluginOption
from tests.builders import info, node, pod, state
from tests.volcano.nodes.harness import option, pool

OLD, NEW = pod("old").cpu("32").on("a"), info(pod("new").cpu("1"))


def test_releasing_pods_are_tracked_from_session_to_session() -> None:
    cluster = state([node("a")], [OLD])
    nodes = pool(cluster)
    assert nodes.open([info(OLD).uid, "gone"]).fits_future_idle(NEW, 0)
    assert not nodes.open().fits_future_idle(NEW, 0)
    cluster.set_pod(info(OLD.terminating(), cluster))
    assert nodes.open().fits_future_idle(NEW, 0)
    assert not nodes.open([info(OLD).uid]).fits_future_idle(info(pod("large").cpu("33")), 0)
    cluster.remove_pod(info(OLD).uid)
    cluster.set_pod(info(OLD.uid("next"), cluster))
    assert not nodes.open().fits_future_idle(NEW, 0)


def test_a_returning_node_brings_back_its_terminating_pods() -> None:
    cluster = state([node("a")], [OLD.terminating()])
    nodes = pool(cluster)
    cluster.remove_node("a")
    assert not len(nodes.open().fit().feasible)
    cluster.set_node(node("a").build())
    assert nodes.open().fits_future_idle(NEW, 0)


@pytest.mark.parametrize("entry", [option("predicates"), option("predicates", enablePredicate=False), option("gang")])
def test_a_pod_whose_claim_is_missing_is_rejected_with_any_conf(entry: PluginOption) -> None:
    nodes = pool(state([node("a")]), entry).open()
    claiming = pod("p").add("spec.resourceClaims", {"name": "gpu", "resourceClaimName": "gpu"})
    message = nodes.pre_filter(nodes.cycle(info(claiming, nodes.state)))
    assert 'could not find ResourceClaim "default/gpu"' in str(message)


def test_a_previous_fit_keeps_its_rejections_without_accumulating_them() -> None:
    nodes = pool(state([node("a"), node("b")], [OLD])).open()
    first = nodes.fit(nodes.insufficient(NEW))
    assert nodes.fit(previous=first).feasible.tolist() == [1]
    assert len(nodes.fit(nodes.insufficient(NEW), previous=first).stages) == 1


def test_a_weight_that_could_overflow_is_rejected() -> None:
    with pytest.raises(ValueError, match=r"nodeorder: .*leastrequested\.weight"):
        pool(state(), option("nodeorder", {"leastrequested.weight": 2**62}))
