"""kubectl's names for types."""

import pytest

from scheduler.api.type_names import DEPLOYMENT, JOB, OPERATOR_TYPES, find_type
from scheduler.simulate.kinds.catalog import built_in


@pytest.mark.parametrize("text", ["deploy", "Deployment", "deployments", "deployment.apps", "deployments.v1.apps"])
def test_spellings(text):
    assert find_type(text) == DEPLOYMENT


def test_the_group_tells_types_apart():
    assert find_type("job") == JOB
    assert find_type("jobs.batch.volcano.sh") == find_type("vcjob") != JOB
    assert find_type("deploy.batch") is None


def test_help_and_completion_offer_every_described_kind():
    offered = {(one.group, one.kind, one.version): set(one.short_names) for one in OPERATOR_TYPES}
    described = {(one.group, one.kind, one.versions[0]): set(one.short_names) for one in built_in()}
    assert offered.keys() == described.keys()
    assert all(described[key] <= names for key, names in offered.items())
