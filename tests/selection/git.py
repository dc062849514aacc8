"""Asks git which files have changed."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

_MAIN_BRANCHES = ("refs/heads/main", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")


class GitError(Exception):
    """git is missing or failed. The message is meant for the user."""


def top_level(folder: Path) -> Path:
    """Return the root of the working tree that contains `folder`."""
    return Path(_git(folder, "rev-parse", "--show-toplevel").removesuffix("\n"))


def default_base(root: Path) -> str:
    """Return the main branch, or on that branch its remote copy. Return HEAD if there is neither."""
    current = _git(root, "symbolic-ref", "--quiet", "HEAD", check=False).strip()
    found = [name for name in _MAIN_BRANCHES if name != current and _commit(root, name)]
    return found[0].split("/", 2)[2] if found else "HEAD"


def changed_files(root: Path, base: str) -> list[str]:
    """Return the files changed since HEAD branched off `base`: committed, staged, unstaged or untracked.

    A renamed file is listed under both names.
    """
    commit = _commit(root, base)
    if not commit and base == "HEAD":  # There is no commit yet.
        return all_files(root)
    if not commit:
        raise GitError(f"{base!r} is not a branch, tag or commit")
    fork = _git(root, "merge-base", commit, "HEAD", check=False).strip()
    if not fork:
        raise GitError(f"{base!r} and HEAD have no common ancestor; in a shallow clone, run `git fetch --unshallow`")
    changed = _git(root, "diff", "--name-only", "--no-renames", "-z", fork, "--")
    return _split(changed + _git(root, "ls-files", "--others", "--exclude-standard", "-z"))


def all_files(root: Path) -> list[str]:
    """Return the existing files that git does not ignore."""
    names = _split(_git(root, "ls-files", "--cached", "--others", "--exclude-standard", "-z"))
    return [name for name in names if (root / name).is_file()]


def _commit(root: Path, name: str) -> str:
    return _git(root, "rev-parse", "--quiet", "--verify", "--end-of-options", f"{name}^{{commit}}", check=False).strip()


def _split(output: str) -> list[str]:
    return sorted(set(output.split("\0")) - {""})


def _git(folder: Path, *arguments: str, check: bool = True) -> str:
    try:
        result = subprocess.run(["git", *arguments], cwd=folder, capture_output=True, check=False)
    except FileNotFoundError:
        raise GitError("git is not installed") from None
    if check and result.returncode:
        raise GitError(f"git {arguments[0]} failed: {result.stderr.decode(errors='replace').strip()}")
    return os.fsdecode(result.stdout)
