"""Maps a changed file to its test files. Paths are relative to the repository's root, with forward slashes."""

from __future__ import annotations

import ast
import re
from collections import Counter
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import PurePosixPath
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from pathlib import Path

#: Tests that check a file although they neither mirror, import nor name it. "*" also matches "/".
EXTRA = {
    "scheduler/cli/*.py": ("tests/docs/test_reference.py",),
    "scheduler/config/f*": ("tests/docs/test_reference.py",),
    "scheduler/*metrics*.py": ("tests/docs/test_reference.py",),
    "scheduler/compat/*.py": ("tests/compat/*",),
    "scheduler/server/page/assets/*": ("e2e/test_page*.py",),
    "docs/*": ("tests/docs/*",),
    "*.md": ("tests/docs/test_links.py",),
    "charts/*": ("tests/compat/test_release.py", "tests/docs/test_manual.py", "e2e/test_chart*.py"),
    "deploy/*": ("tests/deploy/*",),
    ".ci/*": ("tests/deploy/test_makefile.py",),
    ".github/*": ("e2e/test_workflows.py",),
    "Makefile": ("tests/deploy/test_makefile.py",),
    "pyproject.toml": ("tests/*",),
    "requirements*.lock": ("tests/*",),
}
_SURFACE = "tests/compat/test_surface.py"


def is_test(path: str) -> bool:
    return path.startswith(("tests/", "e2e/")) and fnmatchcase(PurePosixPath(path).name, "test_*.py")


class Repository:
    """The existing files of a working tree."""

    def __init__(self, root: Path, files: Iterable[str]) -> None:
        self._root = root
        self._files = set(files)
        self._imports: dict[str, set[str]] = {}
        self.tests = {path for path in self._files if is_test(path)}

    def tests_for(self, path: str) -> set[str]:
        """Return the unit and end-to-end test files for a file that was changed, added or deleted."""
        if path.startswith("scheduler/"):
            found = self._for_source(path)
        elif path.startswith(("tests/", "e2e/")) and path.endswith(".py"):
            found = self._users([path])
        else:
            found = self._for_data(path)
        patterns = [one for changed, tests in EXTRA.items() if fnmatchcase(path, changed) for one in tests]
        return found | {test for test in self.tests for pattern in patterns if fnmatchcase(test, pattern)}

    def _for_source(self, path: str) -> set[str]:
        """Return a module's mirrored tests, else those of its package, else those that import it."""
        source = PurePosixPath(path)
        folder = PurePosixPath("tests", *source.parent.parts[1:])
        if source.suffix != ".py":
            return self._nearest(folder)
        found = self._mirrors(source, folder) or self._nearest(folder) or self._users(self._importers(path))
        if path not in self._files:
            found |= self._users(self._importers(path)) | (self.tests & {_SURFACE})
        return found

    def _mirrors(self, source: PurePosixPath, folder: PurePosixPath) -> set[str]:
        """Return test_NAME.py, and each test_NAME_*.py that is not the mirror of another module."""
        pattern = re.compile(re.escape(f"{folder}/test_") + rf"({re.escape(source.stem)}(_[^/]*)?\.py)")
        matches = filter(None, map(pattern.fullmatch, self.tests))
        return {one[0] for one in matches if not one[2] or str(source.with_name(one[1])) not in self._files}

    def _for_data(self, path: str) -> set[str]:
        """Return the tests that name the file or its folder, and those of the test package that holds it."""
        file = PurePosixPath(path)
        names = [f'{path}"']  # The closing quote leaves out mentions in comments.
        if self._name_counts[file.name] == (path in self._files):  # No other file has this name.
            names += [f'"{file.name}"', f'/{file.name}"']
        names += ["/".join(folder.parts[-2:]) for folder in file.parents if len(folder.parts) > 2]
        found = self._users(one for one, text in self._support.items() if any(name in text for name in names))
        if file.suffix == ".md" or not path.startswith(("tests/", "e2e/")):
            return found
        return found | (self._nearest(file.parent) or self._package_users(file))

    def _package_users(self, file: PurePosixPath) -> set[str]:
        for folder in file.parents[:-2]:
            if modules := [one for one in self._support if one.startswith(f"{folder}/")]:
                return self._users(modules)
        return set()

    def _nearest(self, folder: PurePosixPath) -> set[str]:
        """Return the tests in `folder` or the closest folder above it that has any, but never a whole suite."""
        for one in (folder, *folder.parents)[:-2]:
            if found := self._below(one):
                return found
        return set()

    def _below(self, folder: PurePosixPath) -> set[str]:
        return {test for test in self.tests if test.startswith(f"{folder}/")}

    def _users(self, paths: Iterable[str]) -> set[str]:
        """Return the tests among `paths`, and those that use one through imports or a conftest.py."""
        pending = list(paths)
        seen = set(pending)
        found = set()
        while pending:
            path = pending.pop()
            if path.endswith("/conftest.py"):
                found |= self._below(PurePosixPath(path).parent)
            new = self._importers(path) - seen
            seen |= new
            pending += new
        return found | (seen & self.tests)

    def _importers(self, path: str) -> set[str]:
        """Return the files in tests/ and e2e/ that import a module or run it with `python -m`."""
        module = re.sub(r"(/__init__|/__main__)?\.py$", "", path).replace("/", ".")
        last = module.rpartition(".")[2]
        candidates = (one for one, text in self._support.items() if last in text)
        if path.endswith("/__init__.py") and "." in module:
            return {one for one in candidates if any(f"{n}.".startswith(f"{module}.") for n in self._imported(one))}
        return {one for one in candidates if module in self._imported(one)}

    def _imported(self, path: str) -> set[str]:
        if path not in self._imports:
            self._imports[path] = set(_imported_names(self._support[path], path))
        return self._imports[path]

    @cached_property
    def _support(self) -> dict[str, str]:
        """The text of each Python file in tests/ and e2e/."""
        paths = (one for one in self._files if one.startswith(("tests/", "e2e/")) and one.endswith(".py"))
        return {one: (self._root / one).read_text(encoding="utf-8", errors="replace") for one in paths}

    @cached_property
    def _name_counts(self) -> Counter[str]:
        return Counter(PurePosixPath(one).name for one in self._files)


def _imported_names(source: str, path: str) -> Iterator[str]:
    """Yield the modules that `source` may import or run. Only import statements are parsed, which is much faster."""
    yield from re.findall(r'"-m",\s*"([\w.]+)"', source)
    for statement in re.findall(r"^[ \t]*((?:from [\w.]+ )?import (?:\([^)]*\)|.*))", source, re.MULTILINE):
        try:
            node = ast.parse(statement).body[0]
        except (SyntaxError, ValueError):  # prose, or a file that is being edited
            continue
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            parents = path.split("/")[: -node.level] if node.level else []
            package = ".".join([*parents, *filter(None, [node.module])])
            yield package
            yield from (f"{package}.{alias.name}" for alias in node.names)
