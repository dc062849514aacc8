"""Explanations without a running scheduler."""

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.config.volcano.load import DEFAULT_CONF, parse_conf
from scheduler.simulate.volcano.explain import LocalGroups
from scheduler.simulate.volcano.local import load_simulation
from tests.fakes.groups import write_manifests


@pytest.fixture
def local(tmp_path):
    return LocalGroups(load_simulation(parse_conf(DEFAULT_CONF), "volcano", paths=[write_manifests(tmp_path)]))


def test_a_pod_is_explained_by_its_queue(local):
    explanation = local.pod("default", "g0")
    assert explanation.source == local.group("default", "g").source == "simulated"
    assert explanation.evaluation.group.blockers[0].limit == "capability"


def test_unknown_names(local):
    with pytest.raises(ManifestError, match="no PodGroup ml/g; it has default/g"):
        local.group("ml", "g")
    with pytest.raises(ManifestError, match="neither pending nor running"):
        local.pod("ml", "g0")
