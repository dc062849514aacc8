"""No module imports itself through others, not even for type checking.

The `cycles` contract of .importlinter compares siblings only. The module graph here also covers cycles between a
package's `__init__` and its modules.
"""

import subprocess
import sys
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import grimp
import pytest


def import_order(package):
    """Return a package's modules with dependencies first. Raises CycleError, which lists a cycle."""
    graph = grimp.build_graph(package, cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    return list(TopologicalSorter(imports).static_order())


def test_there_is_no_import_cycle():
    assert "scheduler.framework.cycle" in import_order("scheduler")


def test_a_type_only_cycle_is_found(tmp_path, monkeypatch):
    package = tmp_path / "cyclic"
    package.mkdir()
    (package / "__init__.py").touch()
    (package / "a.py").write_text("import cyclic.b\n")
    (package / "b.py").write_text("from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    import cyclic.a\n")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(CycleError):
        import_order("cyclic")


@pytest.mark.parametrize(
    ("contract", "a", "b", "verdict"),
    [
        ("cycles", "import scheduler.plugins.b", "", "KEPT"),
        ("cycles", "import scheduler.plugins.b", "if TYPE_CHECKING:\n    import scheduler.plugins.a", "BROKEN"),
        ("plugins", "", "", "KEPT"),
        ("plugins", "import scheduler.plugins.b", "", "BROKEN"),
    ],
)
def test_the_contracts_cover_modules_that_they_do_not_list(tmp_path, contract, a, b, verdict):
    plugins = tmp_path / "scheduler" / "plugins"
    plugins.mkdir(parents=True)
    for name, text in {"../__init__.py": "", "__init__.py": "", "a.py": a, "b.py": b}.items():
        (plugins / name).write_text(text)
    (tmp_path / ".importlinter").write_text((Path(__file__).parents[1] / ".importlinter").read_text())
    lint = "from importlinter.cli import lint_imports_command; lint_imports_command()"
    command = [sys.executable, "-c", lint, "--contract", contract]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert verdict in result.stdout
    assert result.returncode == (verdict == "BROKEN")
