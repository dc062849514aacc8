"""Makes the RackAccess example discoverable without pip."""

import shutil
import tomllib
from pathlib import Path

EXAMPLE = Path(__file__).parents[2] / "docs/examples/berth-plugin-racks"
CONFIG = f"--config={EXAMPLE / 'config.yaml'}"


def install(directory, monkeypatch):
    """Install the example for this process, and for `python -m` in child processes."""
    shutil.copytree(EXAMPLE / "src", directory, dirs_exist_ok=True)
    entries = tomllib.loads((EXAMPLE / "pyproject.toml").read_text())["project"]["entry-points"]["berth.plugins"]
    metadata = directory / "berth_plugin_racks-1.0.0.dist-info"
    metadata.mkdir()
    (metadata / "METADATA").write_text("Name: berth-plugin-racks\n")
    (metadata / "entry_points.txt").write_text(f"[berth.plugins]\nRackAccess = {entries['RackAccess']}\n")
    monkeypatch.syspath_prepend(directory)
    monkeypatch.chdir(directory)
