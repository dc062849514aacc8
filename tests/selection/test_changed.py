"""`make changed` on temporary git repositories."""

from __future__ import annotations

import os
import subprocess
import sys
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from tests.selection import changed, git, rules

ROOT = Path(__file__).parents[2]
PASSES = "def test_passes():\n    assert 1 + 1 == 2\n"
FILES = {
    ".gitignore": "*.log\n__pycache__/\n.pytest_cache/\n.hypothesis/\n",
    "CONTRIBUTING.md": "\n| Area | a | b | c | d | e |\n|---|\n| Queue | `queue` | 1 s | `order*` | 1 s | |\n",
    "LICENSE": "",
    "Makefile": "",
    "pyproject.toml": "",
    "docs/queue.md": "",
    "docs/examples/small/cluster.yaml": "",
    "docs/examples/large/cluster.yaml": "",
    "scheduler/version.py": "",
    "scheduler/queue/heap.py": "A = 1\n",
    "scheduler/queue/heap_index.py": "",
    "scheduler/queue/types.py": "",
    "scheduler/cache/assets/table.txt": "",
    "scheduler/cache/nodes.py": "",
    "tests/conftest.py": "",
    "tests/builders.py": "",
    "tests/unused.py": "",
    "tests/fakes/server.py": "",
    "tests/queue/rig.py": "from tests import (\n    builders,\n)\n",
    "tests/queue/test_heap.py": PASSES,
    "tests/queue/test_heap_index.py": "from .rig import make\n",
    "tests/queue/test_heap_properties.py": PASSES,
    "tests/cache/conftest.py": "def fixture():\n    import tests.fakes.server\n",
    "tests/cache/data/golden.json": "",
    "tests/cache/test_nodes.py": "import scheduler.version\nfrom scheduler.queue.heap import A\n",
    "tests/cache/test_pods.py": 'PATHS = "docs/queue.md", "docs/examples/small"\n',
    "tests/compat/test_surface.py": "",
    "tests/deploy/test_makefile.py": "",
    "tests/docs/test_links.py": "",
    "e2e/oracle/__init__.py": "",
    "e2e/oracle/__main__.py": "",
    "e2e/oracle/cmd/main.go": "",
    "e2e/test_oracle.py": 'COMMAND = ["python", "-m", "e2e.oracle"]\n',
    "e2e/test_ordering.py": "",
}
HEAP = ["tests/queue/test_heap.py", "tests/queue/test_heap_properties.py"]
QUEUE = sorted([*HEAP, "tests/queue/test_heap_index.py"])
CACHE = ["tests/cache/test_nodes.py", "tests/cache/test_pods.py"]
ALL = sorted(path for path in FILES if path.startswith("tests/") and rules.is_test(path))


def run_git(*arguments):
    subprocess.run(["git", *arguments], check=True, capture_output=True)


def write(name, text="# changed\n"):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    with Path(name).open("a", encoding="utf-8") as file:
        file.write(text)


def commit():
    run_git("add", "--all")
    run_git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--message", "Change")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """An empty current folder, where git sees neither the user's settings nor another repository."""
    for name in [name for name in os.environ if name.startswith(("GIT_", "PYTEST_"))]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    monkeypatch.setenv("GIT_CEILING_DIRECTORIES", str(tmp_path))
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    (root := tmp_path / "a repository").mkdir()
    monkeypatch.chdir(root)
    return root


@pytest.fixture
def root(folder):
    run_git("init", "--initial-branch=main")
    for name, text in FILES.items():
        write(name, text)
    commit()
    return folder


@pytest.mark.parametrize(
    ("path", "unit", "e2e"),
    [
        ("scheduler/queue/heap.py", HEAP, ["e2e/test_ordering.py"]),
        ("scheduler/queue/types.py", QUEUE, ["e2e/test_ordering.py"]),
        ("scheduler/cache/new/untracked.py", CACHE, []),
        ("scheduler/cache/assets/table.txt", CACHE, []),
        ("scheduler/version.py", ["tests/cache/test_nodes.py"], []),
        ("tests/queue/test_heap.py", ["tests/queue/test_heap.py"], []),
        ("tests/builders.py", ["tests/queue/test_heap_index.py"], []),
        ("tests/fakes/server.py", CACHE, []),
        ("tests/cache/conftest.py", CACHE, []),
        ("tests/cache/data/golden.json", CACHE, []),
        ("tests/conftest.py", ALL, []),
        ("pyproject.toml", ALL, []),
        ("docs/queue.md", ["tests/cache/test_pods.py", "tests/docs/test_links.py"], []),
        ("docs/examples/small/cluster.yaml", ["tests/cache/test_pods.py", "tests/docs/test_links.py"], []),
        ("docs/examples/large/cluster.yaml", ["tests/docs/test_links.py"], []),
        ("Makefile", ["tests/deploy/test_makefile.py"], []),
        ("e2e/test_ordering.py", [], ["e2e/test_ordering.py"]),
        ("e2e/oracle/__main__.py", [], ["e2e/test_oracle.py"]),
        ("e2e/oracle/cmd/main.go", [], ["e2e/test_oracle.py"]),
    ],
)
def test_a_changed_file_selects_its_tests(root, path, unit, e2e):
    write(path)
    assert changed.select(root, "HEAD") == ([path], unit, e2e, [])


def test_files_without_tests_are_named_and_nothing_runs(root, capfd):
    for path in ("LICENSE", "tests/unused.py", "scheduler/new/module.py", "ignored.log", "e2e/test_oracle.py"):
        write(path)
    assert changed.main([]) == 0
    assert capfd.readouterr().out.splitlines() == [
        "Files changed since HEAD: 4. Unit test files: 0.",
        "No tests found for:",
        "  LICENSE",
        "  scheduler/new/module.py",
        "  tests/unused.py",
        "Related end-to-end tests were not run:",
        "  .venv/bin/pytest e2e/test_oracle.py",
    ]


def test_no_change_runs_nothing(root, capfd):
    assert changed.main([]) == 0
    assert capfd.readouterr().out == "Files changed since HEAD: 0. Unit test files: 0.\n"


def test_a_deleted_module_selects_its_importers_and_the_released_names(root):
    Path("scheduler/queue/heap.py").unlink()
    Path("tests/queue/test_heap.py").unlink()
    unit = ["tests/cache/test_nodes.py", "tests/compat/test_surface.py", "tests/queue/test_heap_properties.py"]
    assert changed.select(root, "HEAD").unit == unit


def test_a_renamed_file_counts_under_both_names(root):
    run_git("mv", "tests/queue/rig.py", "tests/queue/harness.py")
    run_git("mv", "tests/queue/test_heap.py", "tests/queue/test_pile.py")
    assert changed.select(root, "HEAD").unit == ["tests/queue/test_heap_index.py", "tests/queue/test_pile.py"]


def test_a_file_that_does_not_parse_is_still_selected(root):
    write("tests/queue/test_heap.py", "from tests import builders\nimport (\ndef broken(:\n")
    commit()
    write("tests/builders.py")
    assert "tests/queue/test_heap.py" in changed.select(root, "HEAD").unit


def test_a_branch_includes_its_own_commits_but_not_later_ones_of_main(root):
    run_git("branch", "topic")
    write("Makefile")
    commit()
    run_git("switch", "topic")
    write("committed")
    commit()
    write("staged")
    run_git("add", "staged")
    write("LICENSE")
    write("untracked")
    assert git.default_base(root) == "main"
    assert git.changed_files(root, "main") == ["LICENSE", "committed", "staged", "untracked"]
    assert git.changed_files(root, "HEAD") == ["LICENSE", "staged", "untracked"]


def test_main_is_compared_with_its_remote_copy(root, capfd):
    run_git("update-ref", "refs/remotes/origin/main", "HEAD")
    write("Makefile")
    commit()
    assert changed.main(["--list"]) == 0
    assert capfd.readouterr().out.splitlines() == [
        "Files changed since origin/main: 1. Unit test files: 1.",
        "Unit tests:",
        "  tests/deploy/test_makefile.py",
    ]


def test_everything_is_new_before_the_first_commit(folder):
    run_git("init")
    write("tests/test_new.py")
    assert changed.select(folder, git.default_base(folder)).unit == ["tests/test_new.py"]


@pytest.mark.parametrize("base", ["missing", "--output=file", "HEAD:LICENSE", "two words"])
def test_an_unknown_base_is_an_error(root, capfd, base):
    assert changed.main([f"--base={base}"]) == 2
    assert capfd.readouterr().err == f"error: {base!r} is not a branch, tag or commit\n"


def test_an_unrelated_base_is_an_error(root, capfd):
    run_git("checkout", "--orphan", "other")
    write("LICENSE")
    commit()
    assert changed.main([]) == 2
    assert "no common ancestor" in capfd.readouterr().err


def test_a_folder_without_a_repository_or_git_is_an_error(folder, capfd, monkeypatch):
    assert changed.main([]) == 2
    assert capfd.readouterr().err.startswith("error: git rev-parse failed: ")
    monkeypatch.setenv("PATH", str(folder))
    assert changed.main([]) == 2
    assert capfd.readouterr().err == "error: git is not installed\n"


def test_files_with_odd_names_are_run_or_named(root, capfd):
    for name in ("test_two words.py", "test_it's $HOME;*.py", "test_größe.py", "odd/test_a[1].py"):
        write(f"tests/queue/{name}", PASSES)
    write("-new\nline")
    assert changed.main(["--", "-q"]) == 0
    output = capfd.readouterr().out
    assert "4 passed" in output
    assert output.endswith("No tests found for:\n  '-new\\nline'\n")


def test_a_failing_test_fails_the_command_from_any_folder(root):
    write("tests/queue/test_heap.py", "def test_fails():\n    assert 1 == 2\n")
    command = [sys.executable, "-m", "tests.selection.changed"]
    env = {**os.environ, "PYTHONPATH": str(ROOT)}
    result = subprocess.run(command, cwd=root / "docs", env=env, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert "1 failed, 1 passed" in result.stdout


def test_the_extra_rules_name_existing_tests():
    tests = [path.relative_to(ROOT).as_posix() for top in ("tests", "e2e") for path in (ROOT / top).rglob("test_*.py")]
    patterns = {pattern for targets in rules.EXTRA.values() for pattern in targets}
    assert {one for one in patterns if not any(fnmatchcase(test, one) for test in tests)} == set()
