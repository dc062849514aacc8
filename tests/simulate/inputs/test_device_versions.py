"""Reading the older versions of resource.k8s.io. e2e/test_simulate_device_versions.py asks an API server."""

from __future__ import annotations

import copy
import json
import re

import pytest
import yaml

from scheduler.simulate.inputs.device_versions import to_v1
from scheduler.simulate.inputs.manifests import ManifestError, read_manifests
from tests.simulate.devices import gpus
from tests.simulate.inputs.beta_devices import TAINT, objects

BETA1 = "resource.k8s.io/v1beta1"
VERSIONS = pytest.mark.parametrize("version", ["v1beta1", "v1beta2"])


@pytest.fixture(autouse=True)
def _in_a_temporary_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def read(*inputs):
    found = read_manifests([gpus.write(f"{number}.json", *each) for number, each in enumerate(inputs)])
    found.declare([])
    return found


def beta_claim(**request):
    return gpus.manifest("ResourceClaim", "c", {"devices": {"requests": [{"name": "gpu", **request}]}}, BETA1)


def beta_slice(**device):
    return gpus.gpu_node("a", **device)[1] | {"apiVersion": BETA1}


def typed_lists(values):
    """Return the objects as an API server lists them, with the type only on the list."""
    for value in copy.deepcopy(values):
        yield {"apiVersion": value.pop("apiVersion"), "kind": f"{value.pop('kind')}List", "items": [value]}


@VERSIONS
def test_conversion_gives_the_v1_document_and_keeps_its_argument(version):
    given = objects(version)
    before = copy.deepcopy(given)
    assert list(map(to_v1, given)) == objects("v1")
    assert given == before


@VERSIONS
@pytest.mark.parametrize(
    "text",
    [
        yaml.safe_dump_all,
        lambda values: json.dumps({"apiVersion": "v1", "kind": "List", "items": values}),
        lambda values: "\n".join(map(json.dumps, typed_lists(values))),
    ],
    ids=["yaml", "list", "typed lists"],
)
def test_every_form_of_input_is_converted(version, text, tmp_path):
    (tmp_path / "in").write_text(text(objects(version)))
    found = read_manifests(["in"])
    assert (found.objects, found.findings) == (read(objects("v1")).objects, [])
    assert len(found.objects) == 6


@VERSIONS
def test_a_later_input_replaces_the_object_in_another_version(version):
    found = read(objects("v1"), objects(version))
    assert (len(found.objects), found.replaced.total(), found.findings) == (6, 6, [])


def test_one_input_may_have_an_object_in_two_versions_only_as_a_copy():
    found = read(objects("v1") + objects("v1beta1") + objects("v1beta2"))
    assert (len(found.objects), found.findings) == (6, [])
    with pytest.raises(ManifestError, match="ResourceSlice a is defined twice"):
        read([gpus.gpu_node("a", attributes={"index": {"int": 0}})[1], beta_slice()])


def test_a_selector_sees_the_attributes_of_a_beta_slice_also_in_a_snapshot():
    nodes = [gpus.gpu_node(name, basic={"attributes": {"model": {"string": name}}}) for name in "ab"]
    slices = [each[1] | {"apiVersion": BETA1} for each in nodes]
    claim = beta_claim(deviceClassName="gpu", selectors=gpus.selector('device.attributes[device.driver].model == "b"'))
    cluster = [gpus.device_class(), nodes[0][0], nodes[1][0], *slices, claim, gpus.pod("p", named="c")]
    result = gpus.Result(cluster)
    assert (result.nodes, result.findings) == ({"p": "b"}, [])
    assert gpus.main(["simulate", "-f", "in.json", "--snapshot", "s.tar.gz"]) == 0
    assert gpus.Result([], "-f s.tar.gz").nodes == {"p": "b"}


@pytest.mark.parametrize(
    ("value", "message"),
    [
        (beta_claim(exactly={"deviceClassName": "gpu"}), "requests[0].exactly: v1beta1 has no such field"),
        (beta_claim(), "requests[0]: set either deviceClassName"),
        (beta_claim(count=2, firstAvailable=[{"name": "a"}]), "requests[0]: set either deviceClassName"),
        (beta_claim(count=2), "spec.devices.requests[0].deviceClassName: missing"),
        (beta_claim(deviceClassName="gpu", count="2"), "spec.devices.requests[0].count: Expected `int`"),
        (beta_slice(attributes={}), "spec.devices[0].attributes: a device of v1beta1 has only name and basic"),
        (beta_slice(basic=[]), "spec.devices[0].basic: must be an object"),
        (beta_slice(basic={"capacity": {"m": {"value": "x"}}}), "spec.devices[0].basic.capacity[m]: 'x' is not"),
        (gpus.manifest("ResourceClaim", "c", {"devices": {"requests": [1]}}, BETA1), "requests[0]: Expected `object`"),
        (gpus.manifest("ResourceClaimTemplate", "t", {"spec": []}, BETA1), "spec.spec: Expected `object`"),
    ],
)
def test_an_error_names_the_field_as_written(value, message):
    with pytest.raises(ManifestError, match=re.escape(message)):
        read([value])


def rule(version, **selector):
    spec = {"deviceSelector": selector, "taint": TAINT}
    return gpus.manifest("DeviceTaintRule", "r", spec, f"resource.k8s.io/{version}")


@pytest.mark.parametrize(
    ("value", "message", "is_read"),
    [
        (beta_claim(deviceClassName="gpu", cuont=2), "unknown field spec.devices.requests[0].cuont", True),
        (beta_slice(basic={"atributes": {}}), "unknown field spec.devices[0].basic.atributes", True),
        (rule("v1beta1"), "apiVersion resource.k8s.io/v1beta1 is removed or wrong", False),
        (rule("v1alpha3", deviceClassName="gpu"), "has no equivalent of spec.deviceSelector.deviceClassName", False),
        (beta_slice() | {"apiVersion": "resource.k8s.io/v1alpha3"}, "use resource.k8s.io/v1", False),
        (gpus.manifest("ResourceClass", "c", {}, "resource.k8s.io/v1alpha2"), "not simulated", False),
    ],
)
def test_whatever_is_not_read_is_reported(value, message, is_read):
    found = read([value])
    (finding,) = found.findings
    assert message in finding.message
    assert bool(found.objects) == is_read
