"""The claim for extended resources."""

from scheduler.plugins.dynamic_resources.extended import claim_for
from tests.builders import info, pod

GPU = "example.com/gpu"


def container(name, count, **fields):
    return {"name": name, "resources": {"requests": {"cpu": "1", GPU: str(count)}}, **fields}


def test_init_containers_borrow_from_later_containers_and_share_the_rest():
    init = [container("early", 4), container("sidecar", 1, restartPolicy="Always"), container("late", 5)]
    builder = pod("p").set("spec.initContainers", init).set("spec.containers", [container("app", 2)])
    claim, mappings = claim_for(info(builder), {GPU: "gpu"})
    requests = {each.name.split("-")[1]: each.exactly.count for each in claim.spec.devices.requests}
    assert requests == {"1": 1, "2": 3, "3": 2}
    uses = [f"{each.container_name}:{each.request_name.split('-')[1]}" for each in mappings]
    assert uses == ["sidecar:1", "app:3", "early:1", "early:3", "early:2", "late:3", "late:2"]
