"""The parts of `make kind-guest` that need neither QEMU nor root, and a negative control for each of its checks."""

from __future__ import annotations

import hashlib
import json
import tarfile
from pathlib import Path

import pytest
import yaml

from e2e import smoke
from e2e.chart import CHART
from e2e.kind.guest import __main__ as command_line
from e2e.kind.guest import checks, layers
from e2e.node.checks import isolated
from e2e.node.host import NodeError
from e2e.node.machine import Machine


def deployment(image: str, **counts: int) -> dict:
    status = {"replicas": 2, "updatedReplicas": 2, "readyReplicas": 2} | counts
    return {"spec": {"template": {"spec": {"containers": [{"image": image}]}}}, "status": status}


def tree(root: Path) -> Path:
    (root / "usr").mkdir(parents=True)
    (root / "usr/program").write_text(root.name)
    (root / "bin").symlink_to("/node/usr/bin")
    return root


@pytest.mark.parametrize("port", ["api_port", "kubelet_port"])
def test_the_guest_may_have_no_forwarded_port(port: str):
    files = {"disk": Path("disk"), "archive": Path("berth.tar")}
    isolated(Machine(**files, count_instructions=True).arguments(Path("agent")))
    with pytest.raises(NodeError, match="network"):
        isolated(Machine(**files, **{port: 6443}).arguments(Path("agent")))


def test_the_smoke_suite_must_have_run_to_its_end():
    lines = [f"ok  {check.__doc__}" for check in smoke.CHECKS]
    checks.smoke_suite_passed("\n".join(lines))
    with pytest.raises(NodeError, match=smoke.CHECKS[-1].__name__):
        checks.smoke_suite_passed("\n".join(lines[:-1]))


@pytest.mark.parametrize(
    "after",
    [
        deployment("old"),
        deployment("new", replicas=1, updatedReplicas=1, readyReplicas=1),
        deployment("new", replicas=3),
    ],
)
def test_an_upgrade_needs_a_new_image_on_all_of_the_charts_replicas(after: dict):
    assert yaml.safe_load((CHART / "values.yaml").read_text())["replicaCount"] == checks.REPLICAS
    checks.upgraded(deployment("old"), deployment("new"))
    with pytest.raises(NodeError):
        checks.upgraded(deployment("old"), after)


def test_a_needless_rollout_is_reported():
    checks.not_rolled_out(deployment("old"), deployment("old", readyReplicas=1))
    with pytest.raises(NodeError, match="old became new"):
        checks.not_rolled_out(deployment("old"), deployment("new"))


def test_an_archive_has_its_tree_under_the_layers_digest(tmp_path: Path):
    layers.write_archive(tree(tmp_path / "root"), ["a:1", "b:2"], {"User": "7"}, tmp_path / "image.tar")
    with tarfile.open(tmp_path / "image.tar") as tar:
        (manifest,) = json.load(tar.extractfile("manifest.json"))
        config = json.load(tar.extractfile(manifest["Config"]))
        digest = hashlib.file_digest(tar.extractfile(manifest["Layers"][0]), "sha256").hexdigest()
        with tarfile.open(fileobj=tar.extractfile(manifest["Layers"][0])) as layer:
            members = {member.name: member.linkname for member in layer}
    assert (manifest["RepoTags"], config["config"]) == (["a:1", "b:2"], {"User": "7"})
    assert config["rootfs"]["diff_ids"] == [f"sha256:{digest}"]
    assert members == {"bin": "/node/usr/bin", "usr": "", "usr/program": ""}


def test_each_name_in_dockers_store_leads_to_its_own_tree(tmp_path: Path):
    data, names = tmp_path / "docker", ("node", "python")
    for name in names:
        layers.move_into_docker(tree(tmp_path / name), f"{name}:1", {}, data)
    repositories = json.loads((data / "image/overlay2/repositories.json").read_text())["Repositories"]
    for name in names:
        image_id = repositories[name][f"{name}:1"]
        config = (data / "image/overlay2/imagedb/content" / image_id.replace(":", "/")).read_bytes()
        assert image_id == f"sha256:{hashlib.sha256(config).hexdigest()}"
        (layer,) = json.loads(config)["rootfs"]["diff_ids"]
        cache_id = (data / "image/overlay2/layerdb" / layer.replace(":", "/") / "cache-id").read_text()
        link = (data / "overlay2" / cache_id / "link").read_text()
        assert (data / "overlay2/l" / link / "usr/program").read_text() == name


def test_missing_prerequisites_name_this_target(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert command_line.main([]) == 1
    assert "make kind-guest needs micromamba" in capsys.readouterr().err
