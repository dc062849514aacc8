"""The public Python API."""

import copy
import gc
import json
from importlib.resources import files

import pytest

from scheduler import sdk
from scheduler.cache.state import ClusterState
from scheduler.config.types import API_VERSION, KIND
from scheduler.framework.interface import POINTS
from tests.builders import node, pod, state

NODE = {"apiVersion": "v1", "kind": "Node", **node("a").unschedulable().document}
POD = {"apiVersion": "v1", "kind": "Pod", **pod("p").scheduler("other").document}
CONFIG = {"profiles": [{"plugins": {"multiPoint": {"disabled": [{"name": "NodeUnschedulable"}]}}}]}
DOCUMENT = {"apiVersion": API_VERSION, "kind": KIND, **CONFIG}


def test_every_extension_point_is_exported_and_typed():
    assert {point.__name__ for point in POINTS.values()} <= set(sdk.__all__)
    assert files("scheduler").joinpath("py.typed").is_file()


def test_a_simulation_and_its_reruns_are_freed():
    def states():
        gc.collect()
        return sum(type(one) is ClusterState for one in gc.get_objects())

    before = states()
    assert sdk.simulate([NODE, POD])["default/p"].why_not.helps[0].simulated
    assert states() <= before


def test_paths_and_dicts_are_read_and_not_modified(tmp_path):
    (tmp_path / "node.json").write_text(json.dumps(NODE))
    given = copy.deepcopy(POD)
    assert "1 node(s) were unschedulable" in sdk.simulate([tmp_path, given])["default/p"].message
    assert given == POD
    assert sdk.simulate(str(tmp_path)) == {}


def test_the_configuration_is_an_argument_or_a_manifest():
    assert sdk.simulate([NODE, POD], config=CONFIG)["default/p"].node == "a"
    assert sdk.simulate([NODE, POD, DOCUMENT])["default/p"].node == "a"
    with pytest.raises(sdk.ManifestError, match="also given"):
        sdk.simulate(DOCUMENT, config=CONFIG)


def test_invalid_input_is_named():
    with pytest.raises(sdk.ManifestError, match=r"manifests\[1\]: apiVersion"):
        sdk.simulate([NODE, {}])
    with pytest.raises(sdk.ConfigError, match="profils"):
        sdk.simulate([], config={"profils": []})
    with pytest.raises(sdk.ConfigError, match=r'"Mine".*expected a Plugin'):
        sdk.simulate([], plugins={"Mine": lambda *_: 7})


@pytest.mark.parametrize(("resource", "amounts"), [("cpu", (32000, 2000)), ("pods", (7, 1)), ("a.io/b", (0, 0))])
def test_both_node_views_take_resource_names(resource, amounts):
    cluster = state([node("a").capacity(cpu="32", pods="7")], [pod("p").cpu("2").on("a")])
    nodes, one = sdk.NodeView(cluster.nodes), sdk.NodeInfoView(cluster, 0)
    assert (*nodes.allocatable(resource), *nodes.requested(resource)) == amounts
    assert (one.allocatable(resource), one.requested(resource)) == amounts


def test_result_counts_the_pods_of_each_workload():
    spec = {"replicas": 2, "template": {"spec": {"containers": [{"name": "c"}]}}}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}
    for config, available in ((None, 0), (CONFIG, 2)):
        [web] = sdk.simulate([NODE, deployment], config=config).workloads
        assert (web.workload, web.desired, web.available) == ("Deployment default/web", 2, available)
