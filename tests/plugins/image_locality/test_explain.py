"""The plugin's explanations."""

from __future__ import annotations

from tests.builders import pod
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    score_difference,
    sized,
)


def test_images() -> None:
    cluster = Cluster([sized("a").image("app:1", size=100 << 20), sized("b")])
    assert (
        score_difference(cluster, pod("w").image("app:1"), "ImageLocality")
        == "100 against 0 MiB of the pod's images already pulled"
    )
