"""Device allocation on the real API server, under the chart's roles and beside the resource claim controller."""

import json

import pytest

from e2e import devices
from e2e.berth import configuration
from e2e.device_lab import ELECTION, NODES, explain
from e2e.volcano import eventually, start

LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/berth"
CONDITIONS = {"bindsToNode": True, "bindingConditions": ["Attached"], "bindingFailureConditions": ["AttachFailed"]}


@pytest.fixture(scope="module", autouse=True)
def berth(device_cluster):
    config = configuration(leaderElection=ELECTION, podMaxBackoffSeconds=1)
    with start(device_cluster, "devices", config) as running:
        eventually("a leader", lambda: "Scheduling pods of" in running.log)
        yield running
        assert running.stop() == 0
    assert not [line for line in running.log.splitlines() if "orbidden" in line or "Traceback" in line]


def test_a_device_is_reused_after_its_pod_is_deleted(lab):
    lab.add_pool(1)
    spec = lab.add_template()
    lab.add_pod("first", **spec)
    assert lab.wait_for_devices("first") == ["node-0/gpu-0"]
    lab.add_pod("second", **spec)
    lab.wait_for_rejection("second")
    lab.delete_pod("first")
    assert lab.wait_for_devices("second") == ["node-0/gpu-0"]
    eventually("the first claim is deleted", lambda: len(lab.api.list(lab.claims)) == 1)


def test_pods_share_a_claim_until_the_last_one_is_deleted(lab):
    for node in NODES:
        lab.add_pool(1, node)
    lab.add_claim("shared")
    names = ["a", "b", "c"]
    for name in names:
        lab.add_pod(name, **devices.using("shared"))
    ((device,),) = {tuple(lab.wait_for_devices(name)) for name in names}
    assert {f"{pod['spec']['nodeName']}/gpu-0" for pod in lab.api.list(lab.pods)} == {device}
    lab.clear()
    eventually("the claim is released", lambda: not lab.claim("shared")["metadata"].get("finalizers"))
    assert devices.allocated(lab.claim("shared")) == []


def test_an_extended_resource_gets_a_claim_that_goes_with_its_pod(lab):
    lab.add_pool(2)
    lab.add_pod("job", containers=[{"name": "app", "image": "app", "resources": {"limits": {lab.resource: "2"}}}])
    assert lab.wait_for_devices("job") == ["node-0/gpu-0", "node-0/gpu-1"]
    (claim,) = lab.api.list(lab.claims)
    (request,) = claim["spec"]["devices"]["requests"]
    assert lab.api.get(f"{lab.pods}/job")["status"]["extendedResourceClaimStatus"] == {
        "resourceClaimName": claim["metadata"]["name"],
        "requestMappings": [{"containerName": "app", "resourceName": lab.resource, "requestName": request["name"]}],
    }
    lab.delete_pod("job")
    eventually("the claim is deleted", lambda: not lab.api.list(lab.claims))


def report(lab, claim_name, condition):
    """Play the driver: set a condition of the claim's device."""
    (device,) = eventually("an allocation", lambda: devices.allocated(lab.claim(claim_name)))
    stated = {"type": condition, "status": "True", "reason": "Test", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    status = dict(zip(("driver", "pool", "device"), device.split("/"), strict=True), conditions=[stated])
    lab.api.patch(f"{lab.claims}/{claim_name}/status", {"status": {"devices": [status]}}, kind="merge")


def test_a_pod_is_bound_once_its_driver_reports_the_binding_condition(lab):
    lab.add_pool(1, **CONDITIONS)
    lab.add_user("job")
    lab.wait_for_event("job", "BindingConditionsPending")
    lab.add_pod("other")
    assert lab.wait_for_devices("other") == []
    assert lab.bound("job") == 0
    report(lab, "job", "Attached")
    assert lab.wait_for_devices("job") == ["node-0/gpu-0"]


def test_a_claim_is_allocated_again_after_its_driver_reports_a_failure(lab):
    lab.add_pool(1, **CONDITIONS)
    lab.add_user("job")
    lab.wait_for_event("job", "BindingConditionsPending")
    lab.api.delete(f"/apis/{devices.API_VERSION}/resourceslices/{NODES[0]}.{lab.driver}")
    lab.add_pool(2, NODES[1])
    lab.add_user("probe")  # Shows that Berth has seen both changes of the slices.
    assert lab.wait_for_devices("probe") == ["node-1/gpu-0"]
    report(lab, "job", "AttachFailed")
    assert lab.wait_for_devices("job") == ["node-1/gpu-1"]
    assert "devices" not in lab.claim("job")["status"]
    lab.wait_for_event("job", "device binding failed: claim=job, reason=Test")


def test_a_taint_rule_blocks_a_device_until_it_is_deleted(lab, berth, capsys):
    taint = {"key": "example.com/broken", "effect": "NoSchedule"}
    rule = devices.manifest("DeviceTaintRule", lab.namespace, deviceSelector={"driver": lab.driver}, taint=taint)
    lab.api.create(rule)
    lab.add_pool(2)
    # The rule and the slice have separate watches. This pod can never be bound, and shows when both have arrived.
    lab.add_user("probe", count=3)
    lab.wait_for_rejection("probe")
    eventually(
        "the taint",
        lambda: (
            "tainted with example.com/broken:NoSchedule"
            in explain(lab.cluster, berth, f"{lab.namespace}/probe", capsys)
        ),
    )
    lab.add_user("job")
    lab.add_user("tolerant", tolerations=[{"key": taint["key"], "operator": "Exists"}])
    assert lab.wait_for_devices("tolerant") == ["node-0/gpu-0"]
    lab.wait_for_rejection("job")
    lab.api.delete(lab.api.path(rule))
    assert lab.wait_for_devices("job") == ["node-0/gpu-1"]


def test_explain_names_the_selector_that_rejects_the_devices(lab, berth, capsys):
    lab.add_pool(2, attributes={"model": {"string": "small"}})
    expression = f'device.attributes["{lab.driver}"].model == "large"'
    lab.add_user("job", selectors=devices.selectors(expression))
    lab.wait_for_rejection("job")
    text = eventually(
        "the cause",
        lambda: "selector" in (text := explain(lab.cluster, berth, f"{lab.namespace}/job", capsys)) and text,
    )
    assert f"rejected by the selector `{expression}`" in text


def test_claims_share_a_device_up_to_its_capacity(lab):
    lab.add_pool(1, allowMultipleAllocations=True, capacity={"memory": {"value": "10Gi"}})
    share = {"capacity": {"requests": {"memory": "4Gi"}}}
    for name in "ab":
        lab.add_user(name, **share)
    assert lab.wait_for_devices("a") == lab.wait_for_devices("b") == ["node-0/gpu-0"]
    a, b = (lab.claim(name)["status"]["allocation"]["devices"]["results"][0] for name in "ab")
    assert a["consumedCapacity"] == b["consumedCapacity"] == {"memory": "4Gi"}
    assert a["shareID"] != b["shareID"]
    lab.add_user("c", **share)
    lab.wait_for_rejection("c")
    lab.delete_pod("a")
    assert lab.wait_for_devices("c") == ["node-0/gpu-0"]


PARAMETERS = {"unset": None, "nested": {"list": [None, {"unset": None}], "empty": {}}, "large": 2**62, "text": "a<b"}
ENCODINGS = {
    "Go": json.dumps(PARAMETERS, separators=(",", ":"), sort_keys=True).replace("<", "\\u003c"),
    "Python": json.dumps(PARAMETERS),
}


def create_with_parameters(lab, encoded):
    """Create the claim "shared". The API server keeps the bytes of its parameters."""
    config = [{"opaque": {"driver": lab.driver, "parameters": "HERE"}}]
    body = json.dumps(devices.claim("shared", lab.namespace, devices.request(lab.driver), config=config))
    lab.api.raw("POST", lab.claims, body.replace('"HERE"', encoded), {"Content-Type": "application/json"})


@pytest.mark.parametrize("client", ENCODINGS)
def test_opaque_parameters_reach_the_allocation_unchanged(lab, client):
    lab.add_pool(1)
    create_with_parameters(lab, ENCODINGS[client])
    for name in ("allocates", "only-reserves"):
        lab.add_pod(name, **devices.using("shared"))
        assert lab.wait_for_devices(name) == ["node-0/gpu-0"]
        (stored,) = lab.claim("shared")["status"]["allocation"]["devices"]["config"]
        assert stored["opaque"]["parameters"] == PARAMETERS
    report(lab, "shared", "Ready")  # A driver's patch fails if Berth has encoded the parameters unlike Go.


def test_a_claim_that_no_json_patch_can_change_is_reserved(lab):
    """kube-scheduler copies the bytes of the parameters into the allocation."""
    create_with_parameters(lab, ENCODINGS["Python"])
    claim = lab.claim("shared")
    result = {"request": "gpu", "driver": lab.driver, "pool": "old", "device": "gpu-0"}
    config = {"source": "FromClaim", **claim["spec"]["devices"]["config"][0]}
    allocation = {"devices": {"results": [result], "config": [config]}}
    lab.api.replace({**claim, "status": {"allocation": allocation}}, subresource="status")
    lab.add_pod("job", **devices.using("shared"))
    assert lab.wait_for_devices("job") == ["old/gpu-0"]


def test_a_gang_gets_all_its_devices_or_none(lab):
    lab.add_pool(2)
    lab.group("train", 3)
    lab.members("train", 3, **lab.add_template())
    eventually("a member lacks a device", lambda: "cannot allocate all claims" in str(lab.api.list(lab.pods)))
    assert (lab.bound("train"), [claim for claim in lab.api.list(lab.claims) if devices.allocated(claim)]) == (0, [])
    lab.add_pool(1, NODES[1])
    found = sorted(device for number in range(3) for device in lab.wait_for_devices(f"train-{number}"))
    assert found == ["node-0/gpu-0", "node-0/gpu-1", "node-1/gpu-0"]


def add_numbered_pool(lab):
    """Publish 128 devices that all differ, in 26 rows and columns. The last two rows have only the first column."""
    cells = [(row, 1 + (row + 4 * step) % 25) for row in range(24) for step in range(5 + (row < 6))]
    pool = devices.pool(lab.driver, NODES[0], 128, node=NODES[0])
    for number, (device, (row, column)) in enumerate(
        zip(pool["spec"]["devices"], [*cells, (24, 0), (25, 0)], strict=True)
    ):
        device["attributes"] = {"number": {"int": number}, "row": {"int": row}, "column": {"int": column}}
    lab.api.create(pool)


def stays_healthy_until(lab, berth, pod, text):
    """Poll the probes until a pod's condition has the text, then check that the same leader binds another pod."""
    before = lab.api.get(LEASE)["spec"]

    def rejected():
        assert (berth.get("/livez")[0], berth.get("/readyz")[0]) == (200, 200)
        return text in str(lab.api.get(f"{lab.pods}/{pod}")["status"])

    eventually(f"{pod}: {text}", rejected)
    lab.add_user("easy")
    assert lab.wait_for_devices("easy") == ["node-0/gpu-0"]
    assert lab.api.get(LEASE)["spec"]["acquireTime"] == before["acquireTime"]


def test_a_search_that_outlasts_the_lease_fails_only_its_pod(lab, berth):
    """The search runs for `filterTimeout`, 10 s."""
    add_numbered_pool(lab)
    distinct = [{"distinctAttribute": f"{lab.driver}/{name}"} for name in ("row", "column")]
    lab.api.create(devices.claim("hard", lab.namespace, devices.request(lab.driver, count=26), constraints=distinct))
    lab.add_pod("hard", **devices.using("hard"))
    stays_healthy_until(lab, berth, "hard", "timed out trying to allocate devices")


def test_an_expensive_selector_fails_only_its_pod(lab, berth):
    add_numbered_pool(lab)
    numbers, number = list(range(35)), f'device.attributes["{lab.driver}"].number'
    expression = (
        f"cel.bind(n, {number}, {numbers}.exists(a, {numbers}.exists(b, {numbers}.exists(c, a + b + c + n < 0))))"
    )
    lab.add_user("costly", selectors=devices.selectors(expression))
    stays_healthy_until(lab, berth, "costly", "too expensive")
