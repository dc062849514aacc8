"""Transactions change the state tentatively and leave no trace."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.cycle.group import transaction
from scheduler.cycle.group.transaction import Workspace
from scheduler.cycle.group.verify import verify
from scheduler.framework.cycle import Cycle
from scheduler.framework.group import Participant
from scheduler.framework.runtime.reserve_permit import run_reserve
from tests.builders import pod
from tests.cycle.group.rig import GroupRig


class Ledger(Participant):
    def __init__(self):
        self.operations = []

    def apply(self, operation):
        if operation.pod.name == "bad":
            raise KeyError("bad")
        self.operations.append(operation)

    def revert(self, operation):
        self.operations.remove(operation)


def cycle_for(rig, name, claim=0):
    builder = pod(name).cpu("1").volume("data", persistentVolumeClaim={"claimName": f"c{claim}"})
    cycle = Cycle(rig.state.info(builder.build()), rig.state, "volcano")
    assert verify(rig.profile, cycle, "n0", refilter=True) == ""
    return cycle


def storage_rig():
    """Return three running pods, two volumes and three unbound claims, of which c0 is reserved already."""
    rig = GroupRig(100)
    rig.add("storage.k8s.io/v1", "StorageClass", "s", provisioner="csi", volumeBindingMode="WaitForFirstConsumer")
    spec, size = {"storageClassName": "s", "accessModes": ["ReadWriteMany"]}, {"storage": "1Gi"}
    for index in range(3):
        rig.put(pod(f"r{index}").cpu("1").host_port(80 + index).on("n0"))
        rig.add("v1", "PersistentVolumeClaim", f"c{index}", spec=spec | {"resources": {"requests": size}})
    for index in range(2):
        rig.add("v1", "PersistentVolume", f"v{index}", spec=spec | {"capacity": size}, status={"phase": "Available"})
    assert run_reserve(rig.profile.reserve, cycle_for(rig, "binding"), "n0") is None
    rig.state.nominations.add(rig.state.info(pod("held").scheduler("volcano").build()), "n0")
    return rig


def snapshot(state):
    columns = [column.tolist() for column in state.nodes.columns]
    objects = {item.metadata.name: item for _, item in state.assumed_objects}
    return columns, state.pods.on_node("n0"), dict(state.assumed), objects, state.nominations.on_node("n0")


def check_no_trace(transactions):
    rig, ledger = storage_rig(), Ledger()
    initial = snapshot(rig.state)
    with Workspace(rig.state, rig.profile, [ledger]) as workspace:
        for number, (operations, ending) in enumerate(transactions):
            before, outer = snapshot(rig.state), workspace.begin()
            for position, (kind, index) in enumerate(operations):
                inner = workspace.begin()
                if kind != "evict":
                    assert getattr(inner, kind)(cycle_for(rig, f"p{number}-{position}", index), "n0") is None
                elif victim := rig.state.pods.get(rig.pod(f"r{index}").metadata.uid):
                    inner.evict(victim, "preempt")
                outer.merge(inner)
            if ending == "commit":
                outer.commit("g")
            elif ending == "discard":
                outer.discard()
                assert snapshot(rig.state) == before, "trace"
        kept = set(ledger.operations)
    assert (snapshot(rig.state), ledger.operations) == (initial, []), "trace"
    assert kept == {*workspace.plan.undecided, *(op for one in workspace.plan.commits for op in one.operations)}


OPERATIONS = st.lists(st.tuples(st.sampled_from(["allocate", "pipeline", "evict"]), st.integers(0, 2)), max_size=5)


@settings(max_examples=60)
@given(st.lists(st.tuples(OPERATIONS, st.sampled_from(["commit", "discard", "keep"])), max_size=4))
def test_discarding_and_closing_leave_no_trace(transactions):
    check_no_trace(transactions)


@pytest.mark.parametrize(
    ("target", "operation"),
    [
        (f"{transaction.__name__}.run_unreserve", ("allocate", 1)),
        ("scheduler.cache.assumed.AssumedObjects.rewind", ("allocate", 0)),
        ("scheduler.cache.pods.PodTable.arrange", ("evict", 0)),
    ],
)
def test_the_check_finds_a_missing_undo_step(monkeypatch, target, operation):
    check_no_trace([([operation], "discard")])
    monkeypatch.setattr(target, lambda *_: None)
    with pytest.raises(AssertionError, match="trace"):
        check_no_trace([([operation], "discard")])


def test_a_failed_operation_leaves_no_trace():
    rig = storage_rig()
    with Workspace(rig.state, rig.profile, [Ledger()]) as workspace:
        before, work = snapshot(rig.state), workspace.begin()
        with pytest.raises(KeyError):
            work.allocate(cycle_for(rig, "bad", 1), "n0")
        unfiltered = Cycle(rig.state.info(pod("p").build()), rig.state, "volcano")
        assert "VolumeBinding" in work.allocate(unfiltered, "n0").message
        assert (snapshot(rig.state), work.operations) == (before, [])


def test_a_participant_that_fails_to_revert_does_not_stop_the_undo():
    rig, ledger = storage_rig(), Ledger()
    with Workspace(rig.state, rig.profile, [ledger]) as workspace:
        before, work = snapshot(rig.state), workspace.begin()
        for index in (1, 2):
            work.allocate(cycle_for(rig, f"p{index}", index), "n0")
        ledger.operations.clear()
        with pytest.raises(ValueError, match="not in list"):
            work.discard()
        assert snapshot(rig.state) == before


def test_a_pod_in_its_binding_cycle_cannot_be_evicted():
    rig = GroupRig(1)
    placed = rig.state.assume(rig.state.info(pod("p").build()), "n0")
    with Workspace(rig.state, rig.profile) as workspace, pytest.raises(ValueError, match="not bound"):
        workspace.begin().evict(placed, "preempt")
