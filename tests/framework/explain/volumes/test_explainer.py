"""The explanations that all volume plugins share."""

from __future__ import annotations

import pytest

from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    WITH_CLAIM,
    small,
)


@pytest.mark.parametrize("disabled", [(), ("VolumeBinding",), ("NodeVolumeLimits", "VolumeRestrictions")])
def test_a_claim_is_explained_once_whichever_volume_plugins_run(disabled):
    cluster = Cluster([small("a")])
    for plugins in (cluster.profile.pre_filter, cluster.profile.filter):
        plugins[:] = [plugin for plugin in plugins if plugin.name not in disabled]
    result = cluster.why_not(WITH_CLAIM)
    assert result.facts == ("claim data does not exist in namespace default",)
    assert [one.kind for one in result.helps] == ["createClaim"]
