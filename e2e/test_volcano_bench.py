"""The benchmark of Volcano's topology and vGPU, at a small size, and its check of the placements."""

from __future__ import annotations

from typing import Any

import pytest

from e2e.perf.volcano_features import ASSIGNED, gang, main, violations


def placed(feature: str, nodes: list[int], cards: list[str] | None = None) -> list[dict[str, Any]]:
    """Return some pods of the first gang, on these nodes and cards."""
    pods = list(gang(feature, 0, enabled=True))[1 : len(nodes) + 1]
    for index, pod in enumerate(pods):
        pod["spec"]["nodeName"] = f"node-{nodes[index]}"
        if cards:
            pod["metadata"]["annotations"][ASSIGNED] = f"{cards[index]},NVIDIA,4096,10:"
    return pods


@pytest.mark.parametrize(
    ("pods", "found"),
    [
        (placed("topology", [0] * 8 + [19]), ""),
        (placed("topology", [0] * 9), "node-0 has 9 nvidia.com/gpu in use"),
        (placed("topology", [19, 20]), "gang-0 spans 2 HyperNodes"),
        (list(gang("topology", 0, enabled=True))[1:2], "gang-0-0 is not bound"),
        (placed("vgpu", [0] * 10, ["GPU-0-7"] * 10), ""),
        (placed("vgpu", [0] * 11, ["GPU-0-7"] * 11), "GPU-0-7 has 11 volcano.sh/vgpu-number in use"),
        (placed("vgpu", [0], ["GPU-1-0"]), "gang-0-0 on node-0 is assigned 'GPU-1-0,NVIDIA,4096,10:'"),
        (placed("vgpu", [0]), "gang-0-0 on node-0 is assigned None"),
    ],
)
def test_wrong_placements_are_found(pods: list[dict[str, Any]], found: str) -> None:
    assert next(violations(pods, topology=True), "") == found


def test_both_features_place_every_pod_correctly(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--nodes=400", "--gangs=3", "--rounds=1"]) == 0
    assert [line.split()[1] for line in capsys.readouterr().out.splitlines()[2:]] == ["topology", "vgpu"]
