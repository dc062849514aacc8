"""Failures beside the decision do not stop scheduling."""

from unittest.mock import Mock

from scheduler.framework.interface import PreFilterPlugin
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig, profile_of


async def test_a_pod_is_bound_although_its_attempt_cannot_be_recorded(caplog):
    rig = Rig(journal=Mock(**{"attempted.side_effect": OverflowError}))
    rig.put(node("n"), pod("p"))
    await rig.run()
    assert rig.node_of("p") == "n"
    assert "Recording the attempt of pod default/p failed" in caplog.text
    assert rig.metrics.object_errors.labels("Pod").value == 1


async def test_a_profile_changes_although_a_plugin_fails_to_take_over():
    class Broken(PreFilterPlugin):
        name = "Broken"
        pre_filter = Mock(return_value=None)
        take_over = Mock(side_effect=KeyError)

    rig = Rig(Broken())
    new = profile_of(*{**rig.scheduler.profiles[PROFILE].plugins, "Broken": Broken()}.values())
    rig.scheduler.change_profile(new)
    assert rig.scheduler.profiles[PROFILE] is new
    assert rig.metrics.plugin_errors.labels("Broken", "TakeOver").value == 1
