"""`berth simulate` reads what the real `kubectl cluster-info dump` writes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.sdk import simulate

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane import ControlPlane


def test_every_form_of_a_cluster_info_dump_is_read(vacant: ControlPlane, tmp_path: Path) -> None:
    (node,) = vacant.add_nodes(1)
    # The pod has no node, so its log is empty and no kubelet is needed.
    vacant.kubectl("run", "waiting", "--namespace", "default", "--image", "app")
    for output in ("json", "yaml"):
        dump = ("cluster-info", "dump", "--namespaces", "kube-system,default", "--output", output)
        stream, directory = tmp_path / f"{output}.txt", tmp_path / output
        stream.write_text(vacant.kubectl(*dump))
        vacant.kubectl(*dump, "--output-directory", str(directory))
        assert "==== START logs" in stream.read_text()
        for path in (stream, directory):
            result = simulate(path)
            assert {name: decision.node for name, decision in result.items()} == {"default/waiting": node}
            assert [finding.message.partition(" omits")[0] for finding in result.findings] == [
                "kubectl cluster-info dump"
            ]
