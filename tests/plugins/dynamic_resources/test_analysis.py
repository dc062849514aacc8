"""Which request a node fails at."""

from scheduler.devices.requests import Cause
from scheduler.framework.explain.survey import Survey
from scheduler.plugins.dynamic_resources.analysis import shortages
from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import claim, device_class, exactly, gpus, resource_slice, user


def test_equal_nodes_share_one_shortage_at_the_last_request_reached():
    wanted = claim("p", exactly("first"), exactly("second", count=2), exactly("third"))
    objects = [device_class(), wanted, *(resource_slice(name, gpus(2)) for name in "ab")]
    cluster = Cluster([node("a"), node("b")], objects=objects)
    (shortage,) = shortages(Survey(cluster.state, cluster.profile, cluster.info(user("p"))))
    (shortfall,) = shortage.shortfalls
    assert (len(shortage.rows), shortfall.request.name, shortfall.cause) == (2, "second", Cause.TAKEN)
