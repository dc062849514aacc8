"""Events about vendor plugins that Berth skips."""

from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.status.reporter import StatusReporter
from tests.builders import node
from tests.cycle.group.rig import CONF, GroupRig, member

NPU = "huawei.com/Ascend910"
WITH_VENDOR = CONF + "- plugins: [{name: volcano-npu_v6.0.RC1_linux-x86_64}]\n"


def rig_with_npus(conf):
    rig = GroupRig(8, conf=conf)
    rig.runner.listeners.append(StatusReporter(rig.scheduler.handle, "volcano", lambda: rig.runner.conf).publish)
    rig.put(node("npu").capacity(cpu="8", **{NPU: "1"}))
    rig.add_gang("g", 1)
    containers = [{"resources": {"requests": {NPU: "1"}}}]
    rig.put(*(member("g", index).priority(-index).set("spec.containers", containers) for index in (1, 2)))
    return rig


def told(rig):
    events = [event for event in rig.cluster.events if event.reason == "UnsupportedPlugin"]
    assert all(NPU in event.note and not event.series for event in events)
    return sorted(event.regarding.name for event in events)


async def test_bound_and_waiting_pods_are_told_once():
    rig = rig_with_npus(WITH_VENDOR)
    await rig.turn()
    assert (rig.bound(), told(rig)) == ({"g0", "g1"}, ["g1", "g2"])
    rig.put(member("g", 3))
    await rig.turn()
    rig.delete(member("g", 1))
    await rig.turn()
    assert (rig.bound(), told(rig)) == ({"g0", "g2", "g3"}, ["g1", "g2"])


async def test_a_waiting_pod_is_told_when_a_reload_adds_the_plugin():
    rig = rig_with_npus(CONF)
    await rig.turn()
    assert told(rig) == []
    rig.runner.set_conf(parse_conf(WITH_VENDOR))
    await rig.turn()
    assert told(rig) == ["g2"]
