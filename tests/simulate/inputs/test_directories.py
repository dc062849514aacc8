"""Tests for reading directories."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from scheduler.simulate.inputs.directories import manifest_files
from scheduler.simulate.inputs.manifests import ManifestError

if TYPE_CHECKING:
    from scheduler.simulate.findings import Finding


@pytest.mark.parametrize("recursive", [False, True])
def test_every_manifest_is_read_or_reported(tmp_path: Path, *, recursive: bool) -> None:
    (tmp_path / "shop").mkdir()
    (tmp_path / "loop").symlink_to(tmp_path)
    for name in ("a.yaml", "b.yaml.j2", "README.md", "kustomization.yaml", "shop/pods.json"):
        (tmp_path / name).touch()
    findings: list[Finding] = []
    files = manifest_files(str(tmp_path), findings, recursive=recursive)
    assert [file.name for file in files] == ["a.yaml"] + ["pods.json"] * recursive
    unread = [Path(finding.subject).name for finding in findings]
    assert unread == ["b.yaml.j2", "kustomization.yaml", "loop"] + ["shop"] * (not recursive)


@pytest.mark.parametrize(("name", "hint"), [("Chart.yaml", "helm template"), ("Kustomization", "kubectl kustomize")])
def test_unrendered_directory_is_rejected(tmp_path: Path, name: str, hint: str) -> None:
    (tmp_path / name).touch()
    with pytest.raises(ManifestError, match=hint):
        manifest_files(str(tmp_path), [])
