"""The smallest changes that give a pod its devices."""

from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import allocated, claim, device_class, exactly, gpus, resource_slice, taint_rule, user


def helps(*objects):
    cluster = Cluster([node("n")], objects=[device_class(), resource_slice("n", gpus(4)), *objects])
    return {each.kind: each for each in cluster.why_not(user("p")).helps}


def test_the_largest_count_and_the_fewest_claims_are_suggested():
    found = helps(claim("p", exactly(count=3)), *(claim(f"c{i}", status=allocated("n", f"gpu-{i}")) for i in range(3)))
    assert found["fewerDevices"].change["count"] == "1"
    assert found["releaseClaims"].change["claims"] == "default/c0,default/c1"


def test_a_taint_rule_comes_with_its_command():
    found = helps(claim("p"), taint_rule("drain"))
    assert found["deleteDeviceTaintRule"].commands == ("kubectl delete devicetaintrule drain",)
