"""No bind is sent onto room that is known to be gone, and a gang is rejected as a unit."""

import pytest

from scheduler.cycle import bind_check
from scheduler.explain.journey import describe_state
from scheduler.explain.pod_view import pod_view
from tests.builders import node, pod, pod_term
from tests.contrib.coscheduling import rig as coscheduling
from tests.cycle.group.rig import GroupRig, SlowPreBind
from tests.cycle.rig import PROFILE, Rig, suspended
from tests.cycle.rivals.rig import (
    OTHER,
    TIMEOUT,
    attempt,
    queue_binds,
    rival,
    start_yielding,
    unschedulable,
    yielding,
    yielding_rig,
)
from tests.fakes.devices import allocated, claim, user
from tests.gangs.rig import GangRig, machine, members
from tests.plugins.dynamic_resources.writes import holds, rig_with

NODE = node("n").capacity(cpu="2", pods="2").label(disk="ssd")
POD = pod("p").cpu("2").label(app="web").node_selector(disk="ssd").host_port(80)
THEIRS = pod("theirs").scheduler(OTHER).on("n")
LOST_CPU = "changed before the bind: Insufficient cpu"
LOSSES = [
    (THEIRS.cpu("1"), "Insufficient cpu"),
    (THEIRS.host_port(80), "free ports"),
    (THEIRS.requires_pods(pod_term("disk", {"app": "web"}), anti=True), "anti-affinity"),
    (NODE.unschedulable(), "unschedulable"),
    (NODE.taint("broken"), "untolerated taint"),
    (NODE.label(disk="hdd"), "node affinity/selector"),
    (NODE.capacity(cpu="1"), "Insufficient cpu"),
    (NODE.capacity(pods="0"), "Too many pods"),
    (None, "it was deleted"),
]


def hold_in_pre_bind(rig):
    plugin = SlowPreBind("p")
    rig.scheduler.profiles[PROFILE].pre_bind.append(plugin)
    return lambda: plugin.result.set_result(None)


def hold_in_writer(rig):
    return queue_binds(rig).set


@pytest.mark.parametrize("hold", [hold_in_pre_bind, hold_in_writer])
@pytest.mark.parametrize(("change", "reason"), LOSSES)
async def test_a_pod_that_lost_its_node_returns_to_the_queue(hold, change, reason):
    rig = Rig()
    release = hold(rig)
    rig.put(NODE, POD)
    await attempt(rig)
    rig.put(change) if change else rig.delete(NODE)
    release()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.where("p"), dict(rig.state.assumed)) == ("", "active", {})
    (note,) = rig.notes()
    assert note.startswith('node "n" changed before the bind: ')
    assert reason in note
    assert (rig.pod("p").status.nominated_node_name, rig.metrics.binds_aborted.labels().value) == ("", 1)
    assert not rig.scheduler.binding_cycle.check.binds.by_uid


async def test_a_filter_that_raises_during_the_check_stops_the_bind(monkeypatch, caplog):
    def fail(*_):
        raise OSError("broken")

    rig = Rig()
    release = queue_binds(rig)
    rig.put(NODE, POD)
    await attempt(rig)
    monkeypatch.setattr(type(rig.scheduler.profiles[PROFILE].plugins["NodePorts"]), "filter", fail)
    rig.put(NODE.label(rack="1"))
    release.set()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.notes()) == ("", ['node "n" changed before the bind: OSError: broken'])
    assert "Rechecking the node of pod default/p failed" in caplog.messages


async def test_the_room_is_lost_to_a_resize():
    rig = Rig()
    release = queue_binds(rig)
    rig.put(NODE, THEIRS.cpu("1"), pod("p").cpu("1"))
    await attempt(rig)
    rig.put(THEIRS.cpu("2"))
    release.set()
    await rig.scheduler.settle()
    assert rig.node_of("p") == ""


async def test_only_the_pods_that_no_longer_fit_are_rejected():
    rig = Rig()
    release = queue_binds(rig)
    rig.put(node("n").capacity(cpu="3"), *(pod(name).cpu("1") for name in "abc"))
    await attempt(rig)
    rig.put(THEIRS.cpu("1"))
    release.set()
    await rig.scheduler.settle()
    assert sorted(map(rig.node_of, "abc")) == ["", "n", "n"]


@pytest.mark.parametrize(
    ("changes", "checks"),
    [
        ([], 0),
        ([NODE.condition("Ready", "True"), THEIRS.set("status.phase", "Running"), node("m"), pod("q").on("m")], 0),
        ([NODE.label(rack="1")], 1),
    ],
)
async def test_only_a_node_that_changed_is_filtered_again(monkeypatch, changes, checks):
    calls = []
    monkeypatch.setattr(bind_check, "lost_node", lambda *args, **_: calls.append(args) or "")
    rig = Rig()
    release = queue_binds(rig)
    rig.put(NODE, THEIRS, POD)
    await attempt(rig)
    rig.put(*changes)
    release.set()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), len(calls)) == ("n", checks)


@pytest.mark.parametrize(("change", "bound_to"), [(THEIRS.cpu("1"), ""), (THEIRS, "n")])
async def test_a_change_counts_while_a_suspended_attempt_defers_it(change, bound_to):
    rig = Rig()
    release = queue_binds(rig)
    rig.put(NODE, node("m").capacity(cpu="1").label(disk="hdd"), POD, pod("q").node_selector(disk="hdd"))
    await attempt(rig)
    rig.put(pod("slow").cpu("99"))
    async with suspended(rig):
        rig.put(change)
        release.set()
        await rig.scheduler.settle(0.01)
        assert (rig.node_of("p"), rig.node_of("q")) == ("", "m")
    assert rig.node_of("p") == bound_to


@pytest.mark.parametrize("sent", [True, False])
async def test_a_bind_that_began_without_a_task_is_ended_by_the_writer(sent):
    rig = Rig()
    told, binder = [], rig.scheduler.profiles[PROFILE].plugins["DefaultBinder"]
    binder._soon = lambda _ns, _name, uid, _node, on_result: not told.append((uid, on_result))
    rig.put(NODE, POD)
    await attempt(rig)
    ((uid, on_result),) = told
    rig.put(THEIRS.cpu("0" if sent else "1"))
    assert (rig.scheduler.binding_cycle.check.before_request(uid) == "") is sent
    rig.put(THEIRS.cpu("1"))
    on_result(False)
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.notes()) == ("n", [])  # This writer does not ask the check.


@pytest.mark.parametrize("queued", [False, True])
async def test_a_coscheduling_gang_is_rejected_as_a_unit(queued):
    rig = coscheduling.Rig(*map(coscheduling.node, "abc"), coscheduling.group("g", 3), *coscheduling.members("g", 3))
    release = queue_binds(rig)
    await rig.step(3 if queued else 2)
    taken = rig.scheduler.state.pods.get("default.g-1").node_name
    rig.put(coscheduling.pod("theirs", nodeName=taken))
    release.set()
    await rig.step(0 if queued else 1)
    await rig.scheduler.settle()
    assert (rig.bound, dict(rig.scheduler.state.assumed), len(rig.scheduler.queue)) == (["theirs"], {}, 3)
    assert rig.message("g-0") == f'node "{taken}" of another member of the gang {LOST_CPU}'
    assert [rig.pod(f"g-{index}").status.nominated_node_name for index in range(3)] == ["", "", ""]


async def test_a_pod_group_is_rejected_as_a_unit_and_placed_elsewhere():
    rig = GangRig()
    release = queue_binds(rig)
    rig.group("train", 2)
    rig.put(machine("n"), machine("m"), machine("o"), *members("train", 3))
    await attempt(rig)
    rig.put(THEIRS.on(rig.state.pods.get("train-1").node_name).cpu("1"))
    release.set()
    await rig.scheduler.settle()
    assert (set(rig.bound()), dict(rig.state.assumed)) == ({"theirs"}, {})
    await rig.retry()
    assert len(set(rig.bound().values())) == len(rig.bound()) == 3


async def test_a_volcano_gang_is_rejected_as_a_unit():
    rig = GroupRig(1, 1)
    release = queue_binds(rig)
    rig.add_gang("g", 2)
    assert (await rig.runner.step()).binds
    rig.put(THEIRS.on("n1").cpu("1"))
    release.set()
    await rig.scheduler.settle()
    assert (rig.bound(), dict(rig.state.assumed)) == ({"theirs"}, {})
    rig.put(node("n2").capacity(cpu="1"))
    await rig.turn()
    assert rig.bound() == {"theirs", "g0", "g1"}


class TestYielding:
    @pytest.fixture
    async def rig(self):
        rig = yielding_rig(node("n").capacity(cpu="1"), rival("r"), pod("p").cpu("1"))
        await attempt(rig)
        assert yielding(rig) == ["p"]
        yield rig
        rig.scheduler.stop()
        await rig.scheduler.settle()

    @pytest.mark.parametrize(
        ("settled", "bound_to", "result"),
        [(rival("r").on("n"), "", "lost"), (rival("r").on("m"), "n", "kept"), (unschedulable(rival("r")), "n", "kept")],
    )
    async def test_the_rival_settles_first(self, rig, settled, bound_to, result):
        rig.put(settled)
        await rig.scheduler.settle()
        assert (rig.node_of("p"), rig.metrics.yields.labels(result).value) == (bound_to, 1)

    async def test_other_pods_are_bound_meanwhile(self, rig):
        rig.put(node("big").capacity(cpu="64"), pod("q").cpu("1"))
        await attempt(rig)
        assert (rig.node_of("q"), yielding(rig)) == ("big", ["p"])

    async def test_a_flood_delays_the_bind_only_until_the_timeout(self, rig):
        for number in range(10):
            rig.waits.advance(TIMEOUT / 10)
            rig.put(rival(f"flood-{number}"), unschedulable(rival(f"done-{number}")))
        await rig.scheduler.settle()
        assert (rig.node_of("p"), rig.metrics.yields.labels("timeout").value) == ("n", 1)

    async def test_the_explanation_names_the_scheduler(self, rig):
        view = pod_view(rig.scheduler, None, "default", "p")
        assert (view.state, view.yields_to) == ("Pending", OTHER)
        assert f"default/p is pending and yielding to {OTHER}, whose pending pods" in describe_state(view, "")

    async def test_a_shutdown_does_not_wait(self, rig):
        rig.scheduler.stop()
        await rig.scheduler.settle()
        assert (rig.node_of("p"), rig.notes(), dict(rig.state.assumed)) == ("", ["the scheduler is stopping"], {})

    async def test_a_preemptor_needs_no_eviction(self, rig):
        rig.put(pod("urgent").cpu("1").priority(9))
        await attempt(rig)
        await rig.scheduler.settle()
        assert rig.notes().count("preempted by DefaultPreemption") == 1
        assert (rig.node_of("p"), dict(rig.state.assumed)) == ("", {})


async def test_a_rival_that_arrives_behind_the_rate_limiter_goes_first():
    rig = yielding_rig(node("n").capacity(cpu="1"), pod("p").cpu("1"))
    release = queue_binds(rig)
    await attempt(rig)
    rig.put(rival("r"))
    release.set()
    await attempt(rig)
    assert yielding(rig) == ["p"]
    rig.delete(rival("r"))
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.notes()) == ("n", [])


@pytest.mark.parametrize("event", ["rival binds", "member is deleted", "rival leaves"])
async def test_a_gang_yields_as_a_unit(event):
    nodes = coscheduling.node("a"), coscheduling.node("b", 64)
    pinned = {"nodeSelector": {"small": "y"}}
    nodes[0]["metadata"]["labels"] = pinned["nodeSelector"]
    rig = coscheduling.Rig(*nodes, coscheduling.group("g", 2), coscheduling.pod("g-0", "g", **pinned))
    start_yielding(rig)
    rig.cluster.put(rival("r").build())
    rig.put(coscheduling.pod("g-1", "g"), coscheduling.pod("g-2", "g"))
    await attempt(rig)
    assert yielding(rig) == ["g-0", "g-1", "g-2"]
    if event == "member is deleted":
        rig.terminate("g-0")
    rig.cluster.put(rival("r").on("a" if event == "rival binds" else "b").build())
    await rig.scheduler.settle()
    assert len([name for name in rig.bound if name.startswith("g-")]) == (3 if event == "rival leaves" else 0)


async def test_devices_that_a_rival_took_are_never_written():
    rig = rig_with(2)
    start_yielding(rig)
    rig.store(claim("r"))
    rig.put(user("r").scheduler(OTHER))
    await attempt(rig)
    assert yielding(rig) == ["p"]
    rig.store(claim("r", status=allocated("n", "gpu-0")))
    rig.put(user("r").scheduler(OTHER).on("n"))
    await rig.scheduler.settle()
    assert ("lost a race" in rig.notes()[0], holds(rig)) == (True, [])
    await rig.run()
    assert (rig.node_of("p"), rig.notes("DeviceAllocatedTwice")) == ("n", [])


async def test_devices_that_a_rival_allocates_after_pre_bind_are_given_up():
    rig = rig_with(2)
    start_yielding(rig)
    release = queue_binds(rig)
    await attempt(rig)
    await rig.spin()
    assert rig.devices("p") == ["n/gpu-0"]
    rig.put(user("r").scheduler(OTHER))
    release.set()
    await rig.spin()
    assert yielding(rig) == ["p"]
    rig.store(claim("r", status=allocated("n", "gpu-0")))
    rig.put(user("r").scheduler(OTHER).on("n"))
    await rig.scheduler.settle()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.devices("p")) == ("", [])
    await rig.retry()
    assert (rig.node_of("p"), rig.devices("p")) == ("n", ["n/gpu-1"])
