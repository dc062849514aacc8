"""The tests mirror the source: each package with code has a folder of tests."""

from __future__ import annotations

import ast
from pathlib import Path

ROOT = Path(__file__).parents[1]


def has_code(module: Path) -> bool:
    """Return whether any function of the module has a body. Protocols, types and constants have none."""
    functions = (
        node
        for node in ast.walk(ast.parse(module.read_text(encoding="utf-8")))
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
    )
    return any(
        not (isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant))
        for function in functions
        for statement in function.body
    )


def untested_modules(root: Path) -> list[str]:
    """Return the modules with code whose package has no test file in its mirrored folder.

    A top-level module needs a file of its own name, because tests/ itself belongs to no package.
    """
    untested = []
    for module in sorted((root / "scheduler").rglob("*.py")):
        package = module.parent.relative_to(root / "scheduler")
        pattern = "test_*.py" if package.parts else f"test_{module.name}"
        if not any((root / "tests" / package).glob(pattern)) and has_code(module):
            untested.append(module.relative_to(root).as_posix())
    return untested


def test_every_package_with_code_has_tests() -> None:
    assert has_code(ROOT / "scheduler/cycle/algorithm.py")
    untested = untested_modules(ROOT)
    assert not untested, "scheduler/a/b.py needs tests in tests/a/. These have none:\n" + "\n".join(untested)


def test_all_untested_modules_are_reported(tmp_path: Path) -> None:
    code = "def f():\n    return 1\n"
    files = {
        "scheduler/mirrored.py": code,
        "tests/test_mirrored.py": "",
        "scheduler/top.py": code,
        "scheduler/tested/one.py": code,
        "tests/tested/test_package.py": "",
        "scheduler/tested/nested/one.py": code,
        "scheduler/bare/one.py": code,
        "scheduler/bare/two.py": f"async {code}",
        "scheduler/bare/protocol.py": 'class P:\n    def f(self):\n        """No body."""\n',
        "tests/bare/helper.py": "",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    assert untested_modules(tmp_path) == [
        "scheduler/bare/one.py",
        "scheduler/bare/two.py",
        "scheduler/tested/nested/one.py",
        "scheduler/top.py",
    ]
