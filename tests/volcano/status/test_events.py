"""Events of the Volcano profile."""

from scheduler.volcano.kinds import PODS
from scheduler.volcano.status.events import Events
from tests.fakes.volcano_status import StatusCluster


def test_long_notes_are_cut_to_the_api_limit():
    cluster = StatusCluster()
    Events(cluster.handle, "volcano").record(PODS.reference("default", "p"), "Warning", "Why", "é" * 600)
    assert cluster.events("Pod") == [("Why", "é" * 510 + " ...")]
