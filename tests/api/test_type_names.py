"""kubectl's names for types."""

import pytest

from scheduler.api.type_names import DEPLOYMENT, JOB, find_type


@pytest.mark.parametrize("text", ["deploy", "Deployment", "deployments", "deployment.apps", "deployments.v1.apps"])
def test_spellings(text):
    assert find_type(text) == DEPLOYMENT


def test_the_group_tells_types_apart():
    assert find_type("job") == JOB
    assert find_type("jobs.batch.volcano.sh") == find_type("vcjob") != JOB
    assert find_type("deploy.batch") is None
