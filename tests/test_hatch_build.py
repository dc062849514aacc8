"""Dependencies follow the wheels that each platform has."""

import re
from pathlib import Path

import pytest
from hatchling.metadata.core import ProjectMetadata
from hatchling.plugin.manager import PluginManager
from packaging.requirements import Requirement
from packaging.tags import Tag
from packaging.version import Version

from hatch_build import has_cel_wheel, installable

ROOT = Path(__file__).parents[1]
GLIBC = Tag("cp313", "cp313", "manylinux_2_27_x86_64")
MUSL = Tag("cp313", "cp313", "musllinux_1_2_x86_64")


@pytest.mark.parametrize(
    ("abi", "platform", "expected"),
    [
        ("cp311", "manylinux_2_27_x86_64", True),
        ("cp314", "manylinux_2_26_aarch64", True),
        ("cp313", "macosx_11_0_arm64", True),
        ("cp313", "musllinux_1_2_x86_64", False),
        ("cp313", "manylinux_2_17_x86_64", False),
        ("cp313", "manylinux_2_28_s390x", False),
        ("cp314t", "manylinux_2_27_x86_64", False),
        ("cp315", "manylinux_2_27_x86_64", False),
    ],
)
def test_platforms_with_a_wheel(abi, platform, expected):
    assert has_cel_wheel([Tag(abi[:5], abi, platform)]) is expected


def test_the_table_of_wheels_is_that_of_the_locked_version():
    assert "cel-expr-python==0.1.4 " in (ROOT / "requirements.lock").read_text(), "update CEL_ABIS and CEL_PLATFORMS"


@pytest.mark.parametrize(("tag", "required"), [(GLIBC, True), (MUSL, False)])
def test_the_dependencies_follow_the_platform(monkeypatch, tag, required):
    monkeypatch.setattr("packaging.tags.sys_tags", lambda: iter([tag]))
    dependencies = ProjectMetadata(str(ROOT), PluginManager()).core.dependencies
    names = {re.split("[<>=;]", each)[0] for each in dependencies}
    assert ("cel-expr-python" in names, "kopf" in names) == (required, True)


@pytest.mark.parametrize("name", ["requirements.lock", "requirements-dev.lock"])
def test_a_lock_file_loses_only_that_entry(name):
    lock = (ROOT / name).read_text()
    assert installable(lock, [GLIBC]) == lock
    entries = re.split(r"(?m)^(?=\S)", lock)
    kept = [entry for entry in entries if not entry.startswith("cel-expr-python==")]
    assert (installable(lock, [MUSL]), len(entries) - len(kept)) == ("".join(kept), 1)


@pytest.mark.parametrize("source", ["pyproject.toml", "requirements.lock", "requirements-dev.lock"])
@pytest.mark.parametrize(
    ("system", "machine", "limited"),
    [("darwin", "x86_64", True), ("darwin", "arm64", False), ("linux", "x86_64", False)],
)
def test_only_intel_macs_stay_on_the_last_cryptography_with_a_wheel_for_them(source, system, machine, limited):
    if source == "pyproject.toml":
        lines = ProjectMetadata(str(ROOT), PluginManager()).core.dependencies
    else:
        lines = (ROOT / source).read_text().splitlines()
    environment = {"sys_platform": system, "platform_machine": machine}
    entries = [Requirement(line.rstrip(" \\")) for line in lines if line.startswith("cryptography")]
    applying = [entry for entry in entries if entry.marker is None or entry.marker.evaluate(environment)]
    assert applying
    versions = ("48.0.1", *re.findall(r"(?m)^cryptography==(\S+)", (ROOT / "requirements.lock").read_text()))
    allowed = [Version(version) for version in versions if all(version in entry.specifier for entry in applying)]
    assert (max(allowed).major < 49) is limited
