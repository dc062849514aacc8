"""Who holds what, and what a pod's owner can change about it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.api import vgpu
from scheduler.cache.state import ClusterState
from scheduler.volcano.vgpu.ledger import MEMORY, Ledger
from tests.builders import state
from tests.volcano.vgpu.rig import gpu_node, gpu_pod, holder, registration, share


def memory_in_use(*versions):
    """Apply the versions of pods in turn on a node with the cards a and b, and return the memory used on each."""
    cluster = state([gpu_node("n0", registration("a", "b"))])
    ledger = Ledger(cluster)
    ledger.sync()
    for pod in versions:
        cluster.set_pod(cluster.info(pod.build()))
    return ledger.used[MEMORY, 0].tolist()


def claiming(text, *shares):
    return gpu_pod("h0", *shares, notes={} if text is None else {vgpu.SHARES: text}).on("n0")


@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        (holder("h0", "a", 30), [30, 0]),
        (holder("h0", "a", 30).scheduler("other"), [30, 0]),
        (holder("h0", "a", 30).terminating(), [0, 0]),
        (claiming("a,NVIDIA,10,0:;a,NVIDIA,20,0:", share(10), {}, share(20)), [30, 0]),
        (claiming("a,NVIDIA,1,0:", share(30)), [30, 0]),
        (claiming("a,NVIDIA,50,0:", share(30)), [50, 0]),
        (claiming("a,NVIDIA,100,100:b,NVIDIA,100,100:", {}), [0, 0]),
        (claiming("a,NVIDIA,100,100:b,NVIDIA,100,100:", share(30)), [30, 30]),
        (claiming(None, share(30)), [30, 30]),
        (claiming("nonsense", share(30)), [30, 30]),
        (claiming("elsewhere,NVIDIA,30,0:", share(30)), [30, 30]),
        (claiming(None, share(30, cards=0)), [0, 0]),
    ],
)
def test_what_a_bound_pod_holds(pod, expected):
    assert memory_in_use(pod) == expected


@pytest.mark.parametrize("text", [None, "", "b,NVIDIA,30,0:", "a,NVIDIA,100,0:"])
def test_editing_the_annotation_of_a_bound_pod_changes_nothing(text):
    assert memory_in_use(holder("h0", "a", 30), claiming(text, share(30)), claiming(text, share(30))) == [30, 0]


def test_an_annotation_that_follows_the_bind_is_read():
    assert memory_in_use(claiming(None, share(30)), holder("h0", "b", 30)) == [0, 30]


NODE, POD = st.sampled_from(["n0", "n1", "n2"]), st.sampled_from(["g0", "g1", "h0", "h1"])
TEXTS = [None, "bad", registration("a"), registration("b", "a"), registration(*"abc", memory=50)]
STEP = st.one_of(
    st.tuples(st.just("node"), NODE, st.sampled_from(TEXTS)),
    st.tuples(st.just("no node"), NODE),
    st.tuples(st.just("pod"), POD, NODE, st.sampled_from("abc"), st.sampled_from([0, 100]), st.booleans()),
    st.tuples(st.just("no pod"), POD),
    st.tuples(st.just("evicting"), st.sets(POD)),
    st.tuples(st.just("sync")),
)


@given(st.lists(STEP, max_size=30))
def test_the_incremental_ledger_equals_a_rebuilt_one(steps):
    cluster, evicting = ClusterState(), set()
    ledger = Ledger(cluster)
    for step in steps:
        match step:
            case "node", name, text:
                cluster.set_node(gpu_node(name, text).build())
            case "no node", name:
                cluster.remove_node(name)
            case "pod", name, node, card, cores, preempted:
                pod = holder(name, card, 10, cores, on=node).uid(name)
                if preempted:
                    pod = pod.terminating().condition("DisruptionTarget", "True", "PreemptionByScheduler")
                cluster.set_pod(cluster.info(pod.build()))
            case "no pod", name:
                cluster.remove_pod(name)
            case "evicting", evicting:
                ledger.set_evicting(evicting)
            case _:
                ledger.sync()
    rebuilt = Ledger(cluster)
    rebuilt.set_evicting(evicting)
    assert contents(ledger) == contents(rebuilt)


def contents(ledger):
    ledger.sync()
    arrays = (ledger.cards[:2], ledger.used, ledger.leaving, ledger.counts)
    entries = [[(index, array[index]) for index in zip(*array.nonzero(), strict=True)] for array in arrays]
    return entries, ledger.registrations, ledger.refused, dict(ledger.leaving_rows), dict(ledger.unknown_rows)
