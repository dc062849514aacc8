"""The commands of an installed wheel, run outside the source tree."""

import os
import shutil
import subprocess
import sys

import pytest

from e2e.berth import ROOT


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Build a wheel without the C kernels from a copy of the source, install it, and return its directory."""
    source, target = tmp_path_factory.mktemp("source"), tmp_path_factory.mktemp("site")
    shutil.copytree(ROOT / "scheduler", source / "scheduler", ignore=shutil.ignore_patterns("__pycache__", "*.so"))
    for name in ("pyproject.toml", "hatch_build.py", "README.md", "LICENSE", ".gitignore"):
        shutil.copy(ROOT / name, source)
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel", "--no-hooks"], cwd=source, check=True)
    options = ["--no-deps", "--no-index", "--no-compile", f"--target={target}"]
    subprocess.run([sys.executable, "-m", "pip", "install", *options, *source.glob("dist/*.whl")], check=True)
    shutil.rmtree(source)
    return target


def bash(site, script):
    env = {**os.environ, "PYTHONPATH": str(site), "PATH": f"{site / 'bin'}{os.pathsep}{os.environ['PATH']}"}
    return subprocess.check_output(["bash", "-c", script], env=env, cwd=site.parent, text=True)


def test_the_demo_needs_no_arguments(site):
    printed = bash(site, "berth demo")
    assert printed.startswith(str(site))
    assert "Why default/cache is on a1" in printed


def test_the_wheel_has_the_descriptions_of_the_workload_kinds(site):
    example = ROOT / "docs/examples/workload-kinds"
    assert "default/train-worker-1" in bash(
        site, f"berth simulate -f {example}/nodes.yaml -f {example}/pytorchjob.yaml"
    )


@pytest.mark.parametrize(
    ("line", "word"), [("-n shop pen", "pending"), ("explain statef", "statefulset"), ("pending -o w", "wide")]
)
def test_bash_completes(site, line, word):
    script = f"""
        source <(berth completion bash)
        COMP_LINE="berth {line}" COMP_TYPE=9
        COMP_POINT=${{#COMP_LINE}}
        _python_argcomplete berth
        echo "${{COMPREPLY[@]}}"
    """
    assert bash(site, script).split() == [word]
